using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Composition.Plans;
using Csmr.UserCode.States;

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

/// <summary>The serializer would read a number that is too large as infinity.</summary>
internal sealed class FiniteConverter<T> : JsonConverter<T>
    where T : IFloatingPointIeee754<T>
{
    private static readonly JsonConverter<T> Usual = (JsonConverter<T>)JsonSerializerOptions.Default.GetConverter(typeof(T));

    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Usual.Read(ref reader, typeToConvert, options) is { } number && T.IsFinite(number) ? number : throw new JsonException();

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => Usual.Write(writer, value, options);
}

/// <summary>The serializer would round a number that has more digits than a decimal.</summary>
internal sealed class ExactDecimalConverter : JsonConverter<decimal>
{
    // A shorter text without an exponent always fits.
    private const int DigitsMax = 28;

    public override decimal Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var number = reader.GetDecimal();
        var isShort = reader.ValueSpan.Length <= DigitsMax && reader.ValueSpan.IndexOfAny("eE"u8) < 0;
        var isExact = isShort || ExactNumber.Of(Value.OfJson(reader.ValueSpan.ToArray()))?.ToDecimal() is not null;
        return isExact ? number : throw new JsonException();
    }

    public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
}

/// <summary>An argument that equals a static object, such as <c>Stage.Paid</c>, arrives as that object.</summary>
internal sealed class StaticInstanceConverter(ExactState state) : JsonConverterFactory
{
    public override bool CanConvert(Type typeToConvert) => typeToConvert is { IsClass: true, IsAbstract: false }
        && !typeToConvert.IsDefined(typeof(JsonConverterAttribute), inherit: false)
        && state.Statics.All.Any(one => one.Value.GetType() == typeToConvert && one.Value is not System.Collections.IEnumerable)
        && state.Types.Of(typeToConvert) is { IsImmutable: true, HasIdentity: true };

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
    {
        // Without this factory, so that the converter does not call itself.
        var inner = new JsonSerializerOptions(options);
        inner.Converters.Remove(this);
        return (JsonConverter)Activator.CreateInstance(typeof(Of<>).MakeGenericType(typeToConvert), state, inner)!;
    }

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1812", Justification = "Made by reflection.")]
    private sealed class Of<T>(ExactState state, JsonSerializerOptions inner) : JsonConverter<T>
        where T : class
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<T>(ref reader, inner) is { } value
                ? (T?)state.FindInstances(typeToConvert).FindEqual(value)?.Value ?? value
                : null;

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, inner);
    }
}
