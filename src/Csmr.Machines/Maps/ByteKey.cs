namespace Csmr.Machines.Maps;

/// <summary>Bytes as a key of an <see cref="OrderedMap{TKey, TValue}"/>.</summary>
/// <param name="Bytes">The bytes.</param>
/// <param name="IsJustBelow">Whether it stands for the place in front of these bytes.</param>
public readonly record struct ByteKey(byte[] Bytes, bool IsJustBelow = false) : IComparable<ByteKey>
{
    public static implicit operator ByteKey(byte[] bytes) => new(bytes);

    public int CompareTo(ByteKey other)
    {
        var order = Bytes.AsSpan().SequenceCompareTo(other.Bytes);
        return order != 0 ? order : other.IsJustBelow.CompareTo(IsJustBelow);
    }
}
