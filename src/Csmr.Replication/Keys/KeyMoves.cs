using System.Text;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>Executes one group's steps of a move of keys.</summary>
/// <param name="retentionMs">The longest time for which results of requests are kept.</param>
internal sealed class KeyMoves(GroupId self, KeyLocations locations, long retentionMs)
{
    /// <summary>A move ends with the key that reaches this size.</summary>
    public const int MoveBytes = 128 * 1024;

    // The limit of an atomic call. Larger calls would delay heartbeats for too long.
    private const int KeyBytesMax = 4 << 20;

    /// <summary>Finds the location of the first keys of a range, and the part of them that one move can take. Changes nothing.</summary>
    /// <param name="originalGroup">Their original group.</param>
    /// <param name="from">The first key.</param>
    /// <param name="to">The end; null for an open one.</param>
    /// <returns>
    /// The location, null if this group never had the keys; the end of the first move, null for an open one; and the first key, if it is
    /// too large to be moved.
    /// </returns>
    public Outcome Locate(GroupId originalGroup, string from, string? to)
    {
        var range = locations.Find(originalGroup, from);
        if (range is null)
        {
            return Outcome.Done(Value.Null, Value.Null, Value.Null);
        }

        var (end, tooLarge) = range.Group == self ? Measure(GetMachine(originalGroup), from, KeyRangeLocation.FirstEnd(range.To, to))
            : (KeyRangeLocation.FirstEnd(range.To, to), null);
        return Outcome.Done(range.ToValue(), Value.Of(end), Value.Of(tooLarge));
    }

    /// <summary>Packs the keys of a range for another group, as far as they are here. Changes nothing.</summary>
    /// <param name="originalGroup">Their original group.</param>
    /// <param name="from">The first key.</param>
    /// <param name="to">The end; null for an open one.</param>
    /// <param name="target">The other group.</param>
    /// <param name="timeMs">The entry time.</param>
    /// <returns>The packed keys, null if there are none; and the end of the packed range.</returns>
    public Outcome Export(GroupId originalGroup, string from, string? to, GroupId target, long timeMs)
    {
        var range = locations.Find(originalGroup, from);
        if (range is null || range.Group != self || target == self)
        {
            return Outcome.Done(Value.Null, Value.Null);
        }

        // The keys may have grown since they were measured, so fewer may fit now.
        var machine = GetMachine(originalGroup);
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
    public Outcome Import(GroupId originalGroup, Value packed)
    {
        if (packed.IsNull)
        {
            return Outcome.Done(Value.Of(false));
        }

        var bytes = (ReadOnlyMemory<byte>)packed.AsJson();
        var reader = new WireReader(bytes);
        var range = KeyRangeLocation.Read(ref reader);

        // P1: keys come from the group that had them last, never from another one.
        SnapshotRules.Require(
            range.Group == self && !(locations.Find(originalGroup, range.From) is { } known && known.Epoch >= range.Epoch),
            "keys come twice, or were for another group");
        var machine = (IDivisibleStateMachine)(locations.FindMachine(originalGroup) ?? locations.Shards.Create(originalGroup));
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

        locations.SetRange(originalGroup, range);
        locations.SetMachine(originalGroup, machine);
        return Outcome.Done(Value.Of(true));
    }

    /// <summary>Deletes packed keys that another group has taken.</summary>
    /// <returns>Whether there was anything to forget.</returns>
    public Outcome Release(GroupId originalGroup, Value packed, Value isTaken)
    {
        if (packed.IsNull || isTaken.IsNull || !isTaken.AsBool())
        {
            return Outcome.Done(Value.Of(false));
        }

        var reader = new WireReader(packed.AsJson());
        var range = KeyRangeLocation.Read(ref reader);

        // P1: no operation has used them since they were packed.
        Invariant.Require(
            locations.Find(originalGroup, range.From) is { } here && here.Group == self && here.Epoch + 1 == range.Epoch, "P1");
        var machine = GetMachine(originalGroup);
        foreach (var key in machine.ItemsIn(range.From, range.To).Where(static item => item.Key is not null)
            .Select(static item => item.Key!).Distinct(StringComparer.Ordinal).ToArray())
        {
            machine.Forget(key);
        }

        locations.SetRange(originalGroup, range);
        if (!locations.Shards.Has(originalGroup) && !locations.ListRanges(originalGroup).Any(other => other.Group == self))
        {
            locations.SetMachine(originalGroup, null);
        }

        return Outcome.Done(Value.Of(true));
    }

    /// <summary>
    /// Notes that own keys were moved on from one other group to another, so that callers are sent directly to the new one.
    /// </summary>
    /// <param name="shard">One of this group's shards.</param>
    /// <param name="range">The new location.</param>
    /// <returns>Whether this group did not know it yet.</returns>
    public Outcome Note(GroupId shard, KeyRangeLocation range)
    {
        // P1: keys leave this group only by a move.
        var isNews = range.Group != self && locations.Shards.Has(shard) && locations.ListRanges(shard) is [_, ..] ranges
            && ranges.All(known => !known.Overlaps(range) || (known.Group != self && known.Epoch <= range.Epoch));
        if (isNews)
        {
            locations.SetRange(shard, range);
        }

        return Outcome.Done(Value.Of(isNews));
    }

    private IDivisibleStateMachine GetMachine(GroupId originalGroup) => (IDivisibleStateMachine)locations.FindMachine(originalGroup)!;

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
}
