using System.Text.Json.Nodes;
using Csmr.Composition.Plans;
using Csmr.Gateway.Changes;
using Csmr.Gateway.Problems;
using Microsoft.OpenApi;

namespace Csmr.Gateway.OpenApi;

/// <summary>Describes <c>/v1/changes</c>, if the manifest lets clients follow a store.</summary>
internal static class ChangePath
{
    public const string Tag = "Changes";

    private const string Request = "ChangePageRequest";
    private const string Answer = "ChangePage";
    private const string Id = "AZ2Nvv8EAQAHALDo3JqqNA";

    private const string Events = "A new client gets `reset`, a `put` for each key, and `synced`. Then it gets each `put`, `delete` and `expire`, in the order of each group. "
        + "After each `reset`, the client must forget its keys. The last change of a log entry has `isLast`.";

    public static void AddTo(OpenApiDocument document, Plan plan)
    {
        if (plan.Followed.Count == 0)
        {
            return;
        }

        var (entry, schemas) = (ChangeRequest.Entry, document.Components!.Schemas!);
        (schemas[Request], schemas[Answer]) = (Schemas.ForArguments("changes", entry.Parameters), Schemas.ForAnswer("changes", entry.Fields));
        schemas[Answer].Required!.Remove("more");

        var stream = Create(document, "followChanges", "Sends the changes of a store as server-sent events.", new()
        {
            [ChangeRoutes.ContentType] = new OpenApiMediaType
            {
                Schema = new OpenApiSchema { Type = JsonSchemaType.String },
                Example = $"id: {Id}\ndata: {{\"type\":\"put\",\"key\":\"apple\",\"value\":1,\"version\":42}}\n\n",
            },
        });
        stream.Parameters =
        [
            .. ChangeRoutes.Parameters.Select(static parameter => Text(parameter.Name, ParameterLocation.Query, parameter.Summary)),
            Text(ChangeRoutes.LastEventId, ParameterLocation.Header, "The id of the last event that the client has. It takes precedence over `after`."),
        ];

        var put = new JsonObject { ["id"] = Id, ["type"] = "put", ["key"] = "apple", ["value"] = 1, ["version"] = 42 };
        var page = Create(document, "readChanges", entry.Summary, OperationPaths.Json(document, Answer, new JsonObject { ["result"] = new JsonArray(put), ["next"] = Id }));
        page.RequestBody = new OpenApiRequestBody
        {
            Required = true,
            Description = "The named arguments.",
            Content = OperationPaths.Json(document, Request, new JsonObject { ["store"] = plan.Followed[0].Name }),
        };
        document.Paths[ChangeRoutes.Path] = new OpenApiPathItem { Operations = new() { [HttpMethod.Get] = stream, [HttpMethod.Post] = page } };
    }

    private static OpenApiParameter Text(string name, ParameterLocation place, string description) =>
        new() { Name = name, In = place, Description = description, Schema = new OpenApiSchema { Type = JsonSchemaType.String } };

    private static OpenApiOperation Create(OpenApiDocument document, string id, string summary, Dictionary<string, IOpenApiMediaType> content)
    {
        var responses = new SortedDictionary<string, IOpenApiResponse>(SharedParts.CallErrors(document).ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal)
        {
            ["200"] = new OpenApiResponse { Description = "The events.", Content = content },
            ["409"] = SharedParts.ProblemResponse(document, ProblemTypes.Refused, " The code is `keys-moved`: keys of the store are in other groups."),
        };
        return new OpenApiOperation
        {
            OperationId = id,
            Tags = new HashSet<OpenApiTagReference> { new(Tag, document) },
            Summary = summary,
            Description = Events,
            Responses = OperationPaths.Ordered(responses),
        };
    }
}
