using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;

namespace Csmr.Client.InMemory;

/// <summary>A group with one replica and no log: each proposal is an entry, and is applied at once. Not thread-safe.</summary>
internal sealed class MemoryGroup
{
    private readonly WireWriter _writer = new();

    /// <summary>Creates the machine in its first state, and at its newest version.</summary>
    public MemoryGroup(GroupPlan plan, long timeMs, Action<string, Exception, string?> failed)
    {
        Machine = new ReplicatedMachine(GroupCode.Of(plan), plan.Id, new CompositeLanguage(), builds: null) { Failed = failed };
        Machine.Writes.Changes = plan.IsFollowed ? new ChangeHistory() : null;
        var version = plan.Definition is { IsPartOfPlatform: false } own ? own.Version : MachineDefinition.FirstVersion;
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, version);
        Machine.Apply(Machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(timeMs, raised)), replies: null);
    }

    public ReplicatedMachine Machine { get; }

    /// <summary>Sets the time of the next entries and reads. It does not go back.</summary>
    public void Advance(long timeMs)
    {
        if (timeMs > Machine.TimeMs)
        {
            Machine.Apply(Machine.AppliedUpTo.Next, new Entry(timeMs, []), replies: null);
        }
    }

    /// <summary>Returns the reply to the proposal.</summary>
    public byte[] Apply(byte[] proposal)
    {
        var replies = new List<byte[]>(1);
        Machine.Apply(Machine.AppliedUpTo.Next, new Entry(Machine.TimeMs, [proposal]), replies);
        return replies[0];
    }

    public CommandReply Submit(Command command, TimeSpan retention)
    {
        CommandBatch.Write([command with { ExpiresAtMs = Machine.TimeMs + (long)retention.TotalMilliseconds }], _writer);
        return CommandBatch.ReadReplies(Apply(_writer.ToArray()), 1)[0];
    }

    public CommandReply Read(byte[] invocation)
    {
        CommandBatch.WriteReads([invocation], _writer);
        return CommandBatch.ReadReplies(Machine.Read(_writer.ToArray(), Machine.TimeMs), 1)[0];
    }
}
