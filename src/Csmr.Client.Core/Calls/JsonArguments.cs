using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Client;

/// <summary>Converts a caller's arguments to the JSON object of the request.</summary>
internal static class JsonArguments
{
    // The largest limit that a gateway can be configured for. A call above Orleans' limit for a message would break the connection for all further calls.
    private const int BytesMax = 16 << 20;

    private static readonly byte[] None = "{}"u8.ToArray();

    /// <summary>The JSON format of arguments and results: member names in camel case. Null members are written, because a value without them is a different value.</summary>
    public static JsonSerializerOptions Options { get; } = CreateFormat(static _ => { });

    /// <summary>Creates the format of an application's values: the usual one with its changes.</summary>
    public static JsonSerializerOptions CreateFormat(Action<JsonSerializerOptions>? configure)
    {
        if (configure is null)
        {
            return Options;
        }

        var format = new JsonSerializerOptions(JsonSerializerDefaults.Web)
        {
            NumberHandling = JsonNumberHandling.Strict,
            TypeInfoResolver = JsonSerializerOptions.Default.TypeInfoResolver!.WithAddedModifier(FieldTypes.Add),
        };
        configure(format);
        format.Converters.Add(new FieldTypes.LargeIntegers());
        if (JsonSerializer.IsReflectionEnabledByDefault)
        {
            format.Converters.Add(new EnumNumbers());
        }

        format.MakeReadOnly(populateMissingResolver: true);
        return format;
    }

    // A mocking library answers null for a member that the test has not set up.
    public static JsonSerializerOptions FormatOf(ICsmrCaller caller) => caller.SerializerOptions ?? Options;

    /// <summary>Applies a format to a value. The result is the same in each format, and so are texts and integers.</summary>
    public static object? ToValue(object? value, JsonSerializerOptions format) =>
        format == Options || value is null or string or bool or int or long or JsonElement
            ? value
            : JsonSerializer.SerializeToElement(value, value.GetType(), format);

    /// <summary>Protects arguments from an application's format. Their values must have it already.</summary>
    public static object Seal(Dictionary<string, object?> arguments, JsonSerializerOptions format) =>
        format == Options ? arguments : JsonSerializer.SerializeToElement(arguments, Options);

    /// <summary>
    /// Writes arguments whose values have an application's format. The names in a dictionary or an anonymous object stay.
    /// </summary>
    public static byte[] Write(object? arguments, JsonSerializerOptions format) => Write(format == Options ? arguments : arguments switch
    {
        IDictionary named => named.Keys.Cast<object>().ToDictionary(static name => $"{name}", name => ToValue(named[name], format)),
        not null when arguments.GetType().IsDefined(typeof(CompilerGeneratedAttribute), inherit: false) => Options
            .GetTypeInfo(arguments.GetType()).Properties
            .ToDictionary(static member => member.Name, member => ToValue(member.Get!(arguments), format)),
        _ => ToValue(arguments, format),
    });

    public static byte[] Write(object? arguments)
    {
        if (arguments is null)
        {
            return None;
        }

        var utf8 = JsonSerializer.SerializeToUtf8Bytes(arguments, arguments.GetType(), Options);
        if (utf8[0] != (byte)'{')
        {
            throw new ArgumentException("The arguments must be an object with a member for each of them.", nameof(arguments));
        }

        return utf8.Length <= BytesMax ? utf8 : throw new CsmrInvalidCallException(
            "too-large", $"The arguments have {utf8.Length} bytes. A gateway accepts at most {BytesMax}, and usually less.") { Status = CallStatus.TooLarge };
    }
}
