using Csmr.Composition.Plans;
using Csmr.Grains.Administration;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Members;

/// <summary>When a replica counts as taking part, and when a group can do without one: what rolling updates rest on.</summary>
public sealed class DrainTests
{
    [Theory]
    [InlineData("leader", true, 7, null, true)]
    [InlineData("leader", false, 7, null, false)]
    [InlineData("follower", false, 7, 7L, true)]
    [InlineData("follower", false, 6, 7L, false)]
    [InlineData("follower", false, 7, null, false)]
    [InlineData("forming", false, 0, null, true)]
    [InlineData("none", false, 0, null, true)]
    [InlineData("removed", false, 0, null, true)]
    [InlineData("learner", false, 7, 7L, false)]
    [InlineData("outcast", false, 0, 7L, false)]
    [InlineData("candidate", false, 7, null, false)]
    [InlineData("starting", false, 0, 7L, false)]
    [InlineData("stopped", false, 7, 7L, false)]
    public void Replica_InThisRole_TakesPartOrNot(string role, bool isServing, long chosenUpTo, long? leaderChosenUpTo, bool takesPart) => Assert.Equal(
        takesPart,
        ReplicaWatch.ExplainAbsence(new ReplicaStatus { Role = role, IsServing = isServing, ChosenUpTo = chosenUpTo }, leaderChosenUpTo) is null);

    /// <summary>It is one until all have restarted, and a rolling update restarts the next one when this one is ready.</summary>
    [Fact]
    public void Replica_OfAGroupInMemoryThatHasForgotten_KeepsNobodyWaiting() =>
        Assert.Null(ReplicaWatch.ExplainAbsence(new ReplicaStatus { Role = "outcast" }, 7, Durability.Memory));

    [Fact]
    public void Replica_ThatDoesNotAnswer_DoesNotTakePart() => Assert.NotNull(ReplicaWatch.ExplainAbsence(null, 7));

    [Theory]
    [InlineData(null, 7L, true)]
    [InlineData("leader", null, true)]
    [InlineData("candidate", null, true)]
    [InlineData("pre-candidate", null, true)]
    [InlineData("follower", null, true)]
    [InlineData("follower", 7L, false)]
    [InlineData("learner", null, false)]
    [InlineData("outcast", null, false)]
    [InlineData("starting", null, false)]
    [InlineData("stopped", null, false)]
    public void Absence_InThisRole_MayBeALapseOrNot(string? role, long? leaderChosenUpTo, bool mayBe) =>
        Assert.Equal(mayBe, ReplicaWatch.MayBeLapse(role is null ? null : new ReplicaStatus { Role = role }, leaderChosenUpTo));

    /// <summary>A check each second: + passes, ? fails and may be a lapse, - fails and is none.</summary>
    [Theory]
    [InlineData("??+", "--+")]
    [InlineData("+??+??+", "+++++++")]
    [InlineData("+????+", "+++--+")]
    [InlineData("+-?+", "+--+")]
    public void Readiness_OnceReached_OutlastsAShortLapse(string checks, string expected)
    {
        var time = new SteppedTime();
        var steady = new SteadyReadiness(time);
        Assert.Equal(expected, string.Concat(checks.Select(check =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return steady.Note(check == '+', mayBeLapse: check == '?') ? '+' : '-';
        })));
    }

    /// <summary>An update replaces the next replica when this one has been ready for a while, so it would not end while somebody writes.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Followers_WhileOthersWrite_TakePart()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store());
        var load = AppendLoad.Start(cluster);
        await Task.WhenAll(Plans.Nodes.Select(async node =>
        {
            var view = cluster.ServicesOf(node).GetRequiredService<IClusterView>();
            var (seen, inARow) = (view.LocalReplicas, 0);
            await Until.TrueAsync(
                () =>
                {
                    var look = view.LocalReplicas;
                    inARow = ReferenceEquals(look, seen) ? inARow : look is { Absent.Count: 0 } ? inARow + 1 : 0;
                    seen = look;
                    return inARow >= 12;
                },
                $"twelve looks in a row find every replica of {node} taking part");
        }));
        await load.StopAsync();
        await load.CheckAsync();
    }

    [Fact]
    public void Chosen_ByTheLeader_IsWantedOfFollowersASecondLater()
    {
        var time = new SteppedTime();
        var chosen = new ChosenBefore(time);
        Assert.Null(chosen.Note(null));
        Assert.Equal(10, chosen.Note(10));
        for (var look = 1; look <= 40; look++)
        {
            time.Advance(TimeSpan.FromMilliseconds(50));
            var wanted = chosen.Note(10 + look);
            Assert.True(wanted <= Math.Max(10, 10 + look - 20), $"look {look}: {wanted}");
            Assert.True(wanted >= 10 + look - 41, $"look {look}: {wanted}");
        }

        // A new leader that knows less, and one that is not reached.
        Assert.Equal(5, chosen.Note(5));
        Assert.Null(chosen.Note(null));
    }

    [Theory]
    [InlineData("leader follower follower", "n3", true)]
    [InlineData("leader follower follower", "n1", true)]
    [InlineData("leader follower follower", "n4", true)]
    [InlineData("leader - follower", "n3", false)]
    [InlineData("leader - follower", "n2", true)]
    [InlineData("leader candidate follower", "n3", false)]
    [InlineData("leader outcast follower", "n3", false)]
    [InlineData("leader follower", "n2", false)]
    [InlineData("leader follower learner", "n1", false)]
    [InlineData("leader follower follower learner", "n4", true)]
    [InlineData("leader follower follower learner", "n3", true)]
    [InlineData("leader - - follower follower", "n4", false)]
    [InlineData("leader - follower follower follower", "n4", true)]
    [InlineData("leader", "n1", true)]
    [InlineData("leader leaving follower", "n3", false)]
    [InlineData("leader leaving leaving", "n2", false)]
    [InlineData("leader leaving follower", "n2", true)]
    [InlineData("leader leaving follower follower follower", "n4", true)]
    [InlineData("leader leaving leaving follower follower", "n4", false)]
    public void Group_WithoutTheVotersOfANode_HasAMajorityOrNot(string roles, string node, bool can)
    {
        var replicas = roles.Split(' ').Select(static (role, index) => new ReplicaEntry(
            new ReplicaId(index), $"n{index + 1}", IsWitness: false, IsReachable: role != "-", role switch
            {
                "-" => null,
                "leaving" => new ReplicaStatus { Role = "follower", IsLeaving = true },
                _ => new ReplicaStatus { Role = role },
            }));
        Assert.Equal(can, Drain.HasMajorityWithout(new GroupStatus(new GroupId("g"), "n1", [.. replicas]), node));
    }

    [Fact]
    public async Task Nodes_ThatGetTheirSignalsAtOnce_StopOneAfterAnother()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store());
        var views = Plans.Nodes.ToDictionary(static node => node, node => new CountedView(cluster.ServicesOf(node).GetRequiredService<IClusterView>()));
        var waiting = Plans.Nodes.ToDictionary(node => Drain.WaitForMajorityAsync(views[node], AdminOf(node), node, TimeSpan.FromMinutes(2), TextWriter.Null));
        while (waiting.Count > 0)
        {
            var ended = await Task.WhenAny(waiting.Keys);
            await ended;
            waiting.Remove(ended, out var node);
            var looks = waiting.Values.ToDictionary(static other => other, other => views[other].Looks);
            await Until.TrueAsync(
                () => waiting.Keys.Any(static other => other.IsCompleted) || looks.All(before => views[before.Key].Looks >= before.Value + 3),
                "the others look again");
            Assert.DoesNotContain(waiting.Keys, static other => other.IsCompleted);

            // The node is back.
            AdminOf(node!).AnnounceStop(isLeaving: false);
        }

        IClusterAdmin AdminOf(string node) => cluster.ServicesOf(node).GetRequiredService<IClusterAdmin>();
    }

    private sealed class CountedView(IClusterView view) : IClusterView
    {
        private int _looks;

        public int Looks => Volatile.Read(ref _looks);

        public bool IsReady => view.IsReady;

        public bool TakesCalls => view.TakesCalls;

        public LocalReplicaStatus? LocalReplicas => view.LocalReplicas;

        public Task<ClusterStatus> GetStatusAsync(CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref _looks);
            return view.GetStatusAsync(cancellationToken);
        }

        public Task<GroupStatus?> GetGroupAsync(GroupId group, CancellationToken cancellationToken = default) => view.GetGroupAsync(group, cancellationToken);
    }
}
