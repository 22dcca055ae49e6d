using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;

namespace Csmr.Cluster.Tests.Atomic;

/// <summary>A group that is only its replicated state.</summary>
internal sealed class LoneGroup
{
    private static readonly GroupConfiguration Raised =
        GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, MachineDefinition.FirstVersion);

    private readonly WireWriter _writer = new();

    public LoneGroup(GroupPlan plan)
    {
        Machine = new ReplicatedMachine(plan.Shards[0].Machine, plan.Shards[0].Settings, limits: null, plan.Id, new CompositeLanguage());
        Id = plan.Id;
        Machine.Apply(Machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(1_000_000, Raised)), null);
    }

    public GroupId Id { get; }

    public ReplicatedMachine Machine { get; }

    public CommandReply Submit(Command command)
    {
        _writer.Clear();
        CommandBatch.Write([command], _writer);
        return CommandBatch.ReadReplies(Apply(_writer.ToArray()), 1)[0];
    }

    public void SendTo(LoneGroup other) => Apply(ReplicatedMachine.PackReceived(other.Id, Deliver(other)));

    /// <summary>Gives its messages to another group, and returns how many that group has received.</summary>
    public long Deliver(LoneGroup other) => ReplicatedMachine.ReadReceived(other.Apply(Machine.PackOutgoing(other.Id, 0, int.MaxValue)));

    private byte[] Apply(byte[] proposal)
    {
        var replies = new List<byte[]>();
        Machine.Apply(Machine.AppliedUpTo.Next, new Entry(1_000_000, [proposal]), replies);
        return replies[0];
    }
}
