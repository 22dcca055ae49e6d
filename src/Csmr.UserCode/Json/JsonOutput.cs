using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.UserCode.Counting;

namespace Csmr.UserCode.Json;

/// <summary>Takes JSON up to the limit of a call. A result may be a sequence that never ends.</summary>
internal sealed class JsonOutput : IBufferWriter<byte>
{
    private const int FirstBytes = 4096;

    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(FirstBytes);
    private int _length;

    public static byte[] Write(object? value, JsonTypeInfo type)
    {
        var output = new JsonOutput();
        var options = new JsonWriterOptions { Encoder = type.Options.Encoder, MaxDepth = type.Options.MaxDepth, SkipValidation = true };
        using (var writer = new Utf8JsonWriter(output, options))
        {
            JsonSerializer.Serialize(writer, value, type);
        }

        var json = output._buffer[..output._length];
        ArrayPool<byte>.Shared.Return(output._buffer);
        return json;
    }

    public void Advance(int count)
    {
        Meter.Current.CheckOutput((long)_length + count);
        _length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_buffer.Length - _length <= sizeHint)
        {
            var larger = ArrayPool<byte>.Shared.Rent(checked(_length + sizeHint + 1));
            _buffer.AsSpan(0, _length).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }

        return _buffer.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
}
