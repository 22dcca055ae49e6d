using System.Buffers.Binary;
using Csmr.Machines.Maps;

namespace Csmr.Machines.RowMachines;

/// <summary>
/// Joins texts and numbers to a key of a <see cref="StoredMap"/>. Keys sort as their parts do, one part after the other, so all keys with
/// the same first parts are neighbours. Tables store these bytes.
/// </summary>
/// <remarks>
/// A number is eight bytes, the highest first, with its sign inverted. A text is its <see cref="TextKeys"/>, and ends with 00 00. A byte 00
/// within it becomes 00 01. So "a" comes before "a\0", whatever follows each of them.
/// </remarks>
public readonly struct SortKey
{
    private readonly WireWriter _writer;

    private SortKey(WireWriter writer) => _writer = writer;

    /// <summary>Begins a key with the parts of another one. It must end with <see cref="Finish"/>.</summary>
    public static SortKey Begin(ReadOnlySpan<byte> parts = default) => new SortKey(WireWriter.Begin()).Parts(parts);

    /// <summary>Returns the first key after all that begin with some parts; null if there is none.</summary>
    public static byte[]? EndOf(ReadOnlySpan<byte> parts)
    {
        var end = parts.TrimEnd(byte.MaxValue).ToArray();
        if (end.Length == 0)
        {
            return null;
        }

        end[^1]++;
        return end;
    }

    public SortKey Byte(byte value)
    {
        _writer.Byte(value);
        return this;
    }

    public SortKey Number(long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(_writer.GetSpan(sizeof(long)), value ^ long.MinValue);
        _writer.Advance(sizeof(long));
        return this;
    }

    public SortKey Text(string value)
    {
        ReadOnlySpan<byte> rest = TextKeys.Encode(value);
        for (var zero = rest.IndexOf((byte)0); zero >= 0; zero = rest.IndexOf((byte)0))
        {
            Parts(rest[..zero]).Parts([0, 1]);
            rest = rest[(zero + 1)..];
        }

        return Parts(rest).Parts([0, 0]);
    }

    /// <summary>Adds all parts of another key.</summary>
    public SortKey Parts(ReadOnlySpan<byte> key)
    {
        _writer.Raw(key);
        return this;
    }

    public byte[] Finish() => _writer.Finish();
}

/// <summary>Reads the parts of a <see cref="SortKey"/>, in their order.</summary>
public struct SortKeyReader(ReadOnlyMemory<byte> key)
{
    private ReadOnlyMemory<byte> _rest = key;

    /// <summary>The parts that are not read yet.</summary>
    public readonly ReadOnlyMemory<byte> Rest => _rest;

    public byte Byte() => Take(1).Span[0];

    public long Number() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)).Span) ^ long.MinValue;

    /// <summary>Takes a text as it is in the key, for <see cref="SortKey.Parts"/>.</summary>
    public ReadOnlyMemory<byte> PackedText() => Take(_rest.Span.IndexOf([(byte)0, (byte)0]) + 2);

    public string Text()
    {
        var text = "";
        while (true)
        {
            text += TextKeys.Decode(Take(_rest.Span.IndexOf((byte)0)));
            if (Take(2).Span[1] == 0)
            {
                return text;
            }

            text += '\0';
        }
    }

    private ReadOnlyMemory<byte> Take(int count)
    {
        var part = _rest[..count];
        _rest = _rest[count..];
        return part;
    }
}
