using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Performs the effects of each step of the node, in the order that <see cref="Effects"/> requires. Records go to the journal in order, and count when they are
/// durable. Chosen entries and ready reads go to the replica grain in order. Messages are sent without waiting. Used within the log grain's turns only.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="group">Its group.</param>
/// <param name="journal">Its journal.</param>
/// <param name="peers">The other replicas.</param>
/// <param name="execution">The queue of the replica grain.</param>
/// <param name="snapshots">Sends, receives and deletes snapshots.</param>
/// <param name="pending">The replies that are still to be sent.</param>
/// <param name="fail">Called if the journal fails or an invariant is broken: the replica stops.</param>
internal sealed class EffectRunner(
    ILogNode node,
    GroupId group,
    IJournal journal,
    PeerLinks peers,
    ExecutionQueue execution,
    SnapshotTransfer snapshots,
    JournalCatchUp catchUp,
    PendingReplies pending,
    Action<Exception> fail)
{
    private readonly Action<JournalRead> _readJournal = catchUp.Read;
    private bool _isStopped;

    /// <summary>Performs the effects of the last step, and of the steps that follow from them.</summary>
    public void Run()
    {
        var effects = node.Effects;
        while (!effects.IsEmpty && !_isStopped)
        {
            var flush = effects.Records.Count > 0 ? journal.AppendAsync(group, effects.Records) : Task.CompletedTask;
            var isWritten = effects.Records.Count > 0;
            var (upTo, start) = (effects.RecordsUpTo, effects.Base);
            foreach (var envelope in effects.Messages)
            {
                peers.Send(envelope);
            }

            effects.SnapshotReads.ForEach(snapshots.Send);
            effects.SnapshotWrites.ForEach(snapshots.Receive);
            effects.JournalReads.ForEach(_readJournal);
            if (effects.Restore > Slot.None)
            {
                execution.Restore(effects.Restore);
            }

            CompleteChanges(effects.Deliveries);
            execution.Add(effects.Deliveries);
            execution.AddReads(effects.ReadyReads);
            foreach (var givenUp in effects.GivenUp)
            {
                pending.Complete(givenUp, FindLeaderNode());
            }

            effects.Clear();
            if (isWritten)
            {
                AwaitFlush(flush, upTo, start);
            }
        }

        execution.SendNext();
    }

    /// <summary>Performs no further effects.</summary>
    public void Stop() => _isStopped = true;

    /// <summary>Finds the silo of the leader.</summary>
    /// <returns>Its name; null if the node knows no leader.</returns>
    public string? FindLeaderNode() => node.Status.Leader is { } leader ? peers.FindNode(leader) : null;

    /// <summary>Replies to proposed configurations, which the replica grain does not execute. Their tokens come last.</summary>
    private void CompleteChanges(List<Delivery> deliveries)
    {
        for (var i = 0; i < deliveries.Count; i++)
        {
            if (deliveries[i] is { Entry.Configuration: not null, Tokens.Count: > 0 } change)
            {
                foreach (var token in change.Tokens.Skip(change.Entry.Proposals.Length))
                {
                    pending.Complete(token, GroupReply.Answered([], change.Entry.TimeMs));
                }

                deliveries[i] = change with { Tokens = [.. change.Tokens.Take(change.Entry.Proposals.Length)] };
            }
        }
    }

    private void AwaitFlush(Task flush, long upTo, Slot start)
    {
        if (flush.IsCompletedSuccessfully)
        {
            Persisted(upTo, start);
        }
        else
        {
            _ = PersistAsync(flush, upTo, start);
        }
    }

    private void Persisted(long upTo, Slot start)
    {
        node.Persisted(upTo);
        if (start > Slot.None)
        {
            snapshots.DeleteOlder(start);
        }
    }

    private async Task PersistAsync(Task flush, long upTo, Slot start)
    {
        try
        {
            await flush;
            if (!_isStopped)
            {
                Persisted(upTo, start);
                Run();
            }
        }
        catch (Exception cause)
        {
            fail(cause);
        }
    }
}
