using System.Text.Json;
using Csmr.Machines;

namespace Csmr.UserCode.Json;

/// <summary>Tells callers how a value of a type is written.</summary>
internal static class ValueForms
{
    private static readonly Dictionary<Type, string> Forms = new()
    {
        [typeof(DateTimeOffset)] = "\"2030-01-31T12:00:00Z\", or with an offset such as +01:00",
        [typeof(DateTime)] = "\"2030-01-31T12:00:00Z\"",
        [typeof(DateOnly)] = "\"2030-01-31\"",
        [typeof(TimeOnly)] = "\"12:00:00\"",
        [typeof(Guid)] = "\"0f8fad5b-d9cb-469f-a165-70867728950e\"",
        [typeof(decimal)] = "a JSON number with at most 28 digits, such as 9.99",
        [typeof(byte[])] = "a text in base64",
    };

    /// <summary>Returns the end of a sentence about a wrong value. It has examples from <see cref="Replay.ExactValues"/> on.</summary>
    public static string Explain(Type type, bool hasExamples) =>
        type.IsEnum ? $"must be one of {string.Join(", ", Enum.GetNames(type).Select(JsonNamingPolicy.CamelCase.ConvertName))}."
        : type == typeof(TimeSpan) ? "is no TimeSpan. Write 90 seconds as \"00:01:30\", and two days as \"2.00:00:00\"."
        : hasExamples && Forms.TryGetValue(type, out var form) ? $"is no {type.Name}. Write it as {form}."
        : $"is no {type.Name.Split('`')[0]}.";
}
