namespace Csmr;

/// <summary>What a null means that a caller gives for an optional argument.</summary>
internal enum NullMeaning
{
    /// <summary>The same as no argument.</summary>
    Missing,

    /// <summary>It arrives as <see cref="GivenNull"/>.</summary>
    Value,

    /// <summary>The call is invalid.</summary>
    Error,
}

/// <summary>A null that is a value, and no missing argument.</summary>
internal static class GivenNull
{
    /// <summary>With the space it is no canonical JSON, so no call of an earlier level has it.</summary>
    public static Value Value { get; } = Value.OfJson("null "u8.ToArray());

    public static bool Is(Value value) => value.Kind == ValueKind.Json && value.AsJson().AsSpan().SequenceEqual("null "u8);

    /// <summary>Whether a value is this null, that of JSON, or missing.</summary>
    public static bool IsAny(Value value) => value.IsNull || (value.Kind == ValueKind.Json && value.AsJson().AsSpan().StartsWith("null"u8));

    /// <summary>Returns the arguments with a missing one for each given null.</summary>
    public static Value[] Remove(Value[] arguments) =>
        Array.Exists(arguments, Is) ? Array.ConvertAll(arguments, static one => Is(one) ? Value.Null : one) : arguments;

    /// <summary>The same, for the nulls that the groups do not take at a level.</summary>
    public static Value[] Remove(Value[] arguments, IReadOnlyList<ParameterDefinition> parameters, int level) => Array.Exists(arguments, Is)
        ? [.. arguments.Select((one, index) => Is(one) && level < parameters[index].NullSince ? Value.Null : one)]
        : arguments;
}
