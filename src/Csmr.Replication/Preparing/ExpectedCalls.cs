using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;

namespace Csmr.Replication.Preparing;

/// <summary>Turns parallel execution on for a replica, and tells it which calls it will probably execute next.</summary>
public sealed class ExpectedCalls(ReplicatedMachine machine, IPreparingThreads threads)
{
    private readonly PreparedCalls _prepared = machine.Executor.PrepareWith(threads);

    /// <summary>Forgets the calls, so that their entries can leave the memory.</summary>
    public void Clear() => _prepared.Clear();

    /// <summary>Takes the next entries, and the batches of reads after them.</summary>
    public void Expect(IEnumerable<Delivery> deliveries, IEnumerable<byte[]> reads)
    {
        var entry = new CurrentEntry { Slot = machine.AppliedUpTo, TimeMs = machine.TimeMs };
        Clear();
        foreach (var delivery in deliveries)
        {
            (entry.Slot, entry.TimeMs) = (delivery.Slot, Math.Max(entry.TimeMs, delivery.Entry.TimeMs));
            var commands = delivery.Entry.Proposals.Where(static proposal => !ReplicatedMachine.IsChannelBatch(proposal))
                .SelectMany(proposal => ReceivedBatches.UnpackCommands(proposal, machine.Level));

            // The steps of an atomic call wait for other groups, so nobody knows their contexts yet.
            foreach (var command in commands.Where(static command => !command.IsComposite))
            {
                _prepared.Expect(command.Invocation, entry.GetContext(command));
            }
        }

        foreach (var read in reads.SelectMany(static batch => ReceivedBatches.UnpackReads(batch)))
        {
            _prepared.Expect(read, new ApplyContext(entry.Slot, entry.TimeMs, SessionId.None));
        }
    }
}
