using System.Buffers.Binary;
using System.Text;

namespace Csmr;

/// <summary>
/// Reads the encoding of <see cref="WireWriter"/>. Every length is checked against the remaining bytes before memory is
/// allocated, so damaged or hostile bytes cannot cause large allocations.
/// </summary>
/// <param name="bytes">The bytes.</param>
public struct WireReader(ReadOnlyMemory<byte> bytes)
{
    private readonly WireSource? _source;
    private ReadOnlyMemory<byte> _bytes = bytes;
    private int _position;

    /// <summary>
    /// Reads bytes that need not fit into memory. <see cref="Remaining"/> and <see cref="Position"/> then tell only of the piece at hand,
    /// and only one copy of the reader may go on.
    /// </summary>
    internal WireReader(WireSource source)
        : this(ReadOnlyMemory<byte>.Empty) => _source = source;

    /// <summary>The number of bytes not yet read.</summary>
    public readonly int Remaining => _bytes.Length - _position;

    /// <summary>The number of bytes read.</summary>
    public readonly int Position => _position;

    /// <summary>The most bytes that may follow.</summary>
    internal readonly long RemainingMax => Remaining + (_source?.BytesMax ?? 0);

    /// <summary>Null if it has all its bytes at once.</summary>
    internal readonly WireSource? Source => _source;

    /// <summary>Reads one byte.</summary>
    /// <returns>The byte.</returns>
    /// <exception cref="WireFormatException">The bytes end too early.</exception>
    public byte Byte()
    {
        Need(1);
        return _bytes.Span[_position++];
    }

    /// <summary>Reads a truth value.</summary>
    /// <returns>The value.</returns>
    /// <exception cref="WireFormatException">The byte is neither 0 nor 1.</exception>
    public bool Bool() => Byte() switch
    {
        0 => false,
        1 => true,
        var other => throw new WireFormatException($"{other} is no truth value"),
    };

    /// <summary>Reads an unsigned integer.</summary>
    /// <returns>The integer.</returns>
    /// <exception cref="WireFormatException">The bytes end too early, or they are not the shortest encoding of an integer of 64 bits.</exception>
    public ulong VarUInt()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var part = Byte();
            if (shift == 63 && part > 1)
            {
                break;
            }

            value |= (ulong)(part & 0x7f) << shift;
            if (part == 0 && shift > 0)
            {
                // A value has exactly one encoding, so that equal contents have equal bytes.
                throw new WireFormatException("an integer is longer than it must be");
            }

            if (part < 0x80)
            {
                return value;
            }
        }

        throw new WireFormatException("an integer has more than 64 bits");
    }

    /// <summary>Reads an unsigned integer of at most 63 bits.</summary>
    /// <returns>The integer.</returns>
    /// <exception cref="WireFormatException">As <see cref="VarUInt"/>, or it is larger.</exception>
    public long Number()
    {
        var number = VarUInt();
        return number <= long.MaxValue ? (long)number : throw new WireFormatException($"{number} is out of range");
    }

    /// <summary>Reads a signed integer.</summary>
    /// <returns>The integer.</returns>
    /// <exception cref="WireFormatException">As <see cref="VarUInt"/>.</exception>
    public long VarInt()
    {
        var value = VarUInt();
        return (long)(value >> 1) ^ -(long)(value & 1);
    }

    /// <summary>Reads 8 bytes.</summary>
    /// <returns>The integer.</returns>
    /// <exception cref="WireFormatException">The bytes end too early.</exception>
    public ulong UInt64()
    {
        Need(8);
        var value = BinaryPrimitives.ReadUInt64LittleEndian(_bytes.Span[_position..]);
        _position += 8;
        return value;
    }

    /// <summary>Reads the number of items that follow.</summary>
    /// <param name="itemBytesMin">The size of the smallest item.</param>
    /// <returns>The number. The remaining bytes can hold that many items.</returns>
    /// <exception cref="WireFormatException">There are too few bytes for that many items.</exception>
    public int Count(int itemBytesMin)
    {
        var count = VarUInt();
        return count <= (ulong)Math.Min(RemainingMax / Math.Max(itemBytesMin, 1), int.MaxValue)
            ? (int)count
            : throw new WireFormatException($"{count} items cannot be in {RemainingMax} bytes");
    }

    /// <summary>Reads bytes with their length before them, without copying them.</summary>
    /// <returns>A slice of the bytes being read.</returns>
    /// <exception cref="WireFormatException">The bytes end too early.</exception>
    public ReadOnlyMemory<byte> Bytes() => Raw(Count(1));

    /// <summary>Reads a text.</summary>
    /// <returns>The text.</returns>
    /// <exception cref="WireFormatException">The bytes end too early or are not UTF-8.</exception>
    public string String()
    {
        var text = Bytes().Span;
        try
        {
            return StrictUtf8.GetString(text);
        }
        catch (DecoderFallbackException)
        {
            throw new WireFormatException("a text is not UTF-8");
        }
    }

    /// <summary>Reads a value.</summary>
    /// <returns>The value. It does not share the bytes being read.</returns>
    /// <exception cref="WireFormatException">The bytes are no value.</exception>
    public Value Value() => (ValueKind)Byte() switch
    {
        ValueKind.Null => Csmr.Value.Null,
        ValueKind.Bool => Csmr.Value.Of(Bool()),
        ValueKind.Long => Csmr.Value.Of(VarInt()),
        ValueKind.String => Csmr.Value.Of(String()),
        ValueKind.Json => Csmr.Value.OfJson(Bytes().ToArray()),
        var kind => throw new WireFormatException($"unknown kind of value {(byte)kind}"),
    };

    /// <summary>Checks that all bytes were read.</summary>
    /// <exception cref="WireFormatException">Bytes are left.</exception>
    public readonly void End()
    {
        if (Remaining > 0)
        {
            throw new WireFormatException($"{Remaining} bytes too many");
        }

        if (_source is not null && !_source.Extend(default, 1).IsEmpty)
        {
            throw new WireFormatException("there are too many bytes");
        }
    }

    /// <summary>Returns the next byte without reading it; null at the end.</summary>
    internal byte? Peek() => Peek(offset: 0);

    /// <summary>The same for a later byte.</summary>
    internal byte? Peek(int offset) => Has(offset + 1) ? _bytes.Span[_position + offset] : null;

    /// <summary>Reads all that is left, as one piece.</summary>
    internal ReadOnlyMemory<byte> Rest()
    {
        TryExtend(Array.MaxLength);
        return Raw(Remaining);
    }

    private ReadOnlyMemory<byte> Raw(int length)
    {
        Need(length);
        var slice = _bytes.Slice(_position, length);
        _position += length;
        return slice;
    }

    private void Need(int count)
    {
        if (!Has(count))
        {
            throw new WireFormatException("the bytes end too early");
        }
    }

    private bool Has(int count) => Remaining >= count || TryExtend(count);

    private bool TryExtend(int count)
    {
        if (_source is not null)
        {
            _bytes = _source.Extend(_bytes[_position..], count);
            _position = 0;
        }

        return Remaining >= count;
    }

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
}
