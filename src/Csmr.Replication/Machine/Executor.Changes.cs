using Csmr.Changes;
using Csmr.Replication.Multicast;

namespace Csmr.Replication.Machine;

/// <content>The changes of the group's own keys, for clients that follow them. They are no replicated state.</content>
internal sealed partial class Executor
{
    /// <summary>Takes the changes of updates; null if no client can follow this group.</summary>
    public List<Change>? Changes { get; set; }

    /// <summary>Returns the keys from one on, without the writes of steps that may still be taken back (W3).</summary>
    /// <param name="key">The first key.</param>
    /// <param name="undecided">The states that such steps have saved, the last step of each operation first.</param>
    public IEnumerable<Change> ReadFinalKeys(string key, IEnumerable<SavedState> undecided)
    {
        var copy = ((IFollowableStore)_machine).Copy();
        foreach (var (_, invocation, saved) in undecided)
        {
            if (Read(invocation, out var originalGroup) is not null && originalGroup == self)
            {
                PutBack(copy, saved);
            }
        }

        return copy.ReadFrom(key);
    }

    // Restores and moves change keys without the machine's operations.
    private void NoteGroupOperation(Invocation invocation)
    {
        if (invocation.Operation.Name == TransferOperations.Commit)
        {
            Changes?.Add(new Change(ChangeKind.Restored));
        }
        else if (TransferOperations.IsMove(invocation.Operation.Name) && invocation[0].AsString() == self.Name)
        {
            Changes?.Add(new Change(ChangeKind.Lost));
        }
    }
}
