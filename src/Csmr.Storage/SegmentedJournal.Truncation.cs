using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Storage.Writing;

namespace Csmr.Storage;

/// <content>Which segments the groups hold, and when the others are deleted.</content>
public sealed partial class SegmentedJournal
{
    /// <inheritdoc/>
    public long HeldBytes(GroupId group) => _retention.HeldBytes(group);

    /// <inheritdoc/>
    public bool HoldsRetired(GroupId group) => _retirement.IsHeldBy(group);

    /// <inheritdoc/>
    public IJournalFiles Files => _retirement;

    internal SegmentRetirement Retirement => _retirement;

    /// <inheritdoc/>
    public void KeepEntries(GroupId group, long bytes)
    {
        if (_entries.Keep(group, bytes))
        {
            ReleaseKept();
        }
    }

    /// <inheritdoc/>
    public ChosenEntries ReadChosen(GroupId group, JournalRead read, long reachBytes) =>
        _entryReader.Read(group, read.First, _entries.Find(group, read.First, reachBytes));

    private Task FlushAsync()
    {
        lock (_gate)
        {
            return _last;
        }
    }

    // J3: a segment is deleted only when a durable record says that the journal starts after it. The current segment stays.
    private void Release(BatchBuffer durable, long current)
    {
        Invariant.Require(durable.Start <= current, "J3");
        if (durable.Start > 0)
        {
            _remover.RemoveBelow(durable.Start);
        }

        if (durable.Notes.Any(static note => note.Start is not null))
        {
            RaiseStart(current);
        }
    }

    // No base may come for a long time, and the disk or an erasure may need the kept segments now.
    private void ReleaseKept()
    {
        RaiseStart(_retirement.Current);
        bool isAsleep;
        lock (_gate)
        {
            isAsleep = _isIdle;
            _isIdle = false;
        }

        WakeIf(isAsleep);
    }

    private void RaiseStart(long current)
    {
        var first = Math.Min(_retention.FirstSegment(current), _entries.ForgetOld(_retirement.Below));
        lock (_gate)
        {
            _start = Math.Max(_start, first);
        }
    }
}
