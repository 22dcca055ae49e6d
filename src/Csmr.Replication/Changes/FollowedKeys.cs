using Csmr.Changes;
using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Replication.Changes;

/// <summary>Records the changes of a group's keys, and answers the clients that follow them. It has no replicated state.</summary>
internal sealed class FollowedKeys(GroupId self, WriteHistory writes, KeyLocations locations, InvocationReader reader, MachineImages images)
{
    private readonly List<Change> _reported = [];

    /// <summary>
    /// Lets a machine report the changes of one invocation. It may use the same code to roll an update back or to read a snapshot, and
    /// followers must not hear of that.
    /// </summary>
    /// <returns>The machine, for <see cref="End"/>; null if no client can follow it.</returns>
    public IFollowableStore? Begin(IStateMachine machine)
    {
        var followed = writes.Changes is not null ? machine as IFollowableStore : null;
        followed?.Changes = _reported;
        return followed;
    }

    public void End(IFollowableStore? followed, GroupId originalGroup)
    {
        followed?.Changes = null;
        foreach (var change in _reported)
        {
            // A defective change must not stop the replica, and must not break the pages of other changes.
            var isDefective = change is { Key: null } or { Kind: > ChangeKind.Expire } or { Kind: ChangeKind.Put, Value.IsEmpty: true };
            Add(isDefective ? new Change(ChangeKind.Lost) : change, originalGroup);
        }

        _reported.Clear();
    }

    /// <summary>Restores and moves change keys without the machine's operations.</summary>
    public void NoteGroupOperation(Invocation call, GroupId shard, Outcome outcome)
    {
        var name = call.Operation.Name;
        if (name == TransferOperations.Commit)
        {
            // SH5: with an origin, it resets only the followers of that shard.
            writes.Add(StateWrite.Of(new Change(ChangeKind.Restored) { Origin = locations.Shards.IsShared ? shard.Name : null }));
        }
        else if (name is TransferOperations.Import or TransferOperations.Release && !outcome.IsNegative)
        {
            var range = KeyRangeLocation.FromStart(call["packed"]);
            var (other, slot) = name == TransferOperations.Release ? (range.Group.Name, 0)
                : call["source"].IsNull || call["slot"].IsNull ? ("", 0)
                : (call["source"].AsString(), call["slot"].AsLong());
            Add(new MoveMark(range.From, range.To, other, slot).ToChange(), new GroupId(call[0].AsString()));
        }
    }

    /// <summary>Answers a follower. It never waits for pending operations.</summary>
    /// <param name="undecided">The operations with steps that may still be rolled back.</param>
    /// <param name="moving">The keys that are on their way from or to here.</param>
    /// <returns>The page. If there are such operations, a second field has the group's time at which the oldest one came (W4).</returns>
    public Outcome Read(ChangeQuery query, IEnumerable<Composite> undecided, IEnumerable<Footprint> moving)
    {
        if (writes.Changes is not { } changes)
        {
            return Outcome.Fault(
                "not-followed",
                $"The manifest of the leader of group '{self}' does not list its store under 'changes'. "
                + "Restart all servers with the same manifest.");
        }

        if (query.Moves is null && !locations.HasAllKeysOf(self))
        {
            return Outcome.Refused(
                TransferOperations.KeysMoved, $"Keys of group '{self}' were moved to other groups. Move them back to follow the store.");
        }

        if (query.Moves?.Store is { } store && new HeldKeys(store, self, locations).FindLoss() is { } loss)
        {
            return loss;
        }

        var page = Value.OfJson(changes.Read(query, ReadKeys).Pack());
        var sinceMs = undecided.Min(static call => (long?)call.SinceMs);
        return sinceMs is null ? Outcome.Done(page) : Outcome.Done(page, Value.Of(sinceMs.Value));

        IEnumerable<Change> ReadKeys(string from) => query.Moves switch
        {
            null => ReadFinalKeys(self, from, undecided),
            { WantsKeys: true, Store: { } all } part => ReadHeldKeys(all, part.WholeCount, from, undecided, moving),
            _ => [],
        };
    }

    /// <summary>
    /// Returns the keys of an original group from one on, as far as they are here. The last item says where the others are.
    /// </summary>
    private IEnumerable<Change> ReadHeldKeys(
        StoreGroups store, int position, string from, IEnumerable<Composite> undecided, IEnumerable<Footprint> moving)
    {
        // W6: the other group of a move may have changed the keys already. A shard also waits for the build that has its service.
        var originalGroup = store.Originals[position];
        var range = locations.Find(originalGroup, from);
        if (range?.Group != self || locations.Shards.FindCode(originalGroup) is null
            || moving.Any(locations.GetRangeFootprint(originalGroup, from, range.To).ConflictsWith))
        {
            return [Point(from)];
        }

        var keys = ReadFinalKeys(originalGroup, from, undecided);
        return range.To is null ? keys : keys.TakeWhile(key => range.Contains(key.Key)).Append(Point(range.To));

        Change Point(string key) =>
            new(MoveMark.Kind, key) { Origin = (locations.Find(originalGroup, key)?.Group ?? store.Holders[position]).Name };
    }

    /// <summary>Returns the keys from one on, without the writes of steps that may still be rolled back (W3).</summary>
    private IEnumerable<Change> ReadFinalKeys(GroupId originalGroup, string key, IEnumerable<Composite> undecided)
    {
        var copy = ((IFollowableStore)locations.FindMachine(originalGroup)!).Copy();
        foreach (var (_, invocation, image) in undecided.SelectMany(static call => Enumerable.Reverse(call.Images)))
        {
            foreach (var (owner, saved) in reader.Read(invocation, out var written) is null ? [] : HeldKeys.SplitImage(written, image))
            {
                if (owner == originalGroup)
                {
                    images.PutBack(copy, saved);
                }
            }
        }

        return copy.ReadFrom(key);
    }

    private void Add(in Change change, GroupId originalGroup) =>
        writes.Add(StateWrite.Of(originalGroup == self ? change : change with { Origin = originalGroup.Name }));
}
