using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Client;

/// <summary>Converts the values of typed clients to JSON, by the type that the caller declared.</summary>
internal static class DeclaredValue
{
    /// <summary>Converts a value to an argument of a call.</summary>
    /// <typeparam name="T">
    /// The declared type. Its converter writes the value, without the members of a derived class. If the type is an interface or an abstract class that cannot be read
    /// back from JSON, the value's own type is used.
    /// </typeparam>
    /// <param name="value">The value.</param>
    /// <param name="format">The format of the application's values.</param>
    /// <returns>The value to write; null if there is none, for example because a program ignores warnings about null. The server then names the missing argument.</returns>
    public static object? ToArgument<T>(T value, JsonSerializerOptions format)
        where T : notnull => ToArgument(value, typeof(T), format);

    /// <summary>Does the same for a type that is known only at run time.</summary>
    public static object? ToArgument(object? value, Type declared, JsonSerializerOptions format) =>
        value is null or JsonElement { ValueKind: JsonValueKind.Undefined } ? null
        : value.GetType() == declared || !CanBeRead(declared, format) ? JsonArguments.ToValue(value, format)
        : JsonSerializer.SerializeToElement(value, declared, format);

    private static bool CanBeRead(Type type, JsonSerializerOptions format) =>
        !type.IsAbstract || format.GetTypeInfo(type) is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null };
}
