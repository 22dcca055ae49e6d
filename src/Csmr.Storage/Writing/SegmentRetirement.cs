using Csmr.Replication.Ports;

namespace Csmr.Storage.Writing;

/// <summary>
/// ER2: ends a segment before it is full. The journal then deletes it as any other, when each group has written a later base. Thread-safe.
/// </summary>
/// <param name="retention">Knows the segments that groups need.</param>
/// <param name="remover">Deletes the others.</param>
/// <param name="flush">Completes when all queued records are written.</param>
internal sealed class SegmentRetirement(JournalRetention retention, SegmentRemover remover, Func<Task> flush, Action releaseKept)
    : IJournalFiles
{
    private readonly Lock _raising = new();
    private long _current;
    private long _below;

    /// <summary>The segment of the last batch.</summary>
    public long Current
    {
        get => Volatile.Read(ref _current);
        set => Volatile.Write(ref _current, value);
    }

    /// <summary>No further batch is written into a segment below this one.</summary>
    public long Below => Volatile.Read(ref _below);

    public bool IsHeldBy(GroupId group) => Below > remover.GoneBelow && retention.Holds(group, Below);

    public async Task<long> RetireAsync()
    {
        await flush().ConfigureAwait(false);
        return Raise(Current + 1);
    }

    /// <summary>Lets a group write the record by which it leaves. The last group begins a new segment, as nobody would later.</summary>
    public void LetLeave(GroupId group, Action writeLast)
    {
        if (retention.ListHolders(long.MaxValue) is [var only] && only == group)
        {
            Raise(Current + 1);
        }

        writeLast();
        releaseKept();
    }

    // A journal without a group has nothing to delete, and nobody would write its next segment.
    public IReadOnlyList<string>? FindHolders(long below) => Raise(below) <= remover.GoneBelow || retention.IsEmpty
        ? null
        : Array.ConvertAll(retention.ListHolders(below), static group => group.Name);

    // A server that has got a new disk may be asked for a number of its old one.
    private long Raise(long below)
    {
        lock (_raising)
        {
            below = Math.Min(below, Current + 1);
            Volatile.Write(ref _below, Math.Max(_below, below));
        }

        releaseKept();
        return below;
    }
}
