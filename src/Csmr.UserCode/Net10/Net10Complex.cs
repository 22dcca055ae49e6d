using System.Diagnostics;
using System.Numerics;

namespace Csmr.UserCode.Net10;

/// <summary>Computes with complex numbers as .NET 10 did. .NET 11 differs in infinities, in the sign of zero, and in Log10.</summary>
[DebuggerNonUserCode]
public static class Net10Complex
{
    public static Complex ToComplex(decimal value) => Net10Numbers.ToDouble(value);

    public static Complex ToComplex(BigInteger value) => Net10Numbers.ToDouble(value);

    public static Complex Multiply(Complex left, Complex right) =>
        new((left.Real * right.Real) - (left.Imaginary * right.Imaginary), (left.Imaginary * right.Real) + (left.Real * right.Imaginary));

    public static Complex Multiply(Complex left, double right) => Spoil(left, left.Real * right, left.Imaginary * right);

    public static Complex Multiply(double left, Complex right) => Multiply(right, left);

    /// <summary>Smith's method: it divides by the larger part, so no square overflows.</summary>
    public static Complex Divide(Complex top, Complex bottom)
    {
        if (Math.Abs(bottom.Imaginary) < Math.Abs(bottom.Real))
        {
            var slope = bottom.Imaginary / bottom.Real;
            var size = bottom.Real + (bottom.Imaginary * slope);
            return new((top.Real + (top.Imaginary * slope)) / size, (top.Imaginary - (top.Real * slope)) / size);
        }

        var ratio = bottom.Real / bottom.Imaginary;
        var scale = bottom.Imaginary + (bottom.Real * ratio);
        return new((top.Imaginary + (top.Real * ratio)) / scale, (-top.Real + (top.Imaginary * ratio)) / scale);
    }

    public static Complex Divide(Complex top, double bottom) =>
        bottom == 0 ? Complex.NaN : Spoil(top, top.Real / bottom, top.Imaginary / bottom);

    public static Complex Divide(double top, Complex bottom)
    {
        if (Math.Abs(bottom.Imaginary) < Math.Abs(bottom.Real))
        {
            var slope = bottom.Imaginary / bottom.Real;
            var size = bottom.Real + (bottom.Imaginary * slope);
            return new(top / size, -top * slope / size);
        }

        var ratio = bottom.Real / bottom.Imaginary;
        var scale = bottom.Imaginary + (bottom.Real * ratio);
        return new(top * ratio / scale, -top / scale);
    }

    public static Complex Log(Complex value, double baseValue) => Divide(Complex.Log(value), Complex.Log(baseValue));

    public static Complex Log10(Complex value)
    {
        const double Factor = 0.43429448190325;
        var natural = Complex.Log(value);
        return new(Factor * natural.Real, Factor * natural.Imaginary);
    }

    public static Complex Pow(Complex value, double power) => Pow(value, new Complex(power, 0));

    public static Complex Pow(Complex value, Complex power)
    {
        if (power == Complex.Zero || value == Complex.Zero)
        {
            return power == Complex.Zero ? Complex.One : Complex.Zero;
        }

        var size = Math.Pow(value.Magnitude, power.Real) * Math.Exp(-power.Imaginary * value.Phase);
        var angle = (power.Real * value.Phase) + (power.Imaginary * Math.Log(value.Magnitude));
        return new(size * Math.Cos(angle), size * Math.Sin(angle));
    }

    public static Complex Atan(Complex value)
    {
        var turned = Multiply(Complex.ImaginaryOne, value);
        return Multiply(new Complex(0, 0.5), Complex.Log(Complex.One - turned) - Complex.Log(Complex.One + turned));
    }

    /// <summary>A part that is not finite makes the other part of the result no number.</summary>
    private static Complex Spoil(Complex source, double real, double imaginary) =>
        new(double.IsFinite(source.Imaginary) ? real : double.NaN, double.IsFinite(source.Real) ? imaginary : double.NaN);
}
