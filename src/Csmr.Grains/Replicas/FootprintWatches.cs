using Csmr.Calls;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Notifies callers when state that their calls have touched is written. A caller gets one notice, then calls again. Notices are only hints: a caller without
/// one calls again after a while. If several callers want to change the same state, such as a lock, a write notifies the one that has waited longest
/// (<see cref="FairWatchQueues"/>). Watches are no replicated state, so nothing here may stop a replica. Used within the replica grain's turns only.
/// </summary>
internal sealed class FootprintWatches(ReplicatedMachine machine, TimeProvider clock)
{
    /// <summary>A caller that still waits after this time sends a new watch.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    // These two have all watches that a write may notify: of each queue only the first one.
    private readonly Dictionary<string, List<StateWatch>> _byKey = new(StringComparer.Ordinal);
    private readonly List<StateWatch> _ofRanges = [];

    private readonly FairWatchQueues _queues = new();
    private readonly Queue<StateWatch> _oldestFirst = new();
    private readonly List<StateWatch> _notified = [];
    private ReplicatedMachine _machine = machine;
    private Deadline _newestEnd;

    /// <summary>Whether a caller waits to change state.</summary>
    public bool HasWaitingWriters => !_queues.IsEmpty;

    /// <summary>
    /// Adds a watch. Notifies its caller at once if the state was written after the slot of the watch, or if that slot is too old to tell. It does not if another
    /// caller is ahead in the same queue: that one was notified, or has seen a later state.
    /// </summary>
    public void Add(in PendingWatch packed, List<(long Token, byte[] Replies)> notices)
    {
        _newestEnd = Deadline.After(Lifetime, clock);
        RemoveExpired();
        _machine.Writes.Watch();
        if (Read(packed, out var slot) is not { } watch)
        {
            notices.Add((packed.Token, []));
            return;
        }

        var head = _queues.FindHead(watch);
        var isFirst = head is null || watch.IsAheadOf(head);
        if (isFirst && _machine.Writes.MayHaveWritten(slot, write => watch.IsTouchedBy(write)))
        {
            notices.Add((packed.Token, []));
            return;
        }

        _oldestFirst.Enqueue(watch);
        _queues.Add(watch);
        if (isFirst)
        {
            if (head is not null)
            {
                Deactivate(head);
            }

            Activate(watch);
        }
    }

    /// <summary>Removes a watch, because its caller has gone. The next write notifies the next caller in the queue.</summary>
    public void Remove(long token)
    {
        if (_oldestFirst.FirstOrDefault(watch => watch.Token == token) is { } watch)
        {
            Remove(watch);
        }
    }

    /// <summary>Notifies the callers that the writes of the last entry concern.</summary>
    public void Notify(List<(long Token, byte[] Replies)> notices)
    {
        if (!_machine.Writes.IsWatched)
        {
            return;
        }

        foreach (var write in _machine.Writes.LastEntry)
        {
            if (write.Change is null)
            {
                Notify(write, notices);
            }
        }

        if (_newestEnd.IsOver)
        {
            // All watches have expired: the machine records no writes until the next one comes.
            Clear();
        }
    }

    /// <summary>Notifies the first caller of each queue without a write: a lease may have expired, or the caller that was notified before may have gone.</summary>
    public void NotifyHeads(List<(long Token, byte[] Replies)> notices)
    {
        foreach (var watch in _queues.Heads.ToArray())
        {
            notices.Add((watch.Token, []));
            Remove(watch);
        }
    }

    /// <summary>Notifies all callers, because a snapshot has replaced the state.</summary>
    public void Restore(ReplicatedMachine restored, List<(long Token, byte[] Replies)> notices)
    {
        notices.AddRange(_oldestFirst.Where(static watch => !watch.IsDone).Select(static watch => (watch.Token, Array.Empty<byte>())));
        Clear();
        _machine = restored;
    }

    // Only a defective gateway sends bytes that are no watch.
    private StateWatch? Read(in PendingWatch packed, out long slot)
    {
        slot = 0;
        try
        {
            var reader = new WireReader(packed.Call);
            slot = reader.VarInt();
            var touched = _machine.GetFootprint(packed.Call.AsMemory(reader.Position));
            return new StateWatch(packed.Token, touched, (long)clock.GetElapsedTime(0).TotalMilliseconds, packed.WaitedMs, _newestEnd);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    private void Notify(in StateWrite written, List<(long Token, byte[] Replies)> notices)
    {
        var keys = StateWatch.GetKeys(written.Footprint);
        foreach (var key in keys.Length == 0 ? [.. _byKey.Keys] : keys)
        {
            if (_byKey.TryGetValue(key, out var watches))
            {
                Notify(watches, written);
                RemoveIfEmpty(key, watches);
            }
        }

        Notify(_ofRanges, written);
        foreach (var watch in _notified)
        {
            notices.Add((watch.Token, []));
            ActivateNext(watch);
        }

        _notified.Clear();
    }

    private void Notify(List<StateWatch> watches, in StateWrite written)
    {
        foreach (var watch in watches)
        {
            if (!watch.IsDone && watch.IsTouchedBy(written))
            {
                watch.IsDone = true;
                _notified.Add(watch);
            }
        }

        watches.RemoveAll(static watch => watch.IsDone);
    }

    // The log grain has sent their replies.
    private void RemoveExpired()
    {
        while (_oldestFirst.TryPeek(out var oldest) && (oldest.IsDone || oldest.End.IsOver))
        {
            _oldestFirst.Dequeue();
            Remove(oldest);
        }
    }

    private void Remove(StateWatch watch)
    {
        Deactivate(watch);
        if (!watch.IsDone)
        {
            watch.IsDone = true;
            ActivateNext(watch);
        }
    }

    // The first caller of the queue was notified, or has gone: the next write notifies the next one.
    private void ActivateNext(StateWatch watch)
    {
        if (_queues.Remove(watch) is { } next)
        {
            Activate(next);
        }
    }

    private void Activate(StateWatch watch)
    {
        foreach (var key in watch.Keys)
        {
            if (!_byKey.TryGetValue(key, out var watches))
            {
                _byKey.Add(key, watches = []);
            }

            watches.Add(watch);
        }

        if (watch.Keys.Length == 0)
        {
            _ofRanges.Add(watch);
        }
    }

    private void Deactivate(StateWatch watch)
    {
        foreach (var key in watch.Keys)
        {
            if (_byKey.TryGetValue(key, out var watches) && watches.Remove(watch))
            {
                RemoveIfEmpty(key, watches);
            }
        }

        if (watch.Keys.Length == 0)
        {
            _ofRanges.Remove(watch);
        }
    }

    private void RemoveIfEmpty(string key, List<StateWatch> watches)
    {
        if (watches.Count == 0)
        {
            _byKey.Remove(key);
        }
    }

    private void Clear()
    {
        _oldestFirst.Clear();
        _byKey.Clear();
        _ofRanges.Clear();
        _queues.Clear();
        _machine.Writes.StopWatching();
    }
}
