using Csmr.Replication.Paxos;

namespace Csmr.Unit.Tests.Replication;

public sealed class SnapshotFetcherTests
{
    /// <summary>The balancer has replaced all first members, and the leader dies before the new replica has its snapshot.</summary>
    [Fact]
    public void NewReplica_ThatKnowsOnlyRemovedMembers_AsksTheNextLeader()
    {
        Member[] first = [new(new ReplicaId(0)), new(new ReplicaId(1)), new(new ReplicaId(2))];
        var options = new NodeOptions
        {
            Cluster = "test", Group = new GroupId("g"), Self = new ReplicaId(6), Members = first, Incarnation = 1, Seed = 1,
        };
        var (asked, needed) = (new HashSet<int>(), new Slot(100));
        var configurations = new Configurations(GroupConfiguration.Initial(first), options);
        var fetcher = new SnapshotFetcher(options, configurations, new Effects(), (to, _) => asked.Add(to.Ordinal), () => needed);

        fetcher.Need(needed, leader: new ReplicaId(3));
        fetcher.Need(needed, leader: new ReplicaId(4));
        fetcher.Need(needed, leader: null);
        for (var tick = 0; tick < 20 * options.ResendTicks; tick++)
        {
            fetcher.OnTick();
        }

        Assert.Equal([0, 1, 2, 4], asked.Order());
    }
}
