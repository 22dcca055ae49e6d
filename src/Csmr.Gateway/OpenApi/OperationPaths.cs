using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Csmr.Composition.Plans;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Microsoft.OpenApi;

namespace Csmr.Gateway.OpenApi;

/// <summary>Describes the path of each operation in the plan.</summary>
internal static class OperationPaths
{
    public static void AddTo(OpenApiDocument document, Plan plan)
    {
        var taken = plan.Operations.Where(static one => !one.NeedsService).Select(static one => ToTypeName(one.Name)).ToHashSet();
        foreach (var operation in plan.Operations)
        {
            var id = operation.NeedsService ? TakeId(operation, taken) : operation.Name;
            document.Paths.Add(operation.Route, new OpenApiPathItem
            {
                Operations = new Dictionary<HttpMethod, OpenApiOperation>
                {
                    [HttpMethod.Post] = operation.RemovedReason is null
                        ? Offered(document, operation, id)
                        : Removed(document, operation, id),
                },
            });
        }
    }

    /// <summary>Makes an id such as <c>stock-get</c>. It gets a number if generators would confuse it with another operation.</summary>
    private static string TakeId(OperationPlan operation, HashSet<string> taken)
    {
        var id = $"{operation.Service}-{operation.Name}";
        for (var number = 2; !taken.Add(ToTypeName(id)); number++)
        {
            id = string.Create(CultureInfo.InvariantCulture, $"{operation.Service}-{operation.Name}-{number}");
        }

        return id;
    }

    private static OpenApiOperation Offered(OpenApiDocument document, OperationPlan operation, string id)
    {
        var name = ToTypeName(id);
        var isRead = operation.Access == OperationAccess.Read;
        var schemas = document.Components!.Schemas!;
        schemas[$"{name}Arguments"] = Schemas.ForArguments(operation.UniqueName, operation.Parameters);
        schemas[$"{name}Answer"] = SharedParts.WithSteps(document, Schemas.ForAnswer(operation.UniqueName, operation.Fields));
        var responses = new SortedDictionary<string, IOpenApiResponse>(StringComparer.Ordinal)
        {
            ["200"] = new OpenApiResponse
            {
                Description = "Executed.",
                Headers = SharedParts.AnswerHeaderReferences(document, isRead),
                Content = Json(document, $"{name}Answer", Examples.ForAnswer(operation)),
            },
            ["409"] = Refused(document, operation),
        };
        foreach (var (status, response) in SharedParts.CallErrors(document))
        {
            responses[status] = response;
        }

        return new OpenApiOperation
        {
            OperationId = id,
            Tags = new HashSet<OpenApiTagReference> { new(operation.Service, document) },
            Summary = operation.Summary,
            Description = Describe(operation),
            Parameters = SharedParts.CallParameterReferences(document, isRead),
            RequestBody = CreateBody(document, operation, name),
            Responses = Ordered(responses),
        };
    }

    private static OpenApiRequestBody CreateBody(OpenApiDocument document, OperationPlan operation, string name)
    {
        var isRequired = operation.Parameters.Any(static parameter => !parameter.IsOptional);
        return new OpenApiRequestBody
        {
            Required = isRequired,
            Description = isRequired ? "The named arguments." : "The named arguments. The body may be empty.",
            Content = Json(document, $"{name}Arguments", Examples.ForArguments(operation)),

            // NSwag sorts the parameters of a method by this number. An optional body would otherwise come after all optional headers.
            Extensions = isRequired ? null : new Dictionary<string, IOpenApiExtension>(StringComparer.Ordinal) { ["x-position"] = new JsonNodeExtension(JsonValue.Create(-1)) },
        };
    }

    private static OpenApiOperation Removed(OpenApiDocument document, OperationPlan operation, string id)
    {
        var responses = new OpenApiResponses();
        SharedParts.AddAccess(document, responses);
        responses["410"] = SharedParts.ProblemResponse(document, ProblemTypes.RemovedOperation);
        return new OpenApiOperation
        {
            OperationId = id,
            Tags = new HashSet<OpenApiTagReference> { new(operation.Service, document) },
            Summary = $"Removed: {operation.RemovedReason}",
            Description = "The composition no longer offers this operation. Every call gets status 410 with the reason.",
            Deprecated = true,
            Responses = responses,
        };
    }

    private static OpenApiResponse Refused(OpenApiDocument document, OperationPlan operation)
    {
        var text = new StringBuilder();
        if (operation.Refusals.Count > 0)
        {
            text.Append(" The codes:\n");
            foreach (var refusal in operation.Refusals)
            {
                text.Append(CultureInfo.InvariantCulture, $"\n* `{refusal.Code}`: {MarkdownText.Of(refusal.Summary)}");
            }

            text.Append("\n\n");
        }

        text.Append(CultureInfo.InvariantCulture, $" Or `{ProblemTypes.Expired.Uri}`: {ProblemTypes.Expired.Meaning}");
        var example = operation.Refusals.Count > 0
            ? Examples.ForProblem(ProblemTypes.Refused, operation.Refusals[0].Code, operation.Refusals[0].Summary)
            : Examples.ForProblem(ProblemTypes.Expired);
        return SharedParts.ProblemResponse(document, ProblemTypes.Refused, text.ToString(), example);
    }

    private static string Describe(OperationPlan operation)
    {
        var text = new StringBuilder();
        var isRead = operation.Access == OperationAccess.Read;
        text.Append(!isRead ? "Changes state, ordered by the log."
        : operation.Steps.Count == 1 || operation.Consistency == Consistency.Independent ? "Read-only and linearizable, without a log entry."
        : "Read-only and linearizable. If it needs several steps, it is ordered by the log.");
        var groups = operation.Steps.SelectMany(static step => step.Router.Groups).Distinct().Count();
        if (operation.Steps.Count > 1)
        {
            text.Append(operation.Consistency == Consistency.Atomic
                ? " The steps are atomic: either all of them take effect or none, and in the same order everywhere."
                : " Each step is a separate command. A call may stop after a part of its steps; the answer then lists the executed ones.");
            text.Append("\n\nSteps:\n");
            foreach (var step in operation.Steps.Where(static step => step.Item <= 1))
            {
                text.Append(CultureInfo.InvariantCulture, $"\n1. `{step.Id}`: `{step.Service}.{step.Operation.OfferedName}`");
                text.Append(step.Item == 1 ? ", and the same for each further item" : step.When is null ? "" : ", on a condition");
                text.Append(CultureInfo.InvariantCulture, $", in {DescribeGroups(step)}");
            }
        }
        else if (groups > 0)
        {
            text.Append(CultureInfo.InvariantCulture, $" Executed in {DescribeGroups(operation.Steps[0])}.");
        }

        if (!operation.NeedsService)
        {
            text.Append(CultureInfo.InvariantCulture, $"\n\nAlso available as `POST /v1/services/{operation.Service}/{operation.Name}`.");
        }

        return text.ToString();
    }

    private static string DescribeGroups(StepPlan step)
    {
        var names = step.Router.Groups.Select(static group => $"`{group.Name}`").ToArray();
        return names.Length == 1 ? $"group {names[0]}" : $"one of the groups {string.Join(", ", names)}, depending on the arguments";
    }

    internal static Dictionary<string, IOpenApiMediaType> Json(OpenApiDocument document, string schema, JsonNode example) =>
        new(StringComparer.Ordinal)
        {
            [JsonMedia.Type] = new OpenApiMediaType { Schema = new OpenApiSchemaReference(schema, document), Example = example },
        };

    internal static OpenApiResponses Ordered(SortedDictionary<string, IOpenApiResponse> responses)
    {
        var ordered = new OpenApiResponses();
        foreach (var (status, response) in responses)
        {
            ordered.Add(status, response);
        }

        return ordered;
    }

    // For example, compare-and-set becomes CompareAndSet.
    private static string ToTypeName(string operation) =>
        string.Concat(operation.Split('-').Select(static word => word.Length > 0 ? $"{char.ToUpperInvariant(word[0])}{word[1..]}" : ""));
}
