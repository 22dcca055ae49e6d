using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Unit.Tests.Tables;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>Two replicas on one log. Only the leader is asked for messages, and a new leader comes from a snapshot.</summary>
internal sealed class PeerGroup
{
    private readonly ReplicatedMachine _follower;
    private readonly IBuilds? _builds;
    private DiskReplica? _onDisk;

    public PeerGroup(GroupPlan plan, int level, IBuilds? builds = null)
    {
        Plan = plan;
        _builds = builds;
        (Leader, _follower) = (Create(), Create());
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        Apply(Entry.Read(Entry.Pack(1, raised)));
    }

    public GroupPlan Plan { get; }

    public ReplicatedMachine Leader { get; private set; }

    public bool IsDown { get; set; }

    /// <summary>The proposals that are on their way to it.</summary>
    public List<byte[]> Coming { get; } = [];

    public List<StateCut> Cuts { get; } = [];

    /// <summary>The size of its log.</summary>
    public long LogBytes { get; private set; }

    public List<byte[]> Apply(Entry entry)
    {
        LogBytes += entry.Proposals.Sum(static proposal => (long)proposal.Length);
        var replies = new List<byte[]>();
        Leader.Apply(Leader.AppliedUpTo.Next, entry, replies);
        _follower.Apply(Leader.AppliedUpTo, entry, replies: null);
        _onDisk?.Follow(Leader, entry, replies);
        Cuts.AddRange(Leader.TakeCuts());
        return replies;
    }

    /// <summary>TB4: from now on, a replica on disk must give the same answers.</summary>
    public void AddReplicaOnDisk(int seed)
    {
        _onDisk = new DiskReplica(Create, seed);
        _onDisk.Receive(Leader);
    }

    /// <summary>Whether the plan gives it a key.</summary>
    public bool Has(string key) => (Plan.Shards[0].Function?.FindPartition(key) ?? 0) == Plan.Shards[0].Part;

    public IEnumerable<StateItem> ListItems(string checkpoint) => Cuts.Single(cut => cut.Id == checkpoint).Parts
        .Where(static part => !StateCut.IsOriginalGroup(part, out _))
        .SelectMany(static part => StateCut.ReadItems(part));

    public void Restart()
    {
        var snapshot = new WireWriter();
        Leader.Capture().Write(snapshot);
        Leader = Create();
        using var stream = new MemoryStream(snapshot.ToArray());
        Leader.Restore(stream, pieceBytes: 61);
        Assert.Equal(_follower.Digest(), Leader.Digest());
    }

    private ReplicatedMachine Create() => new(GroupCode.Of(Plan), Plan.Id, new CompositeLanguage(), _builds);
}
