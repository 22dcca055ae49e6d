using System.Diagnostics;
using System.Numerics;

namespace Csmr.UserCode.Net10;

/// <summary>
/// Stands for the members of .NET's generic types whose results differ from those of .NET 10. For a number, the first type argument is the
/// type whose member was called.
/// </summary>
[DebuggerNonUserCode]
public static class Net10Generics
{
    private const double DecimalEnd = 7.9228162514264338E+28;

    public static T CreateChecked<T, TOther>(TOther value)
        where T : INumberBase<T>
        where TOther : INumberBase<TOther> => Convert<T, TOther>(value) is T old ? old : T.CreateChecked(value);

    public static T CreateSaturating<T, TOther>(TOther value)
        where T : INumberBase<T>
        where TOther : INumberBase<TOther> => Convert<T, TOther>(value) is T old ? old : T.CreateSaturating(value);

    public static T CreateTruncating<T, TOther>(TOther value)
        where T : INumberBase<T>
        where TOther : INumberBase<TOther> => Convert<T, TOther>(value) is T old ? old : T.CreateTruncating(value);

    public static TInteger ConvertToInteger<T, TInteger>(T value)
        where T : IFloatingPoint<T>
        where TInteger : IBinaryInteger<TInteger> => value is double or float && TInteger.Zero is byte or sbyte or short or ushort or char
        ? TInteger.CreateTruncating(int.CreateSaturating(value))
        : T.ConvertToInteger<TInteger>(value);

    public static T Round<T>(T value, int digits)
        where T : IFloatingPoint<T> =>
        value is double or float or Half ? Round(value, digits, MidpointRounding.ToEven) : T.Round(value, digits);

    public static T Round<T>(T value, int digits, MidpointRounding mode)
        where T : IFloatingPoint<T> => value switch
        {
            double number => (T)(object)Net10Numbers.Round(number, digits, mode),
            float number => (T)(object)Net10Numbers.Round(number, digits, mode),
            Half number => (T)(object)Net10Numbers.Round(number, digits, mode),
            _ => T.Round(value, digits, mode),
        };

    public static T DegreesToRadians<T>(T degrees)
        where T : ITrigonometricFunctions<T> => degrees switch
        {
            double number => (T)(object)Net10Numbers.DegreesToRadians(number),
            float number => (T)(object)Net10Numbers.DegreesToRadians(number),
            Half number => (T)(object)Net10Numbers.DegreesToRadians(number),
            _ => T.DegreesToRadians(degrees),
        };

    public static T RadiansToDegrees<T>(T radians)
        where T : ITrigonometricFunctions<T> => radians switch
        {
            double number => (T)(object)Net10Numbers.RadiansToDegrees(number),
            float number => (T)(object)Net10Numbers.RadiansToDegrees(number),
            Half number => (T)(object)Net10Numbers.RadiansToDegrees(number),
            _ => T.RadiansToDegrees(radians),
        };

    public static decimal ToDecimal<T>(ref T value, IFormatProvider? provider)
        where T : IConvertible => Net10Numbers.ToDecimal(value, provider);

    public static double ToDouble<T>(ref T value, IFormatProvider? provider)
        where T : IConvertible => Net10Numbers.ToDouble(value, provider);

    public static float ToSingle<T>(ref T value, IFormatProvider? provider)
        where T : IConvertible => Net10Numbers.ToSingle(value, provider);

    public static DateTime ToDateTime<T>(ref T value, IFormatProvider? provider)
        where T : IConvertible => Net10Numbers.ToDateTime(value, provider);

    public static object ToType<T>(ref T value, Type type, IFormatProvider? provider)
        where T : IConvertible => Net10Numbers.ToType(value, type, provider);

    /// <summary>An empty set of .NET 11 copies the gaps of the other set too, and later items go there instead of to the end.</summary>
    public static void UnionWith<T>(ISet<T> set, IEnumerable<T> other) =>
        set.UnionWith(set is HashSet<T> && other is HashSet<T> items ? items.ToArray() : other);

    /// <summary>Returns null if .NET 11 converts the value as .NET 10 did. It does so for each value beyond the range of a type.</summary>
    private static object? Convert<T, TOther>(TOther value)
        where T : INumberBase<T> => (value, T.Zero) switch
        {
            (double number, decimal) when Math.Abs(number) < DecimalEnd => Net10Numbers.ToDecimal(number),
            (float number, decimal) when Math.Abs(number) < DecimalEnd => Net10Numbers.ToDecimal(number),
            (Half number, decimal) when Half.IsFinite(number) => Net10Numbers.ToDecimal(number),
            (decimal number, double) => Net10Numbers.ToDouble(number),
            (decimal number, float) => Net10Numbers.ToSingle(number),
            (decimal number, Half) => Net10Numbers.ToHalf(number),
            (decimal number, Complex) => Net10Complex.ToComplex(number),
            (BigInteger number, double) => Net10Numbers.ToDouble(number),
            (BigInteger number, float) => Net10Numbers.ToSingle(number),
            (BigInteger number, Half) => Net10Numbers.ToHalf(number),
            (BigInteger number, Complex) => Net10Complex.ToComplex(number),
            _ => null,
        };
}
