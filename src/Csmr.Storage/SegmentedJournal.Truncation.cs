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
            var first = _retention.FirstSegment(current);
            lock (_gate)
            {
                _start = Math.Max(_start, first);
            }
        }
    }
}
