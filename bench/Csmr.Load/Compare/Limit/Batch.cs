using System.Buffers.Binary;
using System.Net.Sockets;

namespace Csmr.Load.Compare.Limit;

/// <summary>A message between two servers of the limit: its length, and then fields that each begin with their length.</summary>
internal sealed class Batch
{
    private const int LengthBytes = sizeof(int);

    private byte[] _bytes = new byte[64 << 10];
    private int _end = LengthBytes;
    private int _next = LengthBytes;

    public bool IsEmpty => _end == LengthBytes;

    /// <summary>Whether <see cref="Read"/> has a further field.</summary>
    public bool HasMore => _next < _end;

    /// <summary>The message, after it was sent or received.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _end);

    public void Clear()
    {
        _end = LengthBytes;
        Rewind();
    }

    public void Rewind() => _next = LengthBytes;

    public void Add(ReadOnlySpan<byte> field)
    {
        Reserve(_end + LengthBytes + field.Length);
        BinaryPrimitives.WriteInt32LittleEndian(_bytes.AsSpan(_end), field.Length);
        field.CopyTo(_bytes.AsSpan(_end + LengthBytes));
        _end += LengthBytes + field.Length;
    }

    public ReadOnlySpan<byte> Read()
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(_bytes.AsSpan(_next));
        var field = _bytes.AsSpan(_next + LengthBytes, length);
        _next += LengthBytes + length;
        return field;
    }

    public void Send(Socket socket)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_bytes, _end);
        socket.Send(Bytes);
    }

    /// <summary>Waits for a message. The sender waits for an answer before it sends the next one, so no byte of that one is read.</summary>
    public void Receive(Socket socket)
    {
        Clear();
        var received = 0;
        while (received < _end)
        {
            var count = socket.Receive(_bytes.AsSpan(received));
            if (count == 0)
            {
                throw new IOException("the other server closed the connection");
            }

            received += count;
            if (received >= LengthBytes)
            {
                _end = BinaryPrimitives.ReadInt32LittleEndian(_bytes);
                Reserve(_end);
            }
        }
    }

    private void Reserve(int length)
    {
        if (length > _bytes.Length)
        {
            Array.Resize(ref _bytes, 2 * length);
        }
    }
}
