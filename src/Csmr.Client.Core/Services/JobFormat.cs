using System.Runtime.CompilerServices;
using System.Text.Json;
using Csmr.Comparing;

namespace Csmr.Client;

/// <summary>The format of the bodies and results of jobs. It has the names and converters of a client's format.</summary>
internal static class JobFormat
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, ValueFormat> Known = [];

    /// <summary>Returns null in a program without reflection. Its generated contracts decide there.</summary>
    public static ValueFormat? Of(JsonSerializerOptions format) =>
        JsonSerializer.IsReflectionEnabledByDefault ? Known.GetValue(format, static own => new ValueFormat(own)) : null;

    public static object? Write<T>(T value, JsonSerializerOptions format)
        where T : notnull => DeclaredValue.ToArgument(value, Of(format)?.Contracts ?? format);

    /// <summary>Reads a body or a result.</summary>
    /// <exception cref="JsonException">It would not be the value that was written.</exception>
    public static T? Read<T>(JsonElement body, JsonSerializerOptions format) =>
        Of(format) is { } whole ? (T?)whole.ReadWaiting(body, typeof(T)) : body.Deserialize<T>(format);
}
