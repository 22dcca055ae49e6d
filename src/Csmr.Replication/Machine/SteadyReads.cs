using Csmr.Machines;
using Csmr.Replication.Multicast;

namespace Csmr.Replication.Machine;

/// <summary>Answers each <see cref="SteadyRead"/> of one replica. Its marks are no replicated state.</summary>
internal sealed class SteadyReads(Executor executor)
{
    private const int MarksMax = 256;

    // For each marked slot, a mark of each machine of a service. No undecided write was pending at such a slot.
    private readonly OrderedDictionary<(GroupId? Shard, Slot Slot), IndexMark[]> _marks = [];

    public CommandReply Answer(SteadyRead read, AtomicMulticast multicast, in ApplyContext last)
    {
        var code = executor.Shards.FindCode(executor.FindShard(read.Query));
        IIndexedStateMachine[] machines =
        [
            .. executor.Locations.Machines.Where(one => ReferenceEquals(executor.Shards.FindCode(one.OriginalGroup), code))
                .Select(static one => one.Machine).OfType<IIndexedStateMachine>(),
        ];
        if (executor.Read(read.Query, out _) is not { Operation.Spread.UsesOnlyIndex: true } query
            || Array.Exists(machines, machine => machine.IsBuilding(query.Operation.Name))
            || multicast.MustBeOrdered(read.Query))
        {
            return CommandReply.Of(CommandReplyKind.MustBeOrdered);
        }

        var isSteady = IsSteady(machines, query, (code?.Shard, read.Since), last.Slot);
        _marks.TryAdd((code?.Shard, last.Slot), Array.ConvertAll(machines, static machine => machine.MarkIndexes()));
        if (_marks.Count > MarksMax)
        {
            _marks.RemoveAt(0);
        }

        var outcome = isSteady ? executor.Execute(read.Query, last, isRead: true) : SteadyRead.Changed;
        return new CommandReply(CommandReplyKind.Executed, last.Slot, outcome);
    }

    private bool IsSteady(IIndexedStateMachine[] machines, Invocation query, (GroupId? Shard, Slot Slot) since, Slot now)
    {
        try
        {
            return _marks.TryGetValue(since, out var marks) && marks.Length == machines.Length
                && (since.Slot == now || machines.Zip(marks).All(pair => pair.First.HasKeptAnswer(query, pair.Second)));
        }
        catch (Exception exception) when (exception is not InvariantBrokenException)
        {
            // The same query meets the defect in the log, and is answered there.
            return false;
        }
    }
}
