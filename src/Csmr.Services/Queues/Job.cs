namespace Csmr.Services.Queues;

/// <summary>
/// A job that is alive or dead. Its <see cref="JobContent"/> is a row of its own, so that a lease does not write it again.
/// </summary>
/// <param name="Number">Its number.</param>
internal sealed record Job(long Number)
{
    /// <summary>The number of attempts so far.</summary>
    public long Attempts { get; init; }

    /// <summary>The fencing token of the holder; 0 if the job is not taken.</summary>
    public long Token { get; init; }

    /// <summary>The end of the lease if the job is taken, otherwise the end of its delay; 0 if it is ready.</summary>
    public long UntilMs { get; init; }

    /// <summary>
    /// The length of the lease in seconds; 0 if the job is not taken, or if an older machine version started the lease
    /// (<see cref="Machines.Replay.QueuesCountDropped"/>).
    /// </summary>
    public long LeaseSeconds { get; init; }

    /// <summary>Ready jobs with a higher priority are given out first.</summary>
    public long Priority { get; init; }

    /// <summary>Jobs with the same order key are given out one at a time, in the order of their numbers; null if the job has none.</summary>
    public string? OrderKey { get; init; }

    /// <summary>When the job was due for its first attempt; 0 if it was added before <see cref="Machines.Replay.ManagesQueues"/>.</summary>
    public long SinceMs { get; init; }

    /// <summary>Grows in the order of the deaths in its queue; 0 if the job is alive.</summary>
    public long Death { get; init; }

    /// <summary>Why the job is dead; null if it is not, or if an older machine version did not store it.</summary>
    public string? Reason { get; init; }

    public string State => Death > 0 ? "dead" : Token > 0 ? "taken" : UntilMs > 0 ? "delayed" : "ready";

    public static Job Read(long number, ref WireReader reader) => new(number)
    {
        Attempts = reader.Number(),
        Token = reader.Number(),
        UntilMs = reader.Number(),
        LeaseSeconds = reader.Number(),
        Priority = reader.VarInt(),
        OrderKey = SnapshotFormat.TextOrNull(ref reader),
        SinceMs = reader.Number(),
        Death = reader.Number(),
        Reason = SnapshotFormat.TextOrNull(ref reader),
    };

    public static Job Unpack(long number, ReadOnlyMemory<byte> value)
    {
        var reader = new WireReader(value);
        return Read(number, ref reader);
    }

    public byte[] Pack()
    {
        var writer = WireWriter.Begin();
        writer.VarUInt((ulong)Attempts);
        writer.VarUInt((ulong)Token);
        writer.VarUInt((ulong)UntilMs);
        writer.VarUInt((ulong)LeaseSeconds);
        writer.VarInt(Priority);
        writer.Value(Value.Of(OrderKey));
        writer.VarUInt((ulong)SinceMs);
        writer.VarUInt((ulong)Death);
        writer.Value(Value.Of(Reason));
        return writer.Finish();
    }
}

/// <summary>What a job has from its caller. It never changes.</summary>
/// <param name="Id">The caller's id for the job; null if there is none.</param>
/// <param name="Trace">The <c>traceparent</c> of the call that has added the job; null if that call was not traced.</param>
/// <param name="Body">Canonical JSON text.</param>
internal sealed record JobContent(string? Id, string? Trace, byte[] Body)
{
    public static JobContent Read(ref WireReader reader) =>
        new(SnapshotFormat.TextOrNull(ref reader), SnapshotFormat.TextOrNull(ref reader), reader.Bytes().ToArray());

    public byte[] Pack()
    {
        var writer = WireWriter.Begin(Body.Length + 64);
        writer.Value(Value.Of(Id));
        writer.Value(Value.Of(Trace));
        writer.Bytes(Body);
        return writer.Finish();
    }
}

/// <summary>What is left of a completed job. It has the members of a job, as older snapshots do, but only two of them are set.</summary>
/// <param name="Job">Has the time until which it is kept; <see cref="long.MaxValue"/> for no end.</param>
/// <param name="Content">Its body is the result; empty if the job was completed without a value.</param>
internal sealed record JobResult(Job Job, JobContent Content)
{
    public const string State = "done";

    public long Number => Job.Number;

    public long UntilMs => Job.UntilMs;

    public Value Value => Content.Body.Length == 0 ? Value.Null : Value.OfJson(Content.Body);

    public static JobResult Of(long number, long untilMs, byte[] body) =>
        new(new Job(number) { UntilMs = untilMs }, new JobContent(Id: null, Trace: null, body));

    public static JobResult Read(long number, ref WireReader reader) => new(Job.Read(number, ref reader), JobContent.Read(ref reader));

    public byte[] Pack() => [.. Job.Pack(), .. Content.Pack()];
}
