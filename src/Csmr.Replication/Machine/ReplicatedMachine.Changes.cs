using Csmr.Changes;

namespace Csmr.Replication.Machine;

/// <content>The latest changes of a store, for clients that follow it. They are no replicated state, so a question for them never waits for pending operations.</content>
public sealed partial class ReplicatedMachine
{
    private ChangeHistory? _history;

    /// <summary>Keeps the latest changes. Call it before the first entry or snapshot, and only for the machine <c>kv</c>.</summary>
    /// <param name="bytesMax">The memory for them.</param>
    public void KeepChanges(int bytesMax) => (_history, _executor.Changes) = (new ChangeHistory(bytesMax), []);

    private Outcome ReadChanges(ChangeQuery query) =>
        _history is null ? Outcome.Fault("not-followed", $"The manifest of the leader of group '{_group}' does not list its store under 'changes'. Restart all servers with the same manifest.")
        : !_executor.Locations.HasAllOwnKeys ? Outcome.Refused(TransferOperations.KeysMoved, $"Keys of group '{_group}' were moved to other groups. Move them back to follow the store.")
        : Outcome.Done(Value.OfJson(_history.Read(query, ReadFinalKeys).Pack()));

    private IEnumerable<Change> ReadFinalKeys(string key) => _executor.ReadFinalKeys(key, _multicast.Pending.SelectMany(static composite => Enumerable.Reverse(composite.Images)));
}
