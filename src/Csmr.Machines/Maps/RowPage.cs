using System.Numerics;
using System.Runtime.CompilerServices;

namespace Csmr.Machines.Maps;

/// <summary>A page of adjacent rows in one array, sorted by key.</summary>
/// <remarks>
/// A row consists of its length (without this number), the length of the key, the key, the version and the value.
/// The lengths and the version are variable-length integers. A position is the index of a row's first byte.
/// </remarks>
/// <param name="owner">Identifies the map that may change the page.</param>
public sealed class RowPage(object owner)
{
    private const int StepBytes = 256;
    private const int MarkCount = 8;

    private byte[] _bytes = [];

    // Ascending positions at which a search may begin. Each is that of a row, or the end. They only need to be spread evenly for speed.
    private Marks _marks;

    /// <summary>Identifies the map that may change the page. Other maps must copy it first.</summary>
    public object Owner { get; } = owner;

    /// <summary>The number of bytes of all rows.</summary>
    public int Length { get; private set; }

    /// <summary>Copies the rows from a position on, for another owner.</summary>
    public RowPage CopyFor(object owner, int from = 0)
    {
        var copy = new RowPage(owner) { _bytes = _bytes.AsSpan(from, Length - from).ToArray(), Length = Length - from };
        copy.SpreadMarks();
        return copy;
    }

    /// <summary>Finds a row.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="position">The row's position, or the position for inserting it.</param>
    /// <returns>Whether the row exists.</returns>
    public bool Find(ReadOnlySpan<byte> key, out int position)
    {
        position = FindMark(key);
        while (position < Length)
        {
            var order = Compare(position, key, out var next);
            if (order >= 0)
            {
                return order == 0;
            }

            position = next;
        }

        return false;
    }

    /// <summary>Returns the position of the next row; <see cref="Length"/> if there is none.</summary>
    /// <param name="position">The position of a row.</param>
    /// <returns>The next position.</returns>
    public int Next(int position)
    {
        var contentBytes = (int)ReadNumber(ref position);
        return position + contentBytes;
    }

    /// <summary>Reads a row.</summary>
    /// <param name="position">The row's position.</param>
    /// <param name="next">The position of the next row.</param>
    /// <returns>The row.</returns>
    public MapRow Read(int position, out int next)
    {
        var contentBytes = (int)ReadNumber(ref position);
        next = position + contentBytes;
        var keyBytes = (int)ReadNumber(ref position);
        var key = _bytes.AsMemory(position, keyBytes);
        position += keyBytes;
        var version = (long)ReadNumber(ref position);
        return new MapRow(key, version, _bytes.AsMemory(position, next - position));
    }

    /// <summary>Writes a row.</summary>
    /// <param name="position">The position for the row.</param>
    /// <param name="end">The end of the replaced row; equal to the position if the key is new.</param>
    /// <param name="key">The key.</param>
    /// <param name="version">The version.</param>
    /// <param name="value">The value.</param>
    public void Write(int position, int end, ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        var before = _bytes;
        Resize(position, end, MeasureRow(key, version, value));
        Fill(position, key, version, value);
        if (_bytes != before)
        {
            SpreadMarks();
        }
    }

    /// <summary>Writes a row behind the others. The array never shrinks, so this suits a page that is filled again and again.</summary>
    public void Append(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        var position = Length;
        var length = Length + MeasureRow(key, version, value);
        if (length > _bytes.Length)
        {
            Array.Resize(ref _bytes, 2 * length);
        }

        Length = length;
        Fill(position, key, version, value);
    }

    /// <summary>Removes all rows, and keeps the array.</summary>
    public void Clear()
    {
        Length = 0;
        _marks = default;
    }

    /// <summary>Computes the bytes that a row takes.</summary>
    public static int MeasureRow(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        var contentBytes = MeasureContent(key, version, value);
        return NumberBytes((ulong)contentBytes) + contentBytes;
    }

    /// <summary>Removes rows.</summary>
    /// <param name="position">The position of the first one.</param>
    /// <param name="end">The position of the first remaining row after them.</param>
    public void Remove(int position, int end) => Resize(position, end, 0);

    /// <summary>Finds where to split: the first position after the middle, or the last row; 0 if there is only one row.</summary>
    public int Middle()
    {
        var position = 0;
        var next = Next(0);
        while (next < Length && position < Length / 2)
        {
            position = next;
            next = Next(next);
        }

        return position;
    }

    /// <summary>Moves the rows from a position on to a new page. Both get arrays of the exact size: one may never change again.</summary>
    /// <param name="position">The position of the first moved row.</param>
    /// <returns>The new page.</returns>
    public RowPage SplitAt(int position)
    {
        var right = CopyFor(Owner, position);
        _bytes = _bytes.AsSpan(0, position).ToArray();
        Length = position;
        SpreadMarks();
        return right;
    }

    private static int MeasureContent(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value) =>
        NumberBytes((ulong)key.Length) + key.Length + NumberBytes((ulong)version) + value.Length;

    private static int NumberBytes(ulong number) => (BitOperations.Log2(number | 1) / 7) + 1;

    // Returns the last mark whose row is not behind the key, or the start of the page.
    private int FindMark(ReadOnlySpan<byte> key)
    {
        var found = 0;
        for (var step = MarkCount / 2; step > 0; step /= 2)
        {
            var position = _marks[found + step];
            if (position < Length && Compare(position, key, out _) <= 0)
            {
                found += step;
            }
        }

        return _marks[found];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Compare(int position, ReadOnlySpan<byte> key, out int next)
    {
        var contentBytes = (int)ReadNumber(ref position);
        next = position + contentBytes;
        var keyBytes = (int)ReadNumber(ref position);
        return _bytes.AsSpan(position, keyBytes).SequenceCompareTo(key);
    }

    // It visits each row, so it runs only when all rows are copied anyway.
    private void SpreadMarks()
    {
        var position = 0;
        for (var mark = 1; mark < MarkCount; mark++)
        {
            while (position < Length / MarkCount * mark)
            {
                position = Next(position);
            }

            _marks[mark] = position;
        }
    }

    private void Fill(int at, ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
    {
        WriteNumber(ref at, (ulong)MeasureContent(key, version, value));
        WriteNumber(ref at, (ulong)key.Length);
        key.CopyTo(_bytes.AsSpan(at));
        at += key.Length;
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
        if (length == Length)
        {
            return;
        }

        var target = _bytes;
        var rounded = (length + StepBytes - 1) / StepBytes * StepBytes;
        if (length > _bytes.Length || rounded < _bytes.Length / 2)
        {
            target = new byte[rounded];
            _bytes.AsSpan(0, position).CopyTo(target);
        }

        _bytes.AsSpan(end, Length - end).CopyTo(target.AsSpan(position + count));
        foreach (ref var mark in _marks)
        {
            if (mark > position)
            {
                mark = mark < end ? position : mark + length - Length;
            }
        }

        _bytes = target;
        Length = length;
    }

    [InlineArray(MarkCount)]
    private struct Marks
    {
        private int _first;
    }
}
