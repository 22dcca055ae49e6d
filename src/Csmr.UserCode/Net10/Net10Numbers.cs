using System.Diagnostics;
using System.Globalization;
using System.Numerics;

namespace Csmr.UserCode.Net10;

/// <summary>
/// Converts and rounds numbers as .NET 10 did. There, <c>(decimal)9.99</c> is 9.99; in .NET 11 it is 9.990000000000000213162820728.
/// A log must replay as it ran, so <see cref="Net10Code"/> lets code that was compiled for .NET 10 call these methods.
/// </summary>
[DebuggerNonUserCode]
public static class Net10Numbers
{
    private const int ScaleMax = 28;

    private static readonly double[] Tens =
        [.. Enumerable.Range(0, ScaleMax + 1).Select(static power => double.Parse($"1e{power}", CultureInfo.InvariantCulture))];

    public static decimal ToDecimal(double value) => KeepDigits(value, digits: 15);

    public static decimal ToDecimal(float value) => KeepDigits(value, digits: 7);

    public static decimal ToDecimal(Half value) => ToDecimal((float)value);

    public static decimal ToDecimal(IConvertible value, IFormatProvider? provider) =>
        Prepare(value, TypeCode.Decimal).ToDecimal(provider);

    public static decimal ToDecimal(object? value) => ToDecimal(value, provider: null);

    public static decimal ToDecimal(object? value, IFormatProvider? provider) =>
        Convert.ToDecimal(Prepare(value, TypeCode.Decimal), provider);

    /// <summary>Stands for a constructor that fills a variable.</summary>
    public static void Construct(out decimal variable, double value) => variable = ToDecimal(value);

    /// <inheritdoc cref="Construct(out decimal, double)"/>
    public static void Construct(out decimal variable, float value) => variable = ToDecimal(value);

    /// <summary>Rounds up to four times, and not once.</summary>
    public static double ToDouble(decimal value)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value, bits);
        var low = ((ulong)(uint)bits[1] << 32) | (uint)bits[0];
        var size = (low + Math.ScaleB((uint)bits[2], 64)) / Tens[value.Scale];
        return decimal.IsNegative(value) ? -size : size;
    }

    /// <summary>Cuts the last bits off, and does not round.</summary>
    public static double ToDouble(BigInteger value)
    {
        var size = BigInteger.Abs(value);
        var cut = (int)Math.Max(0, size.GetBitLength() - 53);
        return value.Sign * Math.ScaleB((long)(size >> cut), cut);
    }

    public static double ToDouble(IConvertible value, IFormatProvider? provider) => Prepare(value, TypeCode.Double).ToDouble(provider);

    public static double ToDouble(object? value) => ToDouble(value, provider: null);

    public static double ToDouble(object? value, IFormatProvider? provider) => Convert.ToDouble(Prepare(value, TypeCode.Double), provider);

    public static float ToSingle(decimal value) => (float)ToDouble(value);

    public static float ToSingle(BigInteger value) => (float)ToDouble(value);

    public static float ToSingle(IConvertible value, IFormatProvider? provider) => Prepare(value, TypeCode.Single).ToSingle(provider);

    public static float ToSingle(object? value) => ToSingle(value, provider: null);

    public static float ToSingle(object? value, IFormatProvider? provider) => Convert.ToSingle(Prepare(value, TypeCode.Single), provider);

    public static Half ToHalf(decimal value) => (Half)ToSingle(value);

    public static Half ToHalf(BigInteger value) => (Half)ToDouble(value);

    public static byte ToByte(Half value) => (byte)(int)value;

    public static sbyte ToSByte(Half value) => (sbyte)(int)value;

    public static short ToInt16(Half value) => (short)(int)value;

    public static ushort ToUInt16(Half value) => (ushort)(int)value;

    public static char ToChar(Half value) => (char)(int)value;

    public static DateTime ToDateTime(IConvertible value, IFormatProvider? provider) =>
        Prepare(value, TypeCode.DateTime).ToDateTime(provider);

    public static DateTime ToDateTime(object? value) => ToDateTime(value, provider: null);

    public static DateTime ToDateTime(object? value, IFormatProvider? provider) =>
        Convert.ToDateTime(Prepare(value, TypeCode.DateTime), provider);

    public static object ToType(IConvertible value, Type type, IFormatProvider? provider) =>
        Prepare(value, Type.GetTypeCode(type)).ToType(type, provider);

    public static object? ChangeType(object? value, Type type) => ChangeType(value, type, provider: null);

    public static object? ChangeType(object? value, Type type, IFormatProvider? provider) =>
        Convert.ChangeType(Prepare(value, Type.GetTypeCode(type)), type, provider);

    public static object? ChangeType(object? value, TypeCode code) => ChangeType(value, code, provider: null);

    public static object? ChangeType(object? value, TypeCode code, IFormatProvider? provider) =>
        Convert.ChangeType(Prepare(value, code), code, provider);

    public static double DegreesToRadians(double degrees) => degrees * Math.PI / 180;

    public static float DegreesToRadians(float degrees) => degrees * MathF.PI / 180;

    public static Half DegreesToRadians(Half degrees) => (Half)DegreesToRadians((float)degrees);

    public static double RadiansToDegrees(double radians) => radians * 180 / Math.PI;

    public static float RadiansToDegrees(float radians) => radians * 180 / MathF.PI;

    public static Half RadiansToDegrees(Half radians) => (Half)RadiansToDegrees((float)radians);

    public static double Round(double value, int digits) => Round(value, digits, MidpointRounding.ToEven);

    public static double Round(double value, int digits, MidpointRounding mode)
    {
        var factor = FindFactor(digits, digitsMax: 15);
        return Math.Abs(value) < 1e16 ? Math.Round(value * factor, mode) / factor : value;
    }

    public static float Round(float value, int digits) => Round(value, digits, MidpointRounding.ToEven);

    public static float Round(float value, int digits, MidpointRounding mode)
    {
        var factor = (float)FindFactor(digits, digitsMax: 6);
        return Math.Abs(value) < 1e8f ? MathF.Round(value * factor, mode) / factor : value;
    }

    public static Half Round(Half value, int digits) => Round(value, digits, MidpointRounding.ToEven);

    public static Half Round(Half value, int digits, MidpointRounding mode) => (Half)Round((float)value, digits, mode);

    private static double FindFactor(int digits, int digitsMax) => digits >= 0 && digits <= digitsMax
        ? Tens[digits]
        : throw new ArgumentOutOfRangeException(nameof(digits), $"Rounding digits must be between 0 and {digitsMax}, inclusive.");

    private static IConvertible Prepare(IConvertible value, TypeCode wanted) => (IConvertible)Prepare((object)value, wanted)!;

    /// <summary>Makes a conversion that has changed. Other values stay as they are.</summary>
    private static object? Prepare(object? value, TypeCode wanted) => (value, wanted) switch
    {
        (double number, TypeCode.Decimal) => ToDecimal(number),
        (float number, TypeCode.Decimal) => ToDecimal(number),
        (decimal number, TypeCode.Double) => ToDouble(number),
        (decimal number, TypeCode.Single) => ToSingle(number),
        (string text, TypeCode.DateTime) => Net10Times.OfString<DateTime>(text, formats: null),
        _ => value,
    };

    /// <summary>Moves the point until the whole part has that many digits, and rounds there.</summary>
    private static decimal KeepDigits(double value, int digits)
    {
        var bits = value == 0 ? int.MinValue : Math.ILogB(value) + 1L;
        if (bits is < -94 or > 96)
        {
            return bits < 0 ? 0 : (decimal)value; // which overflows
        }

        // The fraction is a little below log10(2), so the guess may be one digit short.
        var scale = Math.Min(digits - 1 - (int)((bits * 19728) >> 16), ScaleMax);
        var size = Math.Abs(value);
        if (scale == -1 && size < Tens[digits])
        {
            scale = 0;
        }

        size = scale < 0 ? size / Tens[-scale] : size * Tens[scale];
        if (size < Tens[digits - 1] && scale < ScaleMax)
        {
            size *= 10;
            scale++;
        }

        return Compose((long)Math.Round(size), scale, digits, double.IsNegative(value));
    }

    private static decimal Compose(long whole, int scale, int digits, bool isNegative)
    {
        for (var dropped = 0; scale > 0 && dropped < digits - 1 && whole % 10 == 0; dropped++)
        {
            whole /= 10;
            scale--;
        }

        var number = whole == 0 ? 0 : new decimal((int)whole, (int)(whole >> 32), 0, isNegative, (byte)Math.Max(scale, 0));
        for (; scale < 0; scale++)
        {
            number *= 10;
        }

        return number;
    }
}
