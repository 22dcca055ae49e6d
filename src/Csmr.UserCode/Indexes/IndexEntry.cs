using System.Buffers.Binary;
using System.Text;

namespace Csmr.UserCode.Indexes;

/// <summary>
/// One entity in an index: the <see cref="SortKeys"/> of its members, its key, the JSON of its members, and the position of the key. So a
/// query reads no state.
/// </summary>
internal readonly ref struct IndexEntry
{
    /// <summary>Raise it whenever a state gets other entries than before. Replicas on disk then build their indexes again.</summary>
    public const int Format = 1;

    /// <summary>Ends the key, and the JSON of each member. The bytes of the key are raised by one, and JSON never has it.</summary>
    public const byte End = 0;

    private readonly ReadOnlySpan<byte> _bytes;
    private readonly int _keyAt;
    private readonly int _valuesAt;

    public IndexEntry(ReadOnlySpan<byte> bytes)
    {
        _bytes = bytes[..^sizeof(ushort)];
        _keyAt = BinaryPrimitives.ReadUInt16LittleEndian(bytes[^sizeof(ushort)..]);
        _valuesAt = _keyAt + bytes[_keyAt..].IndexOf(End) + 1;
    }

    /// <summary>The part that decides its place.</summary>
    public ReadOnlySpan<byte> Position => _bytes[.._valuesAt];

    public ReadOnlySpan<byte> Values => _bytes[_valuesAt..];

    /// <summary>Completes an entry whose sort keys the writer has.</summary>
    public static void Finish(WireWriter entry, string key, ReadOnlySpan<byte> values)
    {
        var keyAt = entry.Length;
        var length = (int)Encoding.UTF8.GetBytes(key, entry);
        Shift(entry.Patch(keyAt, length), 1);
        entry.Byte(End);
        entry.Raw(values);
        BinaryPrimitives.WriteUInt16LittleEndian(entry.GetSpan(sizeof(ushort)), (ushort)keyAt);
        entry.Advance(sizeof(ushort));
    }

    /// <summary>Finds the shortest bytes that are larger than one entry, and not larger than the next one.</summary>
    public static ReadOnlySpan<byte> FindBound(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> next) =>
        next[..(next.CommonPrefixLength(entry) + 1)];

    public string ReadKey()
    {
        var utf8 = _bytes[_keyAt..(_valuesAt - 1)].ToArray();
        Shift(utf8, -1);
        return Encoding.UTF8.GetString(utf8);
    }

    private static void Shift(Span<byte> bytes, int step)
    {
        for (var at = 0; at < bytes.Length; at++)
        {
            bytes[at] = (byte)(bytes[at] + step);
        }
    }
}
