using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <summary>A job. It is immutable, because copies of a queue share it.</summary>
/// <param name="Number">Its number.</param>
/// <param name="Body">Its content: canonical JSON text.</param>
/// <param name="Id">The caller's id for the job; null if there is none.</param>
internal sealed record Job(long Number, byte[] Body, string? Id)
{
    /// <summary>The number of attempts so far.</summary>
    public long Attempts { get; init; }

    /// <summary>The fencing token of the holder; 0 if the job is not taken.</summary>
    public long Token { get; init; }

    /// <summary>The end of the lease if the job is taken, otherwise the end of its delay; 0 if it is ready.</summary>
    public long UntilMs { get; init; }

    /// <summary>The length of the lease in seconds; 0 if the job is not taken, or if an older machine version started the lease (<see cref="Replay.QueuesCountDropped"/>).</summary>
    public long LeaseSeconds { get; init; }

    /// <summary>Ready jobs with a higher priority are given out first.</summary>
    public long Priority { get; init; }

    /// <summary>Jobs with the same order key are given out one at a time, in the order of their numbers; null if the job has none.</summary>
    public string? OrderKey { get; init; }

    /// <summary>Why the job is dead; null if it is not, or if an older machine version did not store it.</summary>
    public string? Reason { get; init; }

    /// <summary>When the job was due for its first attempt; 0 if it was added before <see cref="Replay.ManagesQueues"/>.</summary>
    public long SinceMs { get; init; }

    /// <summary>Whether the job is completed. Then the body is its result, which is kept until <see cref="UntilMs"/>; empty if it has none.</summary>
    public bool IsDone { get; init; }

    /// <summary>The <c>traceparent</c> of the call that has added the job; null if that call was not traced.</summary>
    public string? Trace { get; init; }

    public string State => IsDone ? "done" : Token > 0 ? "taken" : UntilMs > 0 ? "delayed" : "ready";

    /// <summary>About its memory, with its places in the lists of its queue. A take does not change it.</summary>
    public int Bytes => 320 + Body.Length + TextBytes.Of(Id) + TextBytes.Of(OrderKey) + TextBytes.Of(Reason) + TextBytes.Of(Trace);
}
