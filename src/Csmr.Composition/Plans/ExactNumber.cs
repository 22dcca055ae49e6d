using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;

namespace Csmr.Composition.Plans;

/// <summary>
/// A JSON number, without rounding: its digits, times 10 to the power of minus its scale. <c>1.50</c> is 150 with the scale 2.
/// </summary>
internal readonly record struct ExactNumber(BigInteger Digits, int Scale)
{
    /// <summary>The JSON Schema of <c>decimal</c>, in manifests and in entities.</summary>
    public const string Schema = """{"type":"number","format":"decimal"}""";

    // Both are far above what a double needs. They keep each operation short.
    private const int BytesMax = 1000;
    private const int ExponentMax = 1000;

    // The limits of decimal in .NET.
    private const int ScaleMax = 28;
    private static readonly BigInteger DigitsMax = new(decimal.MaxValue);

    /// <summary>Returns the number in a value; null if it has none.</summary>
    public static ExactNumber? Of(Value value) => value.Kind switch
    {
        ValueKind.Long => new ExactNumber(value.AsLong(), 0),
        ValueKind.Json => Parse(value.AsJson()),
        _ => null,
    };

    /// <summary>Whether two JSON texts differ only in how they write their numbers.</summary>
    public static bool AreEqual(ReadOnlySpan<byte> json, ReadOnlySpan<byte> other)
    {
        try
        {
            var left = new Utf8JsonReader(json);
            var right = new Utf8JsonReader(other);
            while (left.Read() && right.Read())
            {
                var isEqual = left.TokenType == right.TokenType && (left.ValueSpan.SequenceEqual(right.ValueSpan)
                    || (left.TokenType == JsonTokenType.Number && Parse(left.ValueSpan) is { } one && Parse(right.ValueSpan) is { } another
                        && one.CompareTo(another) == 0));
                if (!isEqual)
                {
                    return false;
                }
            }

            return left.BytesConsumed == json.Length && right.BytesConsumed == other.Length;
        }
        catch (JsonException)
        {
            // A state machine has answered something that is not JSON.
            return false;
        }
    }

    public int CompareTo(ExactNumber other) => Subtract(other).Digits.Sign;

    public ExactNumber Add(ExactNumber other)
    {
        var scale = Math.Max(Scale, other.Scale);
        return new ExactNumber(WithScale(scale).Digits + other.WithScale(scale).Digits, scale);
    }

    public ExactNumber Subtract(ExactNumber other) => Add(other with { Digits = -other.Digits });

    public ExactNumber Multiply(ExactNumber other) => new(Digits * other.Digits, Scale + other.Scale);

    /// <summary>Returns the same number as a <see cref="decimal"/> of .NET holds it; null if that would round it.</summary>
    public ExactNumber? ToDecimal()
    {
        var number = Scale < 0 ? WithScale(0) : this;
        while (!number.Fits && number.Scale > 0 && (number.Digits % 10).IsZero)
        {
            number = new ExactNumber(number.Digits / 10, number.Scale - 1);
        }

        return number.Fits ? number : null;
    }

    /// <summary>Writes a result of <see cref="ToDecimal"/>.</summary>
    public Value ToValue()
    {
        var digits = BigInteger.Abs(Digits).ToString(CultureInfo.InvariantCulture).PadLeft(Scale + 1, '0');
        var text = $"{(Digits.Sign < 0 ? "-" : "")}{digits[..^Scale]}{(Scale > 0 ? "." : "")}{digits[^Scale..]}";
        return Value.OfJson(Encoding.ASCII.GetBytes(text));
    }

    private bool Fits => Scale <= ScaleMax && BigInteger.Abs(Digits) <= DigitsMax;

    private static ExactNumber? Parse(ReadOnlySpan<byte> json)
    {
        if (json is not [(byte)'-' or (>= (byte)'0' and <= (byte)'9'), ..] || json.Length > BytesMax)
        {
            return null;
        }

        var parts = Encoding.ASCII.GetString(json).Split('e', 'E');
        var sides = parts[0].Split('.');
        var exponent = 0;
        var isNumber =
            BigInteger.TryParse(string.Concat(sides), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var digits)
            && (parts.Length == 1 || int.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent));
        return isNumber && exponent is >= -ExponentMax and <= ExponentMax
            ? new ExactNumber(digits, (sides.Length > 1 ? sides[1].Length : 0) - exponent)
            : null;
    }

    private ExactNumber WithScale(int larger) => new(Digits * BigInteger.Pow(10, larger - Scale), larger);
}
