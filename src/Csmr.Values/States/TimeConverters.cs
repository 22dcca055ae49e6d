using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.States;

/// <summary>The serializer would convert a time with an offset to the server's time zone. This one converts it to UTC.</summary>
internal class UtcDateTimeConverter : JsonConverter<DateTime>
{
    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        ReadTime(ref reader) is { Kind: not DateTimeKind.Local } time ? time : reader.GetDateTimeOffset().UtcDateTime;

    /// <summary>Refuses the hour 24, which .NET takes from version 11 on. A refused call must stay refused in a replay.</summary>
    public static DateTime ReadTime(ref Utf8JsonReader reader)
    {
        var time = reader.GetDateTime();
        var isPlain = !reader.HasValueSequence && !reader.ValueIsEscaped;
        var hasHour24 = isPlain ? reader.ValueSpan.IndexOf("T24"u8) >= 0 : reader.GetString()!.Contains("T24", StringComparison.Ordinal);
        return hasHour24 ? throw new JsonException() : time;
    }

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.Kind == DateTimeKind.Local ? DateTime.SpecifyKind(value, DateTimeKind.Unspecified) : value);
}

/// <summary>The serializer would give a time without an offset that of the server. This one takes UTC.</summary>
internal class DateTimeOffsetConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        UtcDateTimeConverter.ReadTime(ref reader) is { Kind: DateTimeKind.Unspecified } time
            ? new(time, TimeSpan.Zero)
            : reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value);
}

/// <summary>From level 9 on, the rules for times hold for the keys of dictionaries too.</summary>
internal sealed class UtcDateTimeKeyConverter : UtcDateTimeConverter
{
    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var time = TimeTexts.Open(reader);
        return base.Read(ref time, typeToConvert, options);
    }

    public override DateTime ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        writer.WritePropertyName(JsonSerializer.SerializeToElement(value, options).GetString()!);
}

/// <inheritdoc cref="UtcDateTimeKeyConverter"/>
internal sealed class DateTimeOffsetKeyConverter : DateTimeOffsetConverter
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var time = TimeTexts.Open(reader);
        return base.Read(ref time, typeToConvert, options);
    }

    public override DateTimeOffset ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);
}

internal static class TimeTexts
{
    private const int DateLength = 10;

    /// <summary>Returns a reader at the time as a value. A space may stand between the date and the time of day.</summary>
    public static Utf8JsonReader Open(Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.PropertyName
            && (reader.TokenType != JsonTokenType.String || !reader.ValueSpan.Contains((byte)' ')))
        {
            return reader;
        }

        var text = reader.GetString()!;
        text = text.Length > DateLength && text[DateLength] == ' ' ? $"{text[..DateLength]}T{text[(DateLength + 1)..]}" : text;
        var time = new Utf8JsonReader(Encoding.UTF8.GetBytes($"\"{JsonEncodedText.Encode(text)}\""));
        time.Read();
        return time;
    }
}
