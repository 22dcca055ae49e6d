using System.Text.Json;
using Csmr.Administration.Status;

namespace Csmr.Cli.Calls;

/// <summary>An operation that clients can call, as the gateway describes it.</summary>
internal sealed record CallableOperation(OperationAnswer Described)
{
    public string Name => Described.Name;

    public string Service => Described.Service;

    /// <summary>The shortest name that is unique in the cluster.</summary>
    public string UniqueName => Described.NeedsService == true ? $"{Service}.{Name}" : Name;

    public string Summary => Described.Summary;

    public bool IsRead => Described.ChangesNothing;

    public bool IsRemoved => Described.Removed is { Length: > 0 };

    public IReadOnlyList<CallableArgument> Arguments { get; } = [.. Described.Arguments.Select(static one => new CallableArgument(one))];

    public string Path => $"/v1/services/{Uri.EscapeDataString(Service)}/{Uri.EscapeDataString(Name)}";

    /// <summary>The type of the result; empty if the operation has none.</summary>
    public string ResultType => Described.Answer is [var result, ..] ? result.Type : "";

    /// <summary>The name and the arguments, such as <c>acquire(key, owner?)</c>.</summary>
    public string Signature => $"{Name}({string.Join(", ", Arguments.Select(static argument => $"{argument.Name}{(argument.IsOptional ? "?" : "")}"))})";

    /// <summary>
    /// Whether an answer says no: the key does not exist, another client holds the lock, the queue has no job. The declared type decides, because a key may hold the value false.
    /// </summary>
    public bool IsNo(JsonElement answer) => Described.ChangesIfNo != true && answer.GetProperty("result").ValueKind switch
    {
        JsonValueKind.Null => ResultType.Length > 0,
        JsonValueKind.False => ResultType == "bool",
        _ => false,
    };

    /// <summary>Whether a waiting call has found nothing yet. An empty list counts too.</summary>
    public bool IsNothing(JsonElement answer) => IsNo(answer) || (ResultType == "list" && answer.GetProperty("result") is { ValueKind: JsonValueKind.Array } list && list.GetArrayLength() == 0);
}

internal sealed record CallableArgument(Declaration Declared)
{
    public string Name => Declared.Name;

    /// <summary>The type: <c>string</c>, <c>long</c>, <c>bool</c>, <c>json</c>, <c>list</c> or <c>record</c>.</summary>
    public string Type => Declared.Type;

    public bool IsOptional => Declared.Optional == true;

    /// <summary>The declaration, with which values are checked.</summary>
    public ParameterDefinition Definition => new(Name, ReadType(Declared.ToType()), Declared.Summary)
    {
        IsOptional = IsOptional,
        Minimum = Declared.Minimum,
        Maximum = Declared.Maximum,
        BytesMin = (int?)Declared.BytesMin,
        BytesMax = (int?)Declared.BytesMax,
        ItemsMax = (int?)Declared.ItemsMax,
    };

    // The gateway checks values of types that only it knows.
    private static ValueType ReadType(DeclaredType type) => type.Type switch
    {
        "string" => ValueType.String,
        "long" => ValueType.Long,
        "bool" => ValueType.Bool,
        "list" when type.Element is { } element => ValueType.ListOf(ReadType(element)),
        "record" => ValueType.Record([.. (type.Fields ?? []).Select(static field =>
            new FieldDefinition(field.Name, ReadType(field.ToType()), field.Summary, field.Nullable == true))]),
        _ => ValueType.Json,
    };
}
