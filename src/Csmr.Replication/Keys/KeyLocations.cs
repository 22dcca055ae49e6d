using System.Text;
using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>
/// The keys that a group has: its own ones, except those that were moved away, and keys of other groups that were moved here. Received keys have a state machine for each original group. Part of the
/// replicated state. The protocol and its proof are in <c>docs/operate/moves.md</c>.
/// </summary>
/// <param name="self">The group.</param>
/// <param name="create">Makes a machine in its first state.</param>
/// <param name="retentionMs">The longest time for which results of requests are kept.</param>
internal sealed class KeyLocations(GroupId self, Func<IStateMachine> create, long retentionMs)
{
    /// <summary>A move ends with the key that reaches this size.</summary>
    public const int MoveBytes = 128 * 1024;

    // The limit of an atomic call. Larger calls would delay heartbeats for too long.
    private const int KeyBytesMax = 4 << 20;

    // Holds only groups of which a key was ever moved from or to here.
    private readonly SortedDictionary<string, OriginalGroup> _groups = new(StringComparer.Ordinal);

    /// <summary>Stands for the original groups of a <see cref="HeldKeysCall"/>.</summary>
    public static GroupId AllHeld { get; } = new("$held");

    /// <summary>Whether no key was ever moved from or to here.</summary>
    public bool IsEmpty => _groups.Count == 0;

    /// <summary>Whether this group has all of its own keys.</summary>
    public bool HasAllOwnKeys => !ReceivingGroups.Any();

    /// <summary>The other groups that have keys of this group, ordered by name.</summary>
    public IEnumerable<GroupId> ReceivingGroups => !IsEmpty && _groups.TryGetValue(self.Name, out var originalGroup)
        ? originalGroup.Ranges.All.Select(static range => range.Group).Where(group => group != self).Distinct().OrderBy(static group => group.Name, StringComparer.Ordinal)
        : [];

    /// <summary>All known key ranges, with their original group.</summary>
    public IEnumerable<(GroupId OriginalGroup, KeyRangeLocation Range)> All => _groups.SelectMany(static originalGroup => originalGroup.Value.Ranges.All.Select(range => (new GroupId(originalGroup.Key), range)));

    /// <summary>
    /// Keys that are about to be moved. Until the reservation ends, no new composite operation may use them. Otherwise the running ones might never
    /// end (P2). One range is reserved at a time.
    /// </summary>
    public Reservation? Reserved { get; set; }

    /// <summary>Finds the location of a key; null if it is unknown.</summary>
    public KeyRangeLocation? Find(GroupId originalGroup, string key) => _groups.TryGetValue(originalGroup.Name, out var known) ? known.Ranges.Find(key) : originalGroup == self ? AllOwnKeys : null;

    /// <summary>The state machines for received keys, with their original groups.</summary>
    public IEnumerable<(GroupId OriginalGroup, IStateMachine Machine)> Received =>
        _groups.Where(static originalGroup => originalGroup.Value.ReceivedMachine is not null).Select(static originalGroup => (new GroupId(originalGroup.Key), originalGroup.Value.ReceivedMachine!));

    /// <summary>The state machines for received keys.</summary>
    public IEnumerable<IStateMachine> ReceivedMachines => Received.Select(static received => received.Machine);

    /// <summary>Captures the figures of the received queues.</summary>
    public IEnumerable<QueueFigures>[] CaptureFigures(long nowMs) => [.. Received.Select(received =>
        ((received.Machine as IMeasuredStateMachine)?.CaptureFigures(nowMs) ?? [])
            .Select(queue => queue with { OriginalGroup = received.OriginalGroup }))];

    public void ReplaceMachines(Func<IStateMachine, IStateMachine> replace)
    {
        foreach (var originalGroup in _groups.Values)
        {
            originalGroup.ReceivedMachine = originalGroup.ReceivedMachine is { } former ? replace(former) : null;
        }
    }

    /// <summary>Finds the state machine for the received keys of another group; null if there are none.</summary>
    public IStateMachine? FindReceivedMachine(GroupId originalGroup) => _groups.GetValueOrDefault(originalGroup.Name)?.ReceivedMachine;

    /// <summary>Forgets where the keys of a dropped group were. None of them may be here.</summary>
    public void Forget(GroupId originalGroup) => _groups.Remove(originalGroup.Name);

    /// <summary>Qualifies a footprint with the original group, so that equal keys of different groups do not conflict.</summary>
    public Footprint QualifyFootprint(GroupId originalGroup, Footprint footprint)
    {
        if (originalGroup == self || footprint.IsEverything)
        {
            return footprint;
        }

        var items = footprint.Items.ToArray();
        if (originalGroup == AllHeld)
        {
            // One range covers the received keys of all groups, also those that arrive before the call is executed.
            return Footprint.Of([.. items, new FootprintItem("\0", "\u0001", Array.Exists(items, static item => item.IsWrite))]);
        }

        for (var i = 0; i < items.Length; i++)
        {
            var (from, to, _) = items[i];
            var end = to is null ? null : to == FootprintItem.End ? $"\0{originalGroup}\u0001" : $"\0{originalGroup}\0{to}";
            items[i] = items[i] with { From = $"\0{originalGroup}\0{from}", To = end };
        }

        return Footprint.Of(items);
    }

    /// <summary>Computes the footprint of a move.</summary>
    public Footprint GetRangeFootprint(GroupId originalGroup, string from, string? to) => QualifyFootprint(originalGroup, Footprint.Of(new FootprintItem(from, to ?? FootprintItem.End, IsWrite: true)));

    /// <summary>Finds the location of the first keys of a range, and the part of them that one move can take. Changes nothing.</summary>
    /// <param name="originalGroup">Their original group.</param>
    /// <param name="from">The first key.</param>
    /// <param name="to">The end; null for an open one.</param>
    /// <param name="ownMachine">This group's own state machine.</param>
    /// <returns>The location, null if this group never had the keys; the end of the first move, null for an open one; and the first key, if it is too large to be moved.</returns>
    public Outcome Locate(GroupId originalGroup, string from, string? to, IStateMachine ownMachine)
    {
        var range = Find(originalGroup, from);
        if (range is null)
        {
            return Outcome.Done(Value.Null, Value.Null, Value.Null);
        }

        var (end, tooLarge) = range.Group == self ? Measure(GetMachine(originalGroup, ownMachine), from, KeyRangeLocation.FirstEnd(range.To, to)) : (KeyRangeLocation.FirstEnd(range.To, to), null);
        return Outcome.Done(range.ToValue(), Value.Of(end), Value.Of(tooLarge));
    }

    /// <summary>Packs the keys of a range for another group, as far as they are here. Changes nothing.</summary>
    /// <param name="originalGroup">Their original group.</param>
    /// <param name="from">The first key.</param>
    /// <param name="to">The end; null for an open one.</param>
    /// <param name="target">The other group.</param>
    /// <param name="ownMachine">This group's own state machine.</param>
    /// <param name="timeMs">The entry time.</param>
    /// <returns>The packed keys, null if there are none; and the end of the packed range.</returns>
    public Outcome Export(GroupId originalGroup, string from, string? to, GroupId target, IStateMachine ownMachine, long timeMs)
    {
        var range = Find(originalGroup, from);
        if (range is null || range.Group != self || target == self)
        {
            return Outcome.Done(Value.Null, Value.Null);
        }

        // The keys may have grown since they were measured, so fewer may fit now.
        var machine = GetMachine(originalGroup, ownMachine);
        var (end, tooLarge) = Measure(machine, from, KeyRangeLocation.FirstEnd(range.To, to));
        if (tooLarge is not null)
        {
            return Outcome.Done(Value.Null, Value.Null);
        }

        var previousGroups = range.PreviousGroups.Where(previous => previous.Group != target && previous.Group != self)
            .Append(new PreviousGroup(self, timeMs + retentionMs))
            .OrderBy(static previous => previous.Group.Name, StringComparer.Ordinal);
        var writer = new WireWriter(MoveBytes + 4096);
        new KeyRangeLocation(from, end, range.Epoch + 1, target, [.. previousGroups]).Write(writer);
        foreach (var item in machine.ItemsIn(from, end))
        {
            StateCut.Write(writer, item);
        }

        return Outcome.Done(Value.OfJson(writer.ToArray()), Value.Of(end));
    }

    /// <summary>Takes the keys that another group has packed. This group serves them from now on.</summary>
    /// <returns>Whether there was anything to take.</returns>
    /// <exception cref="WireFormatException">The state machine refuses them. Nothing is changed.</exception>
    public Outcome Import(GroupId originalGroup, Value packed, IStateMachine ownMachine)
    {
        if (packed.IsNull)
        {
            return Outcome.Done(Value.Of(false));
        }

        var bytes = (ReadOnlyMemory<byte>)packed.AsJson();
        var reader = new WireReader(bytes);
        var range = KeyRangeLocation.Read(ref reader);

        // P1: keys come from the group that had them last, never from another one.
        SnapshotRules.Require(range.Group == self && !(Find(originalGroup, range.From) is { } known && known.Epoch >= range.Epoch), "keys come twice, or were for another group");
        var receivedMachine = originalGroup == self ? null : FindReceivedMachine(originalGroup) ?? create();
        var machine = (IDivisibleStateMachine)(receivedMachine ?? ownMachine);
        var taken = new HashSet<string>(StringComparer.Ordinal);
        try
        {
            foreach (var item in StateCut.ReadItems(bytes[reader.Position..]))
            {
                if (item.Key is not null)
                {
                    SnapshotRules.Require(range.Contains(item.Key), "a key is not in its range");
                    taken.Add(item.Key);
                }

                machine.Take(item);
            }
        }
        catch (Exception)
        {
            // The keys stay at the other group.
            foreach (var key in taken)
            {
                machine.Forget(key);
            }

            throw;
        }

        var entry = GetOrAdd(originalGroup);
        (entry.Ranges, entry.ReceivedMachine) = (entry.Ranges.With(range), receivedMachine);
        return Outcome.Done(Value.Of(true));
    }

    /// <summary>Deletes packed keys that another group has taken.</summary>
    /// <returns>Whether there was anything to forget.</returns>
    public Outcome Release(GroupId originalGroup, Value packed, Value isTaken, IStateMachine ownMachine)
    {
        if (packed.IsNull || isTaken.IsNull || !isTaken.AsBool())
        {
            return Outcome.Done(Value.Of(false));
        }

        var reader = new WireReader(packed.AsJson());
        var range = KeyRangeLocation.Read(ref reader);

        // P1: no operation has used them since they were packed.
        Invariant.Require(Find(originalGroup, range.From) is { } here && here.Group == self && here.Epoch + 1 == range.Epoch, "P1");
        var machine = (IDivisibleStateMachine)(originalGroup == self ? ownMachine : FindReceivedMachine(originalGroup)!);
        foreach (var key in machine.ItemsIn(range.From, range.To).Where(static item => item.Key is not null).Select(static item => item.Key!).Distinct(StringComparer.Ordinal).ToArray())
        {
            machine.Forget(key);
        }

        var entry = GetOrAdd(originalGroup);
        entry.Ranges = entry.Ranges.With(range);
        if (!entry.Ranges.All.Any(other => other.Group == self))
        {
            entry.ReceivedMachine = null;
        }

        return Outcome.Done(Value.Of(true));
    }

    /// <summary>Notes that own keys were moved on from one other group to another, so that callers are sent directly to the new one.</summary>
    /// <param name="range">The new location.</param>
    /// <returns>Whether this group did not know it yet.</returns>
    public Outcome Note(KeyRangeLocation range)
    {
        // P1: keys leave this group only by a move.
        var isNews = !IsEmpty && range.Group != self && _groups.TryGetValue(self.Name, out var originalGroup)
            && originalGroup.Ranges.All.All(known => !known.Overlaps(range) || (known.Group != self && known.Epoch <= range.Epoch));
        if (isNews)
        {
            GetOrAdd(self).Ranges = GetOrAdd(self).Ranges.With(range);
        }

        return Outcome.Done(Value.Of(isNews));
    }

    /// <summary>This group takes the place of a lost one: it takes the locations that the other groups know. Its keys are empty.</summary>
    public void Inherit(IEnumerable<MovedKeys> known)
    {
        foreach (var told in known.GroupBy(static keys => keys.OriginalGroup, static keys => keys.Range))
        {
            var entry = GetOrAdd(told.Key);
            entry.Ranges = told.Aggregate(entry.Ranges, static (ranges, range) => ranges.With(range));
            entry.ReceivedMachine = told.Key != self && entry.Ranges.All.Any(range => range.Group == self) ? create() : null;
        }
    }

    /// <summary>Captures the present locations. Any thread may write them.</summary>
    public KeyLocationsView? Capture(Func<IStateMachine, IStateView> capture) => IsEmpty && Reserved is null
        ? null
        : new KeyLocationsView(
            [.. _groups.Select(one => (one.Key, one.Value.Ranges, one.Value.ReceivedMachine is { } machine ? capture(machine) : null))],
            Reserved);

    /// <summary>Captures the items of received keys (R1), with their original groups.</summary>
    public IReadOnlyList<(GroupId OriginalGroup, IEnumerable<StateItem> Items)> CaptureReceivedItems() =>
        [.. _groups.Where(static originalGroup => originalGroup.Value.ReceivedMachine is not null).Select(static originalGroup => (new GroupId(originalGroup.Key), ((IItemizedStateMachine)originalGroup.Value.ReceivedMachine!).CaptureItems()))];

    /// <summary>Replaces the content by the one that <see cref="KeyLocationsView.Write"/> wrote.</summary>
    /// <exception cref="WireFormatException">The bytes are none.</exception>
    public void Restore(ref WireReader reader, bool hasState)
    {
        _groups.Clear();
        Reserved = null;
        if (!hasState)
        {
            return;
        }

        string? last = null;
        for (var left = reader.Count(3); left > 0; left--)
        {
            var (name, originalGroup) = (reader.String(), new OriginalGroup { Ranges = KeyRangeMap.Read(ref reader) });
            SnapshotRules.Require(last is null || string.CompareOrdinal(last, name) < 0, "the homes of keys are not in order");
            if (reader.Bool())
            {
                originalGroup.ReceivedMachine = create();
                SnapshotPieces.Restore(originalGroup.ReceivedMachine, ref reader);
            }

            SnapshotRules.Require(
                name == self.Name ? originalGroup.ReceivedMachine is null && originalGroup.Ranges.CoversAllKeys : originalGroup.ReceivedMachine is not null == originalGroup.Ranges.All.Any(range => range.Group == self),
                "keys are without a machine, or it without keys");
            _groups.Add(name, originalGroup);
            last = name;
        }

        Reserved = reader.Bool() ? Reservation.Read(ref reader) : null;
        SnapshotRules.Require(!IsEmpty || Reserved is not null, "nothing was moved, and yet it is written");
    }

    private IDivisibleStateMachine GetMachine(GroupId originalGroup, IStateMachine ownMachine) => (IDivisibleStateMachine)(originalGroup == self ? ownMachine : FindReceivedMachine(originalGroup)!);

    /// <summary>Finds the end of the next move. It contains whole keys, and ends before a key that is too large to be moved.</summary>
    private static (string? End, string? TooLarge) Measure(IDivisibleStateMachine machine, string from, string? to)
    {
        var (bytes, ofKey) = (0L, 0L);
        string? last = null;
        foreach (var (key, body) in machine.ItemsIn(from, to).Where(static item => item.Key is not null))
        {
            if (!string.Equals(key, last, StringComparison.Ordinal))
            {
                if (bytes >= MoveBytes)
                {
                    return (key, null);
                }

                (last, ofKey) = (key, 0);
            }

            // The approximate packed size: each item repeats its key.
            var size = Encoding.UTF8.GetByteCount(key!) + body.Length + 8;
            bytes += size;
            ofKey += size;
            if (ofKey > KeyBytesMax)
            {
                return string.Equals(key, from, StringComparison.Ordinal) ? (null, key) : (key, null);
            }
        }

        return (to, null);
    }

    private KeyRangeLocation AllOwnKeys => new("", null, 0, self, []);

    private OriginalGroup GetOrAdd(GroupId originalGroup)
    {
        if (!_groups.TryGetValue(originalGroup.Name, out var known))
        {
            _groups.Add(originalGroup.Name, known = new OriginalGroup { Ranges = originalGroup == self ? KeyRangeMap.Empty.With(AllOwnKeys) : KeyRangeMap.Empty });
        }

        return known;
    }

    private sealed class OriginalGroup
    {
        public required KeyRangeMap Ranges { get; set; }

        public IStateMachine? ReceivedMachine { get; set; }
    }
}
