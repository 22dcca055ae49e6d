using Csmr.Composition.Plans;
using Csmr.Grains.Administration;
using Csmr.Grains.Routing;
using Csmr.TestKit.Simulation;

namespace Csmr.Cluster.Tests.Members;

/// <summary>The rule G11, in a model of one group. The rollout goes on as soon as the restarted server is ready.</summary>
public sealed class RolloutGuardTests
{
    private const long Slots = 10;

    private static readonly GroupPlan Group = Plans.Store().Groups[0];

    private enum Stage
    {
        Asking,
        Outcast,
        Removed,
        Learner,
        Replaying,
        Done,
    }

    [Fact]
    public void Rollout_OntoAnyDisksAndBuilds_KeepsAWorkingReplica_AndEndsAfterTheNamedRepairs() =>
        Assert.Contains(
            FurtherSeeds.Run(Enumerable.Range(1, 300), static seed => new Rollout(seed, blindAt: null).Run()),
            static repairs => repairs > 0);

    /// <summary>The planted defects: at one stage, readiness looks only at the log.</summary>
    [Theory]
    [InlineData(nameof(Stage.Asking))]
    [InlineData(nameof(Stage.Removed))]
    [InlineData(nameof(Stage.Replaying))]
    [InlineData(nameof(Stage.Done))]
    public void Readiness_ThatLooksOnlyAtTheLog_IsCaught(string stage) => Assert.Contains(
        "G11",
        Assert.Throws<SeedException>(
            () => FurtherSeeds.Run(Enumerable.Range(1, 300), seed => new Rollout(seed, Enum.Parse<Stage>(stage)).Run())).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("forming", "down down", true)]
    [InlineData("forming", "forming none", true)]
    [InlineData("forming", "silent down", false)]
    [InlineData("forming", "starting forming", false)]
    [InlineData("outcast", "outcast outcast", true)]
    [InlineData("outcast", "outcast down", false)]
    [InlineData("outcast", "outcast stopped", false)]
    [InlineData("stopped", "follower follower", false)]
    public void EmptyServer_WithoutALeader_IsReadyOnlyIfItsGroupIsNewOrLost(string own, string others, bool isReady)
    {
        var peers = others.Split(' ').Select(static (role, i) =>
            new PeerAnswer($"n{i + 1}", role is "down" or "silent" ? null : new ReplicaStatus { Role = role }, role == "silent"));
        var guard = new RolloutGuard("n3", Group, hasEmptyDisk: true);
        Assert.Equal(isReady, guard.Explain(new ReplicaStatus { Role = own }, chosenUpTo: null, [.. peers]) is null);
    }

    /// <summary>The group is to grow, an operator has shrunk it, or the server is a new node.</summary>
    [Theory]
    [InlineData("n3", true, 1)]
    [InlineData("n3", false, 2)]
    [InlineData("n4", true, 2)]
    public void Server_ThatHasLostNoReplica_IsReadyWithoutOne(string node, bool hasEmptyDisk, int voters)
    {
        var leader = new ReplicaStatus { Role = "leader", Members = [.. Enumerable.Range(0, voters).Select(static id => Member(id))] };
        Assert.Null(new RolloutGuard(node, Group, hasEmptyDisk).Explain(new ReplicaStatus { Role = "none" }, Slots, [new("n1", leader)]));
    }

    [Fact]
    public void Follower_ThatLagsAfterItsReplay_StaysReady()
    {
        var guard = new RolloutGuard("n1", Group, hasEmptyDisk: false);
        var own = new ReplicaStatus { Role = "follower", Replica = 0, Members = [Member(0)], ChosenUpTo = 10, AppliedUpTo = 4 };
        Assert.Equal("replays its log: slot 4 of 10", guard.Explain(own, 10, []));
        Assert.Null(guard.Explain(own with { ChosenUpTo = 90, AppliedUpTo = 10 }, 90, []));
    }

    private static MemberEntry Member(int id, bool isLearner = false) => new(id, $"n{id + 1}", IsWitness: false, isLearner);

    private sealed class Server(int id)
    {
        public int Id => id;

        public Stage Stage { get; set; } = Stage.Done;

        public string Running { get; set; } = "b0";

        public HashSet<string> Builds { get; } = ["b0"];
    }

    private sealed class Rollout(int seed, Stage? blindAt)
    {
        private readonly SimulationRandom _random = new((ulong)seed);
        private readonly Server[] _servers = [new(0), new(1), new(2)];
        private string _named = "b0";

        /// <summary>Rolls two builds out, and returns the number of repairs.</summary>
        public int Run()
        {
            var repairs = 0;
            foreach (var build in (string[])[$"b{_random.Below(2)}", $"b{_random.Below(3)}"])
            {
                var wiped = 0;
                foreach (var server in _servers)
                {
                    var wipes = _random.Chance(600);
                    wiped += wipes ? 1 : 0;
                    if (Restart(server, build, wipes) is { } reason)
                    {
                        Assert.True(wiped > 1, "one lost disk stops the rollout");
                        Assert.StartsWith($"lacks build {_named},", reason, StringComparison.Ordinal);
                        Assert.Null(Restart(server, _named, wipes: false));
                        Assert.Null(Restart(server, build, wipes: false));
                        repairs++;
                    }
                }

                Assert.Equal(build, _named);
            }

            return repairs;
        }

        private bool Works(Server server) => server.Stage == Stage.Done && server.Builds.Contains(_named);

        private string? Restart(Server server, string build, bool wipes)
        {
            var others = Array.FindAll(_servers, other => other != server);
            Assert.True(others.Any(Works) && others.All(static other => other.Stage > Stage.Learner), "G11: the rollout stops the group");
            server.Builds.RemoveWhere(_ => wipes);
            server.Builds.Add(build);
            (server.Stage, server.Running) = (wipes ? Stage.Asking : Stage.Replaying, build);
            var (guard, reason) = (new RolloutGuard(Member(server.Id).Node, Group, wipes), (string?)"starting");
            for (var steps = 0; reason is not null && steps < 200; steps++)
            {
                var next = _servers[_random.Below(_servers.Length)];
                next.Stage += next.Stage == Stage.Done ? 0 : 1;
                _named = _servers.All(one => one.Running == build) ? build : _named;
                var own = Describe(server);
                PeerAnswer[] peers = [.. others.Select(other => new PeerAnswer(Member(other.Id).Node, Describe(other)))];
                reason = server.Stage == blindAt
                    ? ReplicaWatch.ExplainAbsence(own, Slots)
                    : guard.Explain(own, Slots, guard.NeedsPeers(own, Slots) ? peers : []);
            }

            return reason;
        }

        private ReplicaStatus Describe(Server server) => server.Stage switch
        {
            Stage.Asking => new ReplicaStatus { Role = "forming" },
            Stage.Outcast => new ReplicaStatus { Role = "outcast" },
            Stage.Removed => new ReplicaStatus { Role = "none" },
            _ => new ReplicaStatus
            {
                Role = server.Stage == Stage.Learner ? "learner" : "follower",
                Replica = server.Id,
                Members = [.. _servers.Where(static one => one.Stage != Stage.Removed)
                    .Select(static one => Member(one.Id, one.Stage == Stage.Learner))],
                ChosenUpTo = Slots,
                AppliedUpTo = Works(server) ? Slots : 0,
                Code = new BuildStatus(server.Running, Named: null)
                    { Missing = server.Stage == Stage.Done && !Works(server) ? _named : null },
            },
        };
    }
}
