using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Csmr;

/// <summary>The bytes are damaged, truncated or of a newer format.</summary>
/// <param name="message">The problem.</param>
public sealed class WireFormatException(string message) : Exception(message);

/// <summary>
/// Writes the binary encoding that the network messages, the files and the snapshots use: little-endian fixed integers, LEB128
/// variable integers, length-prefixed bytes. Not thread-safe.
/// </summary>
public sealed class WireWriter : IBufferWriter<byte>
{
    // Arrays of 85,000 bytes and more are allocated on the large object heap.
    private const int SpareBytesMax = 80_000;

    [ThreadStatic]
    private static WireWriter? _spare;

    private byte[] _buffer;

    /// <summary>Creates an empty writer.</summary>
    /// <param name="capacityBytes">The expected size.</param>
    public WireWriter(int capacityBytes = 256) => _buffer = new byte[Math.Max(capacityBytes, 16)];

    /// <summary>Returns an empty writer for a short content. After <see cref="Finish"/>, the next call on the same thread reuses its buffer.</summary>
    /// <param name="capacityBytes">The expected size, if it may be large.</param>
    /// <returns>The writer. Do not use it after <see cref="Finish"/> or <see cref="Drop"/>.</returns>
    public static WireWriter Begin(int capacityBytes = 0)
    {
        var writer = _spare ?? new WireWriter(4096);
        _spare = null;
        writer.Reserve(capacityBytes);
        return writer;
    }

    /// <summary>The number of bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>The bytes written so far. Valid until the next write.</summary>
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    /// <summary>Returns written bytes, to fill in a value that was not known earlier (a length, a checksum). Valid until the next write.</summary>
    /// <param name="start">The position of the first byte.</param>
    /// <param name="count">The number of bytes.</param>
    /// <returns>The bytes.</returns>
    public Span<byte> Patch(int start, int count) => _buffer.AsSpan(0, Length).Slice(start, count);

    /// <summary>Removes the written bytes and keeps the buffer.</summary>
    public void Clear() => Length = 0;

    /// <summary>Moves the written bytes to another writer, so that a large content is written in pieces.</summary>
    /// <param name="output">The destination.</param>
    /// <param name="pieceBytes">The smallest piece: with fewer bytes, nothing happens.</param>
    public void MoveTo(IBufferWriter<byte> output, int pieceBytes = 0)
    {
        if (Length >= pieceBytes)
        {
            output.Write(Written);
            Clear();
        }
    }

    /// <summary>Copies the written bytes.</summary>
    /// <returns>The bytes.</returns>
    public byte[] ToArray() => Written.ToArray();

    /// <summary>Returns the bytes, and does what <see cref="Release"/> does.</summary>
    internal byte[] Take()
    {
        var bytes = ToArray();
        Release();
        return bytes;
    }

    /// <summary>Clears it, and gives up a large buffer. Each group has its own writers, and no budget counts them.</summary>
    internal void Release()
    {
        _buffer = _buffer.Length > SpareBytesMax ? new byte[4096] : _buffer;
        Clear();
    }

    /// <summary>Copies the written bytes and ends the use of a writer that <see cref="Begin"/> returned.</summary>
    /// <returns>The bytes.</returns>
    public byte[] Finish()
    {
        var bytes = ToArray();
        Drop();
        return bytes;
    }

    /// <summary>Ends the use of a writer that <see cref="Begin"/> returned.</summary>
    public void Drop()
    {
        if (_buffer.Length <= SpareBytesMax)
        {
            Clear();
            _spare = this;
        }
    }

    /// <inheritdoc/>
    public void Advance(int count) => Length += count;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _buffer.AsMemory(Length);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _buffer.AsSpan(Length);
    }

    /// <summary>Writes one byte.</summary>
    /// <param name="value">The byte.</param>
    public void Byte(byte value)
    {
        Reserve(1);
        _buffer[Length++] = value;
    }

    /// <summary>Writes a truth value as one byte.</summary>
    /// <param name="value">The value.</param>
    public void Bool(bool value) => Byte(value ? (byte)1 : (byte)0);

    /// <summary>Writes an unsigned integer in 1 to 10 bytes.</summary>
    /// <param name="value">The integer.</param>
    public void VarUInt(ulong value)
    {
        Reserve(10);
        while (value >= 0x80)
        {
            _buffer[Length++] = (byte)(value | 0x80);
            value >>= 7;
        }

        _buffer[Length++] = (byte)value;
    }

    /// <summary>Writes a signed integer in 1 to 10 bytes; small numbers need few (zigzag).</summary>
    /// <param name="value">The integer.</param>
    public void VarInt(long value) => VarUInt((ulong)((value << 1) ^ (value >> 63)));

    /// <summary>Writes 8 bytes.</summary>
    /// <param name="value">The integer.</param>
    public void UInt64(ulong value)
    {
        Reserve(8);
        BinaryPrimitives.WriteUInt64LittleEndian(_buffer.AsSpan(Length), value);
        Length += 8;
    }

    /// <summary>Writes bytes without their length.</summary>
    /// <param name="value">The bytes.</param>
    public void Raw(ReadOnlySpan<byte> value)
    {
        Reserve(value.Length);
        value.CopyTo(_buffer.AsSpan(Length));
        Length += value.Length;
    }

    /// <summary>Writes bytes with their length before them.</summary>
    /// <param name="value">The bytes.</param>
    public void Bytes(ReadOnlySpan<byte> value)
    {
        VarUInt((uint)value.Length);
        Raw(value);
    }

    /// <summary>Writes a text as UTF-8 with its length in bytes before it.</summary>
    /// <param name="value">The text.</param>
    public void String(string value)
    {
        var count = Encoding.UTF8.GetByteCount(value);
        VarUInt((uint)count);
        Reserve(count);
        Length += Encoding.UTF8.GetBytes(value, _buffer.AsSpan(Length));
    }

    /// <summary>Writes a value with its kind before it.</summary>
    /// <param name="value">The value.</param>
    public void Value(Value value)
    {
        Byte((byte)value.Kind);
        switch (value.Kind)
        {
            case ValueKind.Bool:
                Bool(value.AsBool());
                break;
            case ValueKind.Long:
                VarInt(value.AsLong());
                break;
            case ValueKind.String:
                String(value.AsString());
                break;
            case ValueKind.Json:
                Bytes(value.AsJson());
                break;
            default:
                break;
        }
    }

    private void Reserve(int count)
    {
        if (_buffer.Length - Length < count)
        {
            Array.Resize(ref _buffer, Math.Max(checked(Length + count), (int)Math.Min(_buffer.Length * 2L, Array.MaxLength)));
        }
    }
}
