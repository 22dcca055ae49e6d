namespace Csmr.Machines.RowMachines;

/// <summary>Lets arrays of bytes be the keys of a dictionary.</summary>
internal static class SameBytes
{
    public static EqualityComparer<byte[]> Comparer { get; } = EqualityComparer<byte[]>.Create(
        static (one, other) => one.AsSpan().SequenceEqual(other),
        static key =>
        {
            var hash = default(HashCode);
            hash.AddBytes(key);
            return hash.ToHashCode();
        });
}
