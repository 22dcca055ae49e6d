using Csmr.Replication.Machine;

namespace Csmr.Replication.Changes;

/// <summary>Asks a group for its next changes, and then for its next keys. It is sent as a linearizable read.</summary>
/// <param name="After">The position of the follower; null for the present one.</param>
/// <param name="MissingFrom">The follower has only the keys before this one; null if it has all.</param>
/// <param name="Limit">The most changes and keys in the answer. The answer ends earlier if it has as many KiB.</param>
public readonly record struct ChangeQuery(ChangePosition? After, string Prefix, string? MissingFrom, int Limit)
{
    public const int LimitMax = 1000;

    /// <summary>A watch names its keys by an invocation. Every group knows this one, and its footprint is the whole state.</summary>
    public static byte[] AllKeys { get; } = TransferOperations.Pack(TransferOperations.Cut, Value.Of(""));

    // No operation has this name, so no invocation starts with it.
    private static ReadOnlySpan<byte> Name => "\b$changes"u8;

    /// <summary>Reads the bytes from <see cref="Pack"/>; null if they are something else.</summary>
    public static ChangeQuery? Read(ReadOnlyMemory<byte> packed)
    {
        if (!packed.Span.StartsWith(Name))
        {
            return null;
        }

        try
        {
            var reader = new WireReader(packed[Name.Length..]);
            return new ChangeQuery(reader.Bool() ? ChangePosition.Read(ref reader) : null, reader.String(), reader.Bool() ? reader.String() : null, (int)Math.Clamp(reader.Number(), 1, LimitMax));
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Whether the follower needs the changes of a key. It gets a missing key later, with the value of that time (W2).</summary>
    public bool Needs(string key) => key.StartsWith(Prefix, StringComparison.Ordinal) && (MissingFrom is null || string.CompareOrdinal(key, MissingFrom) < 0);

    public byte[] Pack()
    {
        var writer = new WireWriter(64);
        writer.Raw(Name);
        writer.Bool(After is not null);
        After?.Write(writer);
        writer.String(Prefix);
        writer.Bool(MissingFrom is not null);
        if (MissingFrom is not null)
        {
            writer.String(MissingFrom);
        }

        writer.VarUInt((uint)Limit);
        return writer.ToArray();
    }
}
