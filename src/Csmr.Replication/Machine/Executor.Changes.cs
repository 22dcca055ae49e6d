using Csmr.Changes;
using Csmr.Replication.Changes;
using Csmr.Replication.Multicast;

namespace Csmr.Replication.Machine;

/// <content>The changes of the group's own keys, for clients that follow them. They are no replicated state.</content>
internal sealed partial class Executor
{
    private readonly List<Change> _reported = [];

    /// <summary>Answers a follower. It never waits for pending operations.</summary>
    /// <param name="undecided">The operations with steps that may still be taken back.</param>
    /// <returns>The page. If there are such operations, a second field has the group's time at which the oldest one came (W4).</returns>
    public Outcome ReadChanges(ChangeQuery query, IEnumerable<Composite> undecided)
    {
        if (Writes.Changes is not { } changes)
        {
            return Outcome.Fault(
                "not-followed",
                $"The manifest of the leader of group '{self}' does not list its store under 'changes'. "
                + "Restart all servers with the same manifest.");
        }

        if (!Locations.HasAllOwnKeys)
        {
            return Outcome.Refused(
                TransferOperations.KeysMoved, $"Keys of group '{self}' were moved to other groups. Move them back to follow the store.");
        }

        try
        {
            var page = Value.OfJson(changes.Read(query, key => ReadFinalKeys(key, undecided)).Pack());
            return undecided.Min(static call => (long?)call.SinceMs) is { } sinceMs ? Outcome.Done(page, Value.Of(sinceMs)) : Outcome.Done(page);
        }
        catch (Exception exception) when (exception is not InvariantBrokenException)
        {
            return Fail(nameof(IFollowableStore.ReadFrom), exception);
        }
    }

    /// <summary>Returns the keys from one on, without the writes of steps that may still be taken back (W3).</summary>
    private IEnumerable<Change> ReadFinalKeys(string key, IEnumerable<Composite> undecided)
    {
        var copy = ((IFollowableStore)_machine).Copy();
        foreach (var (_, invocation, saved) in undecided.SelectMany(static call => Enumerable.Reverse(call.Images)))
        {
            if (Read(invocation, out var originalGroup) is not null && originalGroup == self)
            {
                _images.PutBack(copy, saved);
            }
        }

        return copy.ReadFrom(key);
    }

    // The machine may use the same code to take an update back or to read a snapshot. Followers must not hear of that.
    private Outcome Apply(ReadOnlyMemory<byte> packed, IStateMachine machine, Invocation invocation, in ApplyContext context)
    {
        var followed = Writes.Changes is not null && machine == _machine ? machine as IFollowableStore : null;
        followed?.Changes = _reported;
        try
        {
            var entry = factory.Definition.IsEntity ? context with { Group = self } : context;
            return Prepared is null ? machine.Apply(invocation, entry) : Prepared.Apply(packed, machine, invocation, entry);
        }
        finally
        {
            followed?.Changes = null;
            foreach (var change in _reported)
            {
                // A defective change must not stop the replica, and must not break the pages of other changes.
                var isDefective = change is { Key: null } or { Kind: > ChangeKind.Expire } or { Kind: ChangeKind.Put, Value.IsEmpty: true };
                Writes.Add(StateWrite.Of(isDefective ? new Change(ChangeKind.Lost) : change));
            }

            _reported.Clear();
        }
    }

    // Restores and moves change keys without the machine's operations.
    private void NoteGroupOperation(Invocation invocation)
    {
        if (invocation.Operation.Name == TransferOperations.Commit)
        {
            Writes.Add(StateWrite.Of(new Change(ChangeKind.Restored)));
        }
        else if (TransferOperations.IsMove(invocation.Operation.Name) && invocation[0].AsString() == self.Name)
        {
            Writes.Add(StateWrite.Of(new Change(ChangeKind.Lost)));
        }
    }
}
