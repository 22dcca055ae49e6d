using System.Numerics;

namespace Csmr.Services.KeyValue;

/// <summary>A page of adjacent entries in one array, sorted by key.</summary>
/// <remarks>
/// An entry consists of its length (without this number), the length of the key, the key, the version and the value. The lengths and the version are
/// variable-length integers. A position is the index of an entry's first byte.
/// </remarks>
/// <param name="owner">Identifies the store that may change the page.</param>
internal sealed class KvPage(object owner)
{
    private const int StepBytes = 256;

    private byte[] _bytes = [];

    /// <summary>Identifies the store that may change the page. Other stores must copy it first.</summary>
    public object Owner { get; } = owner;

    /// <summary>The number of bytes of all entries.</summary>
    public int Length { get; private set; }

    /// <summary>Copies the entries from a position on, for another owner.</summary>
    public KvPage CopyFor(object owner, int from = 0) => new(owner) { _bytes = _bytes.AsSpan(from, Length - from).ToArray(), Length = Length - from };

    /// <summary>Finds an entry.</summary>
    /// <param name="utf8Key">Its key.</param>
    /// <param name="position">The entry's position, or the position for inserting it.</param>
    /// <returns>Whether the entry exists.</returns>
    public bool Find(ReadOnlySpan<byte> utf8Key, out int position)
    {
        position = 0;
        while (position < Length)
        {
            var at = position;
            var contentBytes = (int)ReadNumber(ref at);
            var next = at + contentBytes;
            var keyBytes = (int)ReadNumber(ref at);
            var order = Compare(_bytes.AsSpan(at, keyBytes), utf8Key);
            if (order >= 0)
            {
                return order == 0;
            }

            position = next;
        }

        return false;
    }

    /// <summary>Returns the position of the next entry; <see cref="Length"/> if there is none.</summary>
    /// <param name="position">The position of an entry.</param>
    /// <returns>The next position.</returns>
    public int Next(int position)
    {
        var contentBytes = (int)ReadNumber(ref position);
        return position + contentBytes;
    }

    /// <summary>Reads an entry.</summary>
    /// <param name="position">The entry's position.</param>
    /// <param name="next">The position of the next entry.</param>
    /// <returns>The entry.</returns>
    public KvEntry Read(int position, out int next)
    {
        var contentBytes = (int)ReadNumber(ref position);
        next = position + contentBytes;
        var keyBytes = (int)ReadNumber(ref position);
        var key = _bytes.AsMemory(position, keyBytes);
        position += keyBytes;
        var version = (long)ReadNumber(ref position);
        return new KvEntry(key, version, _bytes.AsMemory(position, next - position));
    }

    /// <summary>Writes an entry.</summary>
    /// <param name="position">The position for the entry.</param>
    /// <param name="end">The end of the replaced entry; equal to the position if the key is new.</param>
    /// <param name="utf8Key">The key.</param>
    /// <param name="version">The version.</param>
    /// <param name="value">The value.</param>
    public void Write(int position, int end, ReadOnlySpan<byte> utf8Key, long version, ReadOnlySpan<byte> value)
    {
        Resize(position, end, MeasureEntry(utf8Key, version, value));
        Fill(position, utf8Key, version, value);
    }

    /// <summary>Writes an entry behind the others. The array never shrinks, so this suits a page that is filled again and again.</summary>
    public void Append(ReadOnlySpan<byte> utf8Key, long version, ReadOnlySpan<byte> value)
    {
        var (position, length) = (Length, Length + MeasureEntry(utf8Key, version, value));
        if (length > _bytes.Length)
        {
            Array.Resize(ref _bytes, 2 * length);
        }

        Length = length;
        Fill(position, utf8Key, version, value);
    }

    /// <summary>Removes all entries, and keeps the array.</summary>
    public void Clear() => Length = 0;

    /// <summary>Computes the bytes that an entry takes.</summary>
    public static int MeasureEntry(ReadOnlySpan<byte> utf8Key, long version, ReadOnlySpan<byte> value)
    {
        var contentBytes = MeasureContent(utf8Key, version, value);
        return NumberBytes((ulong)contentBytes) + contentBytes;
    }

    /// <summary>Removes entries.</summary>
    /// <param name="position">The position of the first one.</param>
    /// <param name="end">The position of the first remaining entry after them.</param>
    public void Remove(int position, int end) => Resize(position, end, 0);

    /// <summary>Returns the position for splitting the page: the first one after the middle, or the last entry; 0 if there is only one entry.</summary>
    public int Middle()
    {
        var position = 0;
        var next = Next(0);
        while (next < Length && position < Length / 2)
        {
            (position, next) = (next, Next(next));
        }

        return position;
    }

    /// <summary>Moves the entries from a position on to a new page. Both pages get arrays of the exact size, because one of them may never change again.</summary>
    /// <param name="position">The position of the first moved entry.</param>
    /// <returns>The new page.</returns>
    public KvPage SplitAt(int position)
    {
        var right = CopyFor(Owner, position);
        (_bytes, Length) = (_bytes.AsSpan(0, position).ToArray(), position);
        return right;
    }

    /// <summary>
    /// Compares keys by UTF-16 code units, as texts in general. This is the order of the UTF-8 bytes, with one exception: the characters
    /// from U+E000 to U+FFFF (first byte 0xee or 0xef) come after those above U+FFFF (first byte 0xf0 to 0xf4).
    /// </summary>
    public static int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        var same = left.CommonPrefixLength(right);
        return same == left.Length || same == right.Length ? left.Length - right.Length : Rank(left[same]) - Rank(right[same]);

        static int Rank(byte first) => first is 0xee or 0xef ? first + 0x10 : first;
    }

    private static int MeasureContent(ReadOnlySpan<byte> utf8Key, long version, ReadOnlySpan<byte> value) =>
        NumberBytes((ulong)utf8Key.Length) + utf8Key.Length + NumberBytes((ulong)version) + value.Length;

    private static int NumberBytes(ulong number) => (BitOperations.Log2(number | 1) / 7) + 1;

    private void Fill(int at, ReadOnlySpan<byte> utf8Key, long version, ReadOnlySpan<byte> value)
    {
        WriteNumber(ref at, (ulong)MeasureContent(utf8Key, version, value));
        WriteNumber(ref at, (ulong)utf8Key.Length);
        utf8Key.CopyTo(_bytes.AsSpan(at));
        at += utf8Key.Length;
        WriteNumber(ref at, (ulong)version);
        value.CopyTo(_bytes.AsSpan(at));
    }

    private ulong ReadNumber(ref int at)
    {
        ulong number = _bytes[at++];
        for (var shift = 7; number >> shift > 0; shift += 7)
        {
            // Subtract the continuation bit of the previous byte.
            number += ((ulong)_bytes[at++] - 1) << shift;
        }

        return number;
    }

    private void WriteNumber(ref int at, ulong number)
    {
        for (; number >= 0x80; number >>= 7)
        {
            _bytes[at++] = (byte)(number | 0x80);
        }

        _bytes[at++] = (byte)number;
    }

    // Replaces the bytes between two positions by space for a number of new bytes.
    private void Resize(int position, int end, int count)
    {
        var length = Length - (end - position) + count;
        var target = _bytes;
        var rounded = (length + StepBytes - 1) / StepBytes * StepBytes;
        if (length > _bytes.Length || rounded < _bytes.Length / 2)
        {
            target = new byte[rounded];
            _bytes.AsSpan(0, position).CopyTo(target);
        }

        _bytes.AsSpan(end, Length - end).CopyTo(target.AsSpan(position + count));
        (_bytes, Length) = (target, length);
    }
}
