using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;
using Csmr.Unit.Tests.Tables;

namespace Csmr.Unit.Tests.Changes;

/// <summary>
/// Three replicas of a store on one log. The first has room for all changes. The second has little room, and restarts from snapshots. The
/// third keeps no changes, takes no short cut (OP7), and gets the messages of an entry as one bundle (M14). If the machine has maps, a
/// fourth replica lives on disk.
/// </summary>
internal sealed class FollowedGroup
{
    private readonly GroupPlan _plan;
    private readonly IBuilds? _builds;
    private readonly ReplicatedMachine[] _replicas;
    private readonly DiskReplica? _onDisk;

    public FollowedGroup(GroupPlan plan, long timeMs = 1_000_000, IBuilds? builds = null, bool hasFollowers = true)
    {
        (_plan, TimeMs) = (plan, timeMs);
        _builds = builds;
        _replicas = hasFollowers ? [Create(1 << 20), Create(48), Create(0)] : [Create(1 << 20)];
        _onDisk = hasFollowers && Leader.HasMaps()
            ? new DiskReplica(() => Create(48), seed: plan.Id.Name.Sum(static letter => letter))
            : null;
        Apply(Entry.Read(Entry.Pack(TimeMs, GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, MachineDefinition.FirstVersion))));
    }

    public GroupId Id => _plan.Id;

    public long TimeMs { get; private set; }

    public ReplicatedMachine Leader => _replicas[0];

    public bool HasEqualReplicas
    {
        get
        {
            _onDisk?.RequireSame(Leader);
            return _replicas.DistinctBy(static replica => replica.Digest()).Count() == 1;
        }
    }

    public static byte[] Pack(Command command)
    {
        var writer = new WireWriter();
        CommandBatch.Write([command], writer);
        return writer.ToArray();
    }

    public void Apply(params ReadOnlyMemory<byte>[] proposals) => Apply(new Entry(TimeMs += 100, proposals));

    public void RestartSecond()
    {
        var snapshot = new WireWriter();
        Leader.Capture().Write(snapshot);
        (_replicas[1] = Create(48)).Restore(snapshot.ToArray());
        _onDisk?.Receive(Leader);
    }

    public Outcome Read(int replica, byte[] packed) => ReadReply(replica, packed).Outcome!;

    public CommandReply ReadReply(int replica, byte[] packed)
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads([packed], writer);
        return CommandBatch.ReadReplies(_replicas[replica].Read(writer.ToArray()), 1)[0];
    }

    public ChangePage Ask(int replica, ChangeQuery query) => ChangePage.Read(Read(replica, query.Pack()).Fields[0].AsJson());

    private static Entry Bundle(Entry entry)
    {
        var commands = entry.Proposals.TakeWhile(static proposal => !Channels.IsBatch(proposal)).ToArray();
        var batches = entry.Proposals[commands.Length..];
        return batches.Length > 1 && Array.TrueForAll(batches, Channels.IsBatch)
            ? new Entry(entry.TimeMs, [.. commands, ChannelBundle.Pack(Array.ConvertAll(batches, static batch => batch.ToArray()))])
            : entry;
    }

    private void Apply(Entry entry)
    {
        var replies = new List<byte[]>();
        foreach (var replica in _replicas)
        {
            replica.Apply(replica.AppliedUpTo.Next, replica == _replicas[^1] ? Bundle(entry) : entry, replica == Leader ? replies : null);
        }

        _onDisk?.Follow(Leader, entry, replies);
    }

    private ReplicatedMachine Create(int changeBytes)
    {
        ICompositeLanguage language = changeBytes > 0 ? new CompositeLanguage() : new ParsingLanguage();
        var machine = new ReplicatedMachine(GroupCode.Of(_plan), _plan.Id, language, _builds);
        machine.Writes.Changes = changeBytes > 0 ? new ChangeHistory(changeBytes) : null;
        return machine;
    }
}
