using System.Buffers;

namespace Csmr.Services;

/// <summary>Common functions for the snapshots of the built-in machines. Each snapshot starts with a format number and is written in pieces.</summary>
internal static class SnapshotFormat
{
    private const int PieceBytes = 32 * 1024;

    /// <summary>Writes the buffered bytes to the output if they fill a piece, so that a large state needs no buffer of its size.</summary>
    public static void FlushPiece(WireWriter writer, IBufferWriter<byte> output) => writer.MoveTo(output, PieceBytes);

    /// <summary>Reads and checks the format number.</summary>
    public static void Require(ref WireReader reader, byte format)
    {
        var found = reader.Byte();
        Require(found == format, $"format {found} of a snapshot is unknown; this program reads format {format}");
    }

    /// <summary>Checks a condition of valid snapshots.</summary>
    public static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new WireFormatException(otherwise);
        }
    }

    /// <summary>Reads a value that is a text or null.</summary>
    public static string? TextOrNull(ref WireReader reader) => ToText(reader.Value());

    public static string? ToText(Value text)
    {
        Require(text.Kind is ValueKind.Null or ValueKind.String, "the id of a job is no text");
        return text.IsNull ? null : text.AsString();
    }

    /// <summary>Reads a positive number that was written as an unsigned one.</summary>
    public static long Positive(ref WireReader reader)
    {
        var number = NotNegative(ref reader);
        Require(number > 0, "a number that counts from 1 is 0");
        return number;
    }

    /// <summary>Reads a number that was written as an unsigned one.</summary>
    public static long NotNegative(ref WireReader reader)
    {
        var number = reader.VarUInt();
        Require(number <= long.MaxValue, "a number is too large");
        return (long)number;
    }
}
