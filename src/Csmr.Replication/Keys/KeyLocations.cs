using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>
/// The keys that a group has, with a state machine for each original group: those of its own shards, except those that were moved away,
/// and keys that were moved here. Part of the replicated state. The protocol and its proof are in <c>docs/operate/moves.md</c>.
/// </summary>
internal sealed class KeyLocations(GroupId self, GroupShards shards)
{
    // Holds the other shards of a shared group, and each shard of which a key was ever moved from or to here.
    private readonly SortedDictionary<string, OriginalGroup> _groups = new(StringComparer.Ordinal);
    private (GroupId OriginalGroup, IStateMachine Machine)[]? _machines;

    /// <summary>Stands for the original groups of a <see cref="HeldKeysCall"/>.</summary>
    public static GroupId AllHeld { get; } = new("$held");

    public GroupShards Shards => shards;

    /// <summary>The machine of the shard with the group's name.</summary>
    public IStateMachine OwnMachine { get; private set; } = shards.Create(self);

    /// <summary>Whether the group is not shared, and no key was ever moved from or to here.</summary>
    public bool IsEmpty => _groups.Count == 0;

    /// <summary>Whether a key was ever moved from or to here.</summary>
    public bool HasMoves => All.Any(static place => place.Range.Epoch > 0);

    /// <summary>All known key ranges, with their original group.</summary>
    public IEnumerable<(GroupId OriginalGroup, KeyRangeLocation Range)> All => _groups.SelectMany(static originalGroup => originalGroup.Value.Ranges.All.Select(range => (new GroupId(originalGroup.Key), range)));

    /// <summary>
    /// Keys that are about to be moved. Until the reservation ends, no new composite operation may use them. Otherwise the running ones might never
    /// end (P2). One range is reserved at a time.
    /// </summary>
    public Reservation? Reserved { get; set; }

    /// <summary>Finds the location of a key; null if it is unknown.</summary>
    public KeyRangeLocation? Find(GroupId originalGroup, string key) => _groups.TryGetValue(originalGroup.Name, out var known) ? known.Ranges.Find(key) : originalGroup == self ? AllOwnKeys : null;

    /// <summary>Whether one of this group's shards has all its keys here.</summary>
    public bool HasAllKeysOf(GroupId shard) => !ListReceivingGroups(shard).Any();

    /// <summary>Lists the other groups that have keys of one of this group's shards, ordered by name.</summary>
    public IEnumerable<GroupId> ListReceivingGroups(GroupId shard) => !IsEmpty && _groups.TryGetValue(shard.Name, out var known)
        ? known.Ranges.All.Select(static range => range.Group).Where(group => group != self).Distinct()
            .OrderBy(static group => group.Name, StringComparer.Ordinal)
        : [];

    /// <summary>The group's own machine, and then the others, with their original groups. The caller must not change the array.</summary>
    public (GroupId OriginalGroup, IStateMachine Machine)[] Machines => _machines ??=
    [
        (self, OwnMachine),
        .. _groups.Where(static known => known.Value.ReceivedMachine is not null)
            .Select(static known => (new GroupId(known.Key), known.Value.ReceivedMachine!)),
    ];

    /// <summary>Captures the figures of the queues in each machine.</summary>
    public IEnumerable<QueueFigures>[] CaptureFigures(long nowMs) => Array.ConvertAll(Machines, one =>
        ((one.Machine as IMeasuredStateMachine)?.CaptureFigures(nowMs) ?? [])
            .Select(queue => one.OriginalGroup == self ? queue : queue with { OriginalGroup = one.OriginalGroup }));

    /// <summary>Finds the state machine for the keys of an original group; null if there is none.</summary>
    public IStateMachine? FindMachine(GroupId originalGroup) =>
        originalGroup == self ? OwnMachine : _groups.GetValueOrDefault(originalGroup.Name)?.ReceivedMachine;

    /// <summary>Sets the state machine for the keys of an original group. The group's own one is never null.</summary>
    public void SetMachine(GroupId originalGroup, IStateMachine? machine)
    {
        _machines = null;
        if (originalGroup == self)
        {
            OwnMachine = machine!;
        }
        else
        {
            GetOrAdd(originalGroup).ReceivedMachine = machine;
        }
    }

    /// <summary>Notes the location of keys. What is known of a later move stays.</summary>
    public void SetRange(GroupId originalGroup, KeyRangeLocation range)
    {
        var known = GetOrAdd(originalGroup);
        known.Ranges = known.Ranges.With(range);
    }

    /// <summary>Lists the known ranges of an original group.</summary>
    public IReadOnlyList<KeyRangeLocation> ListRanges(GroupId originalGroup) =>
        _groups.GetValueOrDefault(originalGroup.Name)?.Ranges.All ?? [];

    /// <summary>Lets the shards of the group's build begin here, if they are new.</summary>
    public void AddShards(IEnumerable<GroupId> built)
    {
        foreach (var shard in built.Where(shard => !shards.Has(shard)))
        {
            shards.Add(shard);
            SetRange(shard, AllOwnKeys);
            SetMachine(shard, FindMachine(shard) ?? shards.Create(shard));
        }
    }

    /// <summary>Forgets the guest shards that have left the group's build. They have never had keys.</summary>
    /// <remarks>One stays while the group has received keys of its service, so that the group still counts as shared.</remarks>
    public void DropGuests(IEnumerable<GroupId> kept)
    {
        var received = Machines.Select(static one => one.OriginalGroup).Where(shard => !shards.Has(shard)).ToList();
        var guests = shards.Others.Select(static name => new GroupId(name)).Where(static shard => shard.IsGuest).Except(kept);
        guests.Where(guest => !received.Exists(shard => shard.Service.SequenceEqual(guest.Service))).ToList().ForEach(Drop);
    }

    /// <summary>Forgets an original group with all its keys. A group's own machine becomes empty.</summary>
    public void Drop(GroupId originalGroup)
    {
        _groups.Remove(originalGroup.Name);
        _machines = null;
        if (originalGroup == self)
        {
            OwnMachine = shards.Create(self);
        }

        shards.Remove(originalGroup);
    }

    /// <summary>Forgets where the keys of a dropped group were. None of them may be here.</summary>
    public void Forget(GroupId group)
    {
        // SH8: the former group of a service that has moved here has the name of a shard that lives on.
        if (!shards.Has(group) && !(shards.IsShared && shards.FindCode(group) is not null))
        {
            Drop(group);
        }
    }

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

        return Footprint.Of(Array.ConvertAll(items, item => Qualify(originalGroup, item)));
    }

    /// <summary>The same for a call on all keys of a store in a shared group. It does not meet the keys of other services.</summary>
    public Footprint QualifyFootprint(StoreGroups store, Footprint footprint)
    {
        var items = footprint.Items.ToArray();
        return footprint.IsEverything
            ? footprint
            : Footprint.Of([.. store.Originals.SelectMany(shard => items.Select(item => Qualify(shard, item)))]);
    }

    /// <summary>The same for one key or range.</summary>
    public FootprintItem Qualify(GroupId originalGroup, FootprintItem item)
    {
        if (originalGroup == self)
        {
            return item;
        }

        var name = originalGroup.Name;
        var end = item.To is null ? null : item.To == FootprintItem.End ? $"\0{name}\u0001" : $"\0{name}\0{item.To}";
        return item with { From = $"\0{name}\0{item.From}", To = end };
    }

    /// <summary>Computes the footprint of a move.</summary>
    public Footprint GetRangeFootprint(GroupId originalGroup, string from, string? to) =>
        QualifyFootprint(originalGroup, Footprint.Of(new FootprintItem(from, to ?? FootprintItem.End, IsWrite: true)));

    /// <summary>This group takes the place of a lost one: it takes the locations that the other groups know. Its keys are empty.</summary>
    public void Inherit(IEnumerable<MovedKeys> known)
    {
        foreach (var told in known.GroupBy(static keys => keys.OriginalGroup, static keys => keys.Range))
        {
            var entry = GetOrAdd(told.Key);
            entry.Ranges = told.Aggregate(entry.Ranges, static (ranges, range) => ranges.With(range));
            if (!shards.Has(told.Key))
            {
                SetMachine(told.Key, entry.Ranges.All.Any(range => range.Group == self) ? shards.Create(told.Key) : null);
            }
        }
    }

    /// <summary>Captures the present locations. Any thread may write them.</summary>
    public KeyLocationsView? Capture(Func<IStateMachine, IStateView> capture) => IsEmpty && Reserved is null
        ? null
        : new KeyLocationsView(
            [.. _groups.Select(one => (one.Key, one.Value.Ranges, one.Value.ReceivedMachine is { } machine ? capture(machine) : null))],
            [.. shards.Others],
            Reserved);

    /// <summary>Replaces the content by the one that <see cref="KeyLocationsView.Write"/> wrote.</summary>
    /// <exception cref="WireFormatException">The bytes are none.</exception>
    public void Restore(ref WireReader reader, bool hasState)
    {
        _groups.Clear();
        _machines = null;
        Reserved = null;
        shards.Clear();
        foreach (var shard in hasState ? KeyLocationsView.ReadShards(ref reader) : [])
        {
            shards.Add(shard);
        }

        OwnMachine = shards.Create(self);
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
                originalGroup.ReceivedMachine = shards.Create(new GroupId(name));
                SnapshotPieces.Restore(originalGroup.ReceivedMachine, ref reader);
            }

            var isOwn = shards.Has(new GroupId(name));
            var needsMachine = isOwn ? name != self.Name : originalGroup.Ranges.All.Any(range => range.Group == self);
            SnapshotRules.Require(
                originalGroup.ReceivedMachine is not null == needsMachine && (!isOwn || originalGroup.Ranges.CoversAllKeys),
                "keys are without a machine, or it without keys");
            _groups.Add(name, originalGroup);
            last = name;
        }

        Reserved = reader.Bool() ? Reservation.Read(ref reader) : null;
        SnapshotRules.Require(!IsEmpty || Reserved is not null, "nothing was moved, and yet it is written");
        SnapshotRules.Require(shards.Others.All(_groups.ContainsKey), "a shard has no keys");
    }

    private KeyRangeLocation AllOwnKeys { get; } = new("", null, 0, self, []);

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
