namespace Csmr.Replication.Machine;

/// <summary>
/// R11: the requests of one idempotency key or client session that a group has ended. A checkpoint keeps them without their answers. The
/// groups that get its data then refuse these requests, because the data may have their effects.
/// </summary>
/// <param name="Session">The session.</param>
/// <param name="LastSequence">The sequence of its last request. It stands for all earlier ones too.</param>
/// <param name="ExpiresAtMs">The time until which its requests must stay known.</param>
public readonly record struct KnownRequests(SessionId Session, long LastSequence, long ExpiresAtMs)
{
    /// <summary>Packs a list into parts of about <see cref="StateCut.PartBytes"/>. None of them is empty.</summary>
    public static IEnumerable<byte[]> Pack(IEnumerable<KnownRequests> all)
    {
        var writer = new WireWriter();
        foreach (var known in all)
        {
            known.Write(writer);
            if (writer.Length >= StateCut.PartBytes)
            {
                yield return writer.ToArray();
                writer.Clear();
            }
        }

        if (writer.Length > 0)
        {
            yield return writer.ToArray();
        }
    }

    /// <summary>Reads a part of <see cref="Pack"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no such part.</exception>
    public static IReadOnlyList<KnownRequests> Read(ReadOnlyMemory<byte> part)
    {
        var all = new List<KnownRequests>();
        for (var reader = new WireReader(part); reader.Remaining > 0;)
        {
            all.Add(Read(ref reader));
        }

        return all;
    }

    internal static KnownRequests Read(ref WireReader reader) =>
        new(new SessionId(reader.UInt64(), reader.UInt64()), reader.Number(), reader.Number());

    internal void Write(WireWriter writer)
    {
        writer.UInt64(Session.High);
        writer.UInt64(Session.Low);
        writer.VarUInt((ulong)LastSequence);
        writer.VarUInt((ulong)ExpiresAtMs);
    }
}
