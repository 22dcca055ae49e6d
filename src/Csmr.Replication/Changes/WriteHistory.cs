using System.Runtime.InteropServices;
using Csmr.Changes;

namespace Csmr.Replication.Changes;

/// <summary>A write of an update: its footprint, for waiting calls, or the change of one of its keys, for followers.</summary>
/// <param name="TakesAll">Whether it has taken everything that the next waiting callers want (<see cref="TakenPart.All"/>).</param>
public readonly record struct StateWrite(Footprint Footprint, bool TakesAll, Change? Change = null)
{
    public static StateWrite Of(in Change change) => new(Footprint.None, TakesAll: false, change);
}

/// <summary>
/// What the latest entries of a replica have written. Waiting calls and followers read it. It records only what one of them needs,
/// so it is no replicated state, and no outcome may depend on it.
/// </summary>
public sealed class WriteHistory
{
    // Some milliseconds pass between the answer to a call and its watch.
    private const int FootprintsMax = 4096;

    private readonly List<StateWrite> _entry = [];
    private readonly List<(long Slot, StateWrite Write)> _footprints = [];
    private long _slot;

    // The footprints of all later slots are kept; null while no call waits.
    private long? _watchedAfter;

    /// <summary>The writes that have become final in the last entry.</summary>
    public ReadOnlySpan<StateWrite> LastEntry => CollectionsMarshal.AsSpan(_entry);

    public bool IsWatched => _watchedAfter is not null;

    /// <summary>The changes of keys; null if no client can follow the group. Set it before the first entry or snapshot.</summary>
    public ChangeHistory? Changes { get; set; }

    /// <summary>Takes the writes of a step that may be rolled back, while that step runs (U6, W3).</summary>
    internal List<StateWrite>? HeldBack { get; set; }

    // A call may begin to wait before the held writes become final.
    internal bool NeedsFootprints => IsWatched || HeldBack is not null;

    /// <summary>Keeps the footprints of the next entries.</summary>
    public void Watch() => _watchedAfter ??= _slot;

    public void StopWatching()
    {
        _watchedAfter = null;
        _footprints.Clear();
    }

    /// <summary>Whether an entry after a slot has a write of some kind; also true if the slot is too old to tell.</summary>
    public bool MayHaveWritten(long afterSlot, Predicate<StateWrite> isOfKind)
    {
        var mayHave = !IsWatched || afterSlot < _watchedAfter;
        for (var i = _footprints.Count - 1; !mayHave && i >= 0 && _footprints[i].Slot > afterSlot; i--)
        {
            mayHave = isOfKind(_footprints[i].Write);
        }

        return mayHave;
    }

    internal void BeginEntry() => _entry.Clear();

    internal void Add(in StateWrite write) => (HeldBack ?? _entry).Add(write);

    /// <summary>Takes the held writes of steps that stay.</summary>
    internal void Release(List<StateWrite> held) => _entry.AddRange(held);

    internal void EndEntry(Slot slot, long timeMs)
    {
        _slot = slot.Number;
        Changes?.AddEntry(_slot, timeMs, _entry);
        for (var i = 0; IsWatched && i < _entry.Count; i++)
        {
            if (_entry[i].Change is null)
            {
                _footprints.Add((_slot, _entry[i]));
            }
        }

        if (_footprints.Count > 2 * FootprintsMax)
        {
            _watchedAfter = _footprints[^(FootprintsMax + 1)].Slot;
            _footprints.RemoveRange(0, _footprints.Count - FootprintsMax);
        }
    }

    /// <summary>A snapshot has replaced the state, so all earlier writes are unknown.</summary>
    internal void Restart(Slot slot, long timeMs)
    {
        _slot = slot.Number;
        StopWatching();
        Changes?.Restart(new ChangePosition(_slot, 0, timeMs));
    }
}
