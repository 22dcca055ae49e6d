using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.UserCode.Json;

/// <summary>The serializer would read <c>"a, b"</c> as the sum of two members, also for an enum without <c>[Flags]</c>.</summary>
internal sealed class SingleMemberConverter(JsonStringEnumConverter texts) : JsonConverterFactory
{
    public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum && !typeToConvert.IsDefined(typeof(FlagsAttribute), false);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) => (JsonConverter)Activator
        .CreateInstance(typeof(Of<>).MakeGenericType(typeToConvert), texts.CreateConverter(typeToConvert, options))!;

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1812", Justification = "Made by reflection.")]
    private sealed class Of<T>(JsonConverter<T> texts) : JsonConverter<T>
        where T : struct, Enum
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            IsList(reader) ? throw new JsonException() : texts.Read(ref reader, typeToConvert, options);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            IsList(reader) ? throw new JsonException() : texts.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => texts.Write(writer, value, options);

        private static bool IsList(Utf8JsonReader reader) =>
            reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName && reader.GetString()!.Contains(',');
    }
}

/// <summary>The serializer would read <c>"5"</c> as five days, and <c>"5:30"</c> as hours and minutes.</summary>
internal sealed class FullTimeSpanConverter : JsonConverter<TimeSpan>
{
    public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.String && reader.GetString() is { } text && text.Count(':') == 2
        && TimeSpan.TryParseExact(text, "c", null, out var span) ? span : throw new JsonException();

    public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString("c", null));
}
