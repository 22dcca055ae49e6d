using System.Text.Json.Nodes;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Gateway.Problems;

namespace Csmr.Gateway.OpenApi;

/// <summary>Creates examples from the declared ones. Without a declared example, it uses a simple value.</summary>
internal static class Examples
{
    /// <summary>Creates the arguments of a call: all required ones, and the optional ones with an example.</summary>
    public static JsonObject ForArguments(OperationPlan operation)
    {
        var example = new JsonObject();
        foreach (var parameter in operation.Parameters)
        {
            if (parameter.Example is not null || !parameter.IsOptional)
            {
                example[parameter.Name] = ForParameter(parameter);
            }
        }

        return example;
    }

    private static JsonNode? ForParameter(ParameterDefinition parameter)
    {
        if (parameter.Example is not null)
        {
            return JsonNode.Parse(parameter.Example);
        }

        if (parameter.Items.Count == 0)
        {
            return parameter.Minimum is { } minimum ? JsonValue.Create(minimum) : ForType(parameter.Type);
        }

        return parameter.Type.Element!.Fields.Count == 0
            ? new JsonArray(ForParameter(parameter.Items[0]))
            : new JsonArray(new JsonObject(parameter.Items.Select(static member => KeyValuePair.Create(member.Name, ForParameter(member)))));
    }

    /// <summary>Creates an answer, with the first field under the name <c>result</c>.</summary>
    public static JsonObject ForAnswer(OperationPlan operation)
    {
        var declared = operation.Example is null ? null : JsonNode.Parse(operation.Example) as JsonObject;
        var example = new JsonObject();
        for (var i = 0; i < operation.Fields.Count; i++)
        {
            var field = operation.Fields[i];
            var isDeclared = declared is not null && declared.ContainsKey(field.Name);
            example[i == 0 ? OutcomeJson.ResultName : field.Name] = isDeclared ? declared![field.Name]?.DeepClone() : ForField(field);
        }

        return example;
    }

    /// <summary>Creates a problem of a type.</summary>
    public static JsonObject ForProblem(ProblemType type, string? code = null, string? detail = null) => new()
    {
        ["type"] = type.Uri,
        ["title"] = type.Title,
        ["status"] = type.Status,
        ["detail"] = detail ?? type.Meaning,
        ["code"] = code ?? type.Slug,
        ["outcome"] = ProblemWriter.GetName(type.Outcome),
        ["requestId"] = "3f2a9c0d7be14f6e8a51c2d3e4f5a6b7-1",
        ["traceId"] = "4bf92f3577b34da6a3ce929d0e0e4736",
    };

    private static JsonNode? ForField(FieldDefinition field) =>
        field.Type.Element?.Fields is not [_, ..] && SchemaExamples.Find(field.Schema) is { } example
            ? JsonNode.Parse(example)
            : ForType(field.Type);

    private static JsonNode? ForType(ValueType type)
    {
        if (type.Element is not null)
        {
            return new JsonArray(ForType(type.Element));
        }

        return type.Carrier switch
        {
            ValueKind.String => JsonValue.Create("text"),
            ValueKind.Long => JsonValue.Create(1),
            ValueKind.Bool => JsonValue.Create(true),
            _ when type.Fields.Count > 0 =>
                new JsonObject(type.Fields.Select(static field => KeyValuePair.Create(field.Name, ForField(field)))),
            _ => new JsonObject { ["any"] = "value" },
        };
    }
}
