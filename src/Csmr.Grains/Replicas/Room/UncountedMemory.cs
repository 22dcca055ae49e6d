namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// The live objects of a server that no account has: those of users' own state machines, and those of a program that hosts the server.
/// Only a full collection of garbage shows them, and the runtime decides when that runs. Thread-safe.
/// </summary>
/// <remarks>
/// A server that refuses writes may not collect again for hours, so an old measurement must not keep it full. It counts for all services
/// until <see cref="Expire"/>. Afterwards it only counts for users' machines, and shrinks with their snapshots.
/// </remarks>
internal sealed class UncountedMemory
{
    // A machine with a small snapshot is not the cause of many objects.
    private const int TimesEstimateMax = 16;

    private volatile Measured _last = new(0, 0, IsFresh: false);
    private long _before;

    /// <summary>What is missing in the budget.</summary>
    public long Bytes => _last is { IsFresh: true } last ? last.Bytes : 0;

    public bool IsNone => _last.Bytes == 0;

    /// <summary>Takes the result of a full collection. One thread calls it.</summary>
    /// <param name="liveBytes">The objects that it has left.</param>
    /// <param name="explainedBytes">The accounts, and what logs, caches and calls may take.</param>
    /// <param name="estimatedBytes">The part of the accounts that is the data of users' machines.</param>
    public void Note(long liveBytes, long explainedBytes, long estimatedBytes)
    {
        // One collection may have met a burst of calls.
        var bytes = Math.Max(0, liveBytes - explainedBytes);
        _last = new Measured(Math.Min(bytes, _before), estimatedBytes, IsFresh: true);
        _before = bytes;
    }

    public void Expire() => _last = _last with { IsFresh = false };

    /// <summary>Computes the part that belongs to a user's machine, from the present estimate of its data.</summary>
    public long Blame(long estimate)
    {
        var last = _last;
        var share = Math.Min(1, (double)estimate / Math.Max(1, last.EstimatedBytes));
        return Math.Min((long)(share * last.Bytes), TimesEstimateMax * estimate);
    }

    private sealed record Measured(long Bytes, long EstimatedBytes, bool IsFresh);
}
