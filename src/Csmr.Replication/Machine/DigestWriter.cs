using System.Buffers;

namespace Csmr.Replication.Machine;

/// <summary>Passes the written bytes to a hash function without storing them.</summary>
internal sealed class DigestWriter(Action<ReadOnlySpan<byte>> append) : IBufferWriter<byte>
{
    private const int BufferBytes = 16 << 10;

    private byte[] _buffer = new byte[BufferBytes];

    /// <summary>The number of bytes so far.</summary>
    public long Bytes { get; private set; }

    /// <inheritdoc/>
    public void Advance(int count)
    {
        append(_buffer.AsSpan(0, count));
        Bytes += count;
    }

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (sizeHint > _buffer.Length)
        {
            _buffer = new byte[sizeHint];
        }

        return _buffer;
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
}
