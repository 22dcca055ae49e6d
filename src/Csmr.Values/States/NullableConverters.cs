using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.States;

/// <summary>Lets the converter of a struct or an enum serve a field that may be null, as the serializer does for a property.</summary>
internal static class NullableConverters
{
    public static JsonConverter? Fit(JsonConverter? converter, Type field, JsonSerializerOptions options)
    {
        if (converter is null || Nullable.GetUnderlyingType(field) is not { } plain || converter.CanConvert(field) || !converter.CanConvert(plain))
        {
            return converter;
        }

        var inner = converter is JsonConverterFactory factory ? factory.CreateConverter(plain, options) : converter;
        return (JsonConverter)Activator.CreateInstance(typeof(Of<>).MakeGenericType(plain), inner)!;
    }

    [SuppressMessage("Performance", "CA1812", Justification = "Made by reflection.")]
    private sealed class Of<T>(JsonConverter<T> inner) : JsonConverter<T?>
        where T : struct
    {
        public override bool HandleNull => true;

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.Null ? null : inner.Read(ref reader, typeof(T), options);

        public override void Write(Utf8JsonWriter writer, T? value, JsonSerializerOptions options)
        {
            if (value is { } given)
            {
                inner.Write(writer, given, options);
            }
            else
            {
                writer.WriteNullValue();
            }
        }
    }
}
