namespace Csmr.Services.Queues;

/// <content>
/// Q3: a purge takes effect at once, however many jobs it removes. It flips a part to its empty side (<see cref="QueueKeys"/>), and removes
/// the first rows of the other side. The leader then sweeps the rest.
/// </content>
internal sealed partial class JobQueue
{
    /// <summary>One call removes so many purged jobs or results.</summary>
    public const int SweptAtOnce = 1000;

    private static readonly QueueParts[] Parts = [QueueParts.Alive, QueueParts.Dead, QueueParts.Results];

    /// <summary>Removes the ready and the delayed jobs.</summary>
    public void PurgeWaiting()
    {
        List<Job> taken = [.. ListEnded(QueueList.Leases, long.MaxValue)];
        taken.ForEach(job => Store(job, isRemoved: true, wasTaken: true));
        Purge(QueueParts.Alive);
        taken.ForEach(job => Store(job, isRemoved: false, wasTaken: false));
    }

    public void PurgeDead() => Purge(QueueParts.Dead);

    /// <summary>Removes all results. Returns the number of those whose time was not over.</summary>
    public long PurgeResults(long nowMs)
    {
        var count = ResultCount - ListNumbers(QueueList.ResultEnds, nowMs).LongCount();
        Purge(QueueParts.Results);
        _head = _head with { ResultEndMs = long.MaxValue };
        return count;
    }

    private void Purge(QueueParts part)
    {
        // The other side is not free yet. This side has only what has come since the last purge.
        if (_head.Purged.HasFlag(part))
        {
            _state.RemoveRows(_keys, part, after: 0, int.MaxValue);
            return;
        }

        Flip(part);
        _head = _head with { Purged = _head.Purged | part, SweptUpTo = 0 };

        // The older forms have neither sides nor purged rows.
        do
        {
            Sweep();
        }
        while (_state.Level < Levels.StoresWork && _head.Purged != QueueParts.None);

        FlipEmptyPartsBack();
    }

    /// <summary>Removes the next rows of the first purged part, if there is one.</summary>
    private void Sweep()
    {
        var part = Array.Find(Parts, one => _head.Purged.HasFlag(one));
        if (part == QueueParts.None)
        {
            return;
        }

        var numbers = _state.RemoveRows(_keys.OnSides(_head.Flipped ^ part), part, _head.SweptUpTo, SweptAtOnce);
        var isDone = numbers.Count < SweptAtOnce;
        _head = isDone ? _head with { Purged = _head.Purged & ~part, SweptUpTo = 0 } : _head with { SweptUpTo = numbers[^1] };
    }

    // A queue without rows on a second side needs no head for that.
    private void FlipEmptyPartsBack()
    {
        foreach (var part in _head.Flipped == QueueParts.None ? [] : Parts)
        {
            var count = part switch { QueueParts.Alive => Count, QueueParts.Dead => DeadCount, _ => ResultCount };
            if (_head.Flipped.HasFlag(part) && !_head.Purged.HasFlag(part) && count == 0)
            {
                Flip(part);
            }
        }
    }

    private void Flip(QueueParts part)
    {
        _head = _head with { Flipped = _head.Flipped ^ part };
        _keys = _keys.OnSides(_head.Flipped);
    }
}
