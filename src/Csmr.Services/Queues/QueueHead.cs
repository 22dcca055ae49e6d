namespace Csmr.Services.Queues;

/// <summary>What a queue has beside its jobs. Most queues have <see cref="None"/>, and no row for it.</summary>
/// <param name="Limits">Null if the queue has no limits and no settings of its own.</param>
/// <param name="Dropped">The number of dead jobs that were deleted below <see cref="Levels.KeepsFailedWork"/>.</param>
/// <param name="LastDeath">At least the <see cref="Job.Death"/> of each job.</param>
/// <param name="ResultEndMs">When the first result expires; <see cref="long.MaxValue"/> if none will.</param>
internal sealed record QueueHead(QueueLimits? Limits, long Dropped, long LastDeath, long ResultEndMs)
{
    /// <summary>The <see cref="FirstEndMs"/> of a queue with purged rows.</summary>
    public const long SweepAtMs = 0;

    public static QueueHead None { get; } = new(null, 0, 0, long.MaxValue);

    /// <summary>The time of the last call, if that has left ended leases or delays; else 0.</summary>
    public long BehindAtMs { get; init; }

    /// <summary>The parts that are on their second side (<see cref="QueueKeys"/>).</summary>
    public QueueParts Flipped { get; init; }

    /// <summary>The parts whose other side still has rows.</summary>
    public QueueParts Purged { get; init; }

    /// <summary>The first of the purged parts has no rows up to this number.</summary>
    public long SweptUpTo { get; init; }

    /// <summary>From when the leader has work for the queue; <see cref="long.MaxValue"/> if it has none.</summary>
    public long FirstEndMs => Purged != QueueParts.None ? SweepAtMs
        : BehindAtMs > 0 ? BehindAtMs + 1
        : Math.Min(ResultEndMs, Limits?.FreeAtMs ?? long.MaxValue);

    public static QueueHead Read(ref WireReader reader) =>
        new(reader.Bool() ? QueueLimits.Read(ref reader, Levels.Newest) : null, reader.Number(), reader.Number(), reader.Number())
        {
            BehindAtMs = reader.Number(),
            Flipped = (QueueParts)reader.Byte() & QueueParts.All,
            Purged = (QueueParts)reader.Byte() & QueueParts.All,
            SweptUpTo = reader.Number(),
        };

    public byte[] Pack()
    {
        var writer = WireWriter.Begin();
        writer.Bool(Limits is not null);
        Limits?.Write(writer);
        writer.VarUInt((ulong)Dropped);
        writer.VarUInt((ulong)LastDeath);
        writer.VarUInt((ulong)ResultEndMs);
        writer.VarUInt((ulong)BehindAtMs);
        writer.Byte((byte)Flipped);
        writer.Byte((byte)Purged);
        writer.VarUInt((ulong)SweptUpTo);
        return writer.Finish();
    }
}

/// <summary>Q1: of the living jobs with one order key, only the oldest is offered, and none while one of them is taken.</summary>
/// <param name="Oldest">The number of the oldest job.</param>
/// <param name="IsTaken">Whether a worker has one of the jobs. That may be a later one, if a dead job was made ready again.</param>
/// <param name="IsReady">Whether the oldest job is neither taken nor delayed.</param>
/// <param name="Priority">That of the oldest job.</param>
internal sealed record OrderTurn(long Oldest, bool IsTaken, bool IsReady, long Priority)
{
    public bool IsOffered => IsReady && !IsTaken;

    public static OrderTurn Read(ref WireReader reader) => new(reader.Number(), reader.Bool(), reader.Bool(), reader.VarInt());

    public byte[] Pack()
    {
        var writer = WireWriter.Begin();
        writer.VarUInt((ulong)Oldest);
        writer.Bool(IsTaken);
        writer.Bool(IsReady);
        writer.VarInt(Priority);
        return writer.Finish();
    }
}
