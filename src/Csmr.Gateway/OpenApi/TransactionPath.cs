using System.Text.Json.Nodes;
using Csmr.Composition.Compiling;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Microsoft.OpenApi;

namespace Csmr.Gateway.OpenApi;

/// <summary>Describes <c>POST /v1/transactions</c>, with an example of the plan's own operations.</summary>
internal static class TransactionPath
{
    public const string Tag = "Transactions";

    private const string Request = "TransactionRequest";
    private const string Step = "TransactionStep";
    private const string Answer = "TransactionAnswer";
    private const string Id = "a";

    public static void AddTo(OpenApiDocument document, Plan plan)
    {
        OperationPlan[] offered = [.. plan.Operations.Where(static operation => operation.RemovedReason is null)];
        if (!plan.AllowsTransactions || offered.Length == 0)
        {
            return;
        }

        var called = Array.Find(offered, static operation => operation.Access == OperationAccess.Update && ReferenceEquals(operation.Fields[0].Type, ValueType.Bool)) ?? offered[0];
        var entry = TransactionCompiler.Entry;
        var schemas = document.Components!.Schemas!;
        schemas[Step] = CreateStep();
        schemas[Request] = CreateRequest(document);
        schemas[Answer] = SharedParts.WithSteps(document, Schemas.ForAnswer("transactions", entry.Fields));
        var responses = new SortedDictionary<string, IOpenApiResponse>(StringComparer.Ordinal)
        {
            ["200"] = new OpenApiResponse
            {
                Description = "All steps were executed.",
                Headers = SharedParts.AnswerHeaderReferences(document, isRead: false),
                Content = OperationPaths.Json(document, Answer, new JsonObject { [OutcomeJson.ResultName] = new JsonObject { [Id] = Examples.ForAnswer(called) } }),
            },
            ["409"] = SharedParts.ProblemResponse(
                document,
                ProblemTypes.Refused,
                " The codes are those of the called operations, and `step.not-met` if a step does not meet its condition `require`. No step has any effect.",
                Examples.ForProblem(ProblemTypes.Refused, "step.not-met", $"Step '{Id}' does not meet its condition.")),
        };
        foreach (var (status, response) in SharedParts.CallErrors(document))
        {
            responses[status] = response;
        }

        var item = document.Paths.TryGetValue(OperationEndpoints.TransactionsPath, out var present) ? (OpenApiPathItem)present : new OpenApiPathItem();
        item.Operations = new Dictionary<HttpMethod, OpenApiOperation>
        {
            [HttpMethod.Post] = new OpenApiOperation
            {
                OperationId = "sendTransaction",
                Tags = new HashSet<OpenApiTagReference> { new(Tag, document) },
                Summary = entry.Summary,
                Description = "The caller makes up the operation. It is atomic: if one step is refused, no step has any effect. "
                    + $"It has at most {TransactionCompiler.StepsMax} steps in {TransactionCompiler.GroupsMax} groups, and {TransactionCompiler.BytesMax} bytes.",
                Parameters = SharedParts.CallParameterReferences(document, isRead: false),
                RequestBody = new OpenApiRequestBody { Required = true, Description = "The steps and their values.", Content = OperationPaths.Json(document, Request, CreateExample(called)) },
                Responses = OperationPaths.Ordered(responses),
            },
        };
        document.Paths[OperationEndpoints.TransactionsPath] = item;
    }

    private static OpenApiSchema CreateRequest(OpenApiDocument document)
    {
        var schema = Schemas.ForArguments("transactions", TransactionCompiler.Parameters);

        // A schema of its own, because callers create steps. Generators give it this name.
        ((OpenApiSchema)schema.Properties!["steps"]).Items = new OpenApiSchemaReference(Step, document);
        schema.Properties["in"] = Schemas.Nullable(new OpenApiSchema { Type = JsonSchemaType.Object, Description = schema.Properties["in"].Description });
        return schema;
    }

    private static OpenApiSchema CreateStep() => new()
    {
        Type = JsonSchemaType.Object,
        Description = "A step of a transaction.",
        AdditionalPropertiesAllowed = false,
        Required = new HashSet<string>(StringComparer.Ordinal) { "call" },
        Properties = new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal)
        {
            ["id"] = Schemas.Nullable(Text("The step's name in expressions and in the result. By default, it is the operation's name.")),
            ["call"] = Text("The operation, or `service.operation`."),
            ["with"] = Schemas.Nullable(new OpenApiSchema
            {
                Type = JsonSchemaType.Object,
                Description = "The arguments: constants, `$in.name`, or results of earlier steps such as `$a.version`. Without it, the step takes the values under `in` with the same names.",
            }),
            ["when"] = Schemas.Nullable(new OpenApiSchema { Description = "The step is skipped unless this condition is true." }),
            ["require"] = Schemas.Nullable(new OpenApiSchema { Description = "The transaction is refused unless this condition is true when the step has ended." }),
            ["onRefusal"] = Schemas.Nullable(Text("With `continue`, a refusal of this step does not end the transaction.")),
            ["refuseAs"] = Schemas.Nullable(Text("The code that you get if this step is refused.")),
        },
    };

    private static OpenApiSchema Text(string description) => new() { Type = JsonSchemaType.String, Description = description };

    private static JsonObject CreateExample(OperationPlan called)
    {
        var step = new JsonObject { ["id"] = Id, ["call"] = called.UniqueName, ["with"] = Examples.ForArguments(called) };
        if (ReferenceEquals(called.Fields[0].Type, ValueType.Bool))
        {
            step["require"] = $"${Id}.{called.Fields[0].Name}";
        }

        return new JsonObject { ["steps"] = new JsonArray(step) };
    }
}
