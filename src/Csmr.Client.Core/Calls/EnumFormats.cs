using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.Client;

/// <summary>Writes and reads the members of enums by their names in camel case, as entities do. It reads numbers too.</summary>
internal sealed class EnumTexts : JsonConverterFactory
{
    private static readonly JsonStringEnumConverter Texts = new(JsonNamingPolicy.CamelCase);
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Known = [];

    /// <summary>Returns a format that differs from a client's only in writing names.</summary>
    public static JsonSerializerOptions Of(JsonSerializerOptions format) => Known.GetValue(format, static own =>
    {
        var names = new JsonSerializerOptions(own);
        names.Converters.OfType<EnumNumbers>().ToList().ForEach(numbers => names.Converters.Remove(numbers));
        names.Converters.Add(new EnumTexts());
        return names;
    });

    // A converter of the options would come before the enum's own one.
    public static bool HasNoConverter(Type type) => type.IsEnum && !type.IsDefined(typeof(JsonConverterAttribute), inherit: false);

    public override bool CanConvert(Type typeToConvert) => HasNoConverter(typeToConvert);

    public override JsonConverter? CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        Texts.CreateConverter(typeToConvert, options);
}

/// <summary>
/// Writes the members of enums as numbers, which is how values are stored. It reads names too, because entities answer with them.
/// </summary>
internal sealed class EnumNumbers : JsonConverterFactory
{
    [ThreadStatic]
    private static int _written;

    /// <summary>Changes each time that this thread writes an enum.</summary>
    public static int Written => _written;

    public override bool CanConvert(Type typeToConvert) => EnumTexts.HasNoConverter(typeToConvert);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(
            typeof(Of<>).MakeGenericType(typeToConvert), new EnumTexts().CreateConverter(typeToConvert, options))!;

    private static void Count() => _written++;

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1812", Justification = "Made by reflection.")]
    private sealed class Of<T>(JsonConverter<T> texts) : JsonConverter<T>
        where T : struct, Enum
    {
        private static readonly JsonConverter<T> Numbers = (JsonConverter<T>)JsonSerializerOptions.Default.GetConverter(typeof(T));

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            texts.Read(ref reader, typeToConvert, options);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            texts.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            Count();
            Numbers.Write(writer, value, options);
        }

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            Numbers.WriteAsPropertyName(writer, value, options);
    }
}
