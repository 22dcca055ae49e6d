using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Builds;

/// <summary>Knows which types of .NET read each stored value of another one, with the same meaning.</summary>
internal static class WiderTypes
{
    // Each type holds those that stand with it, and all that these hold.
    private static readonly Dictionary<Type, Type[]> Narrower = new()
    {
        [typeof(short)] = [typeof(sbyte), typeof(byte)],
        [typeof(ushort)] = [typeof(byte)],
        [typeof(int)] = [typeof(short), typeof(ushort)],
        [typeof(uint)] = [typeof(ushort)],
        [typeof(long)] = [typeof(int), typeof(uint)],
        [typeof(ulong)] = [typeof(uint)],
        [typeof(Int128)] = [typeof(long), typeof(ulong)],
        [typeof(UInt128)] = [typeof(ulong)],
        [typeof(decimal)] = [typeof(long), typeof(ulong)],
        [typeof(double)] = [typeof(float), typeof(int), typeof(uint)],
        [typeof(string)] = [typeof(char), typeof(Guid)],
        [typeof(DateTimeOffset)] = [typeof(DateTime)],
    };

    public static bool Holds(TypeShape wide, TypeShape narrow) =>
        wide.Is(TypeTraits.OfDotNet) && narrow.Is(TypeTraits.OfDotNet) && Holds(wide.Name, narrow.Name);

    private static bool Holds(string wide, string narrow) =>
        wide == narrow
        || Narrower.Where(one => one.Key.Name == wide).SelectMany(static one => one.Value).Any(one => Holds(one.Name, narrow));
}
