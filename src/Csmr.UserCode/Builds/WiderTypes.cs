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

    public static bool Holds(Type wide, Type narrow) =>
        wide == narrow || Array.Exists(Narrower.GetValueOrDefault(wide) ?? [], one => Holds(one, narrow));
}
