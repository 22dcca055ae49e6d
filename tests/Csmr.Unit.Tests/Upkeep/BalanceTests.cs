using Csmr.Administration.Balancing;
using Csmr.Composition.Plans;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Composition;

namespace Csmr.Unit.Tests.Upkeep;

/// <summary>The rules Z1 to Z6.</summary>
public sealed class BalanceTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        nodes: [n1, n2, n3]
        verify: {minutes: 3}
        balance: {leaders: spread, deadMinutes: 2, splitMib: 64, drain: [], zones: {a: [n1, n2], b: [n3]}}
        services:
          store: {machine: kv, partitions: {hash: {groups: 1}}, spares: 2}
        expose: [store]
        """;

    [Fact]
    public void Replicas_UnderFaultsAndTwoBalancers_AreRepairedAndComeToRest() => Simulate([.. Enumerable.Range(1, 40)]);

    [Fact]
    [Trait("Long", "seeds")]
    public void Replicas_WithManySeeds_AreRepairedAndComeToRest() => Simulate(FurtherSeeds.After(40, seeds: 80));

    [Fact]
    public void Leaders_OfEqualGroups_AreSpreadEvenly_AndNoiseDoesNotMoveThem()
    {
        foreach (var (seed, nodes, groups) in Enumerable.Range(1, 20).SelectMany(static seed => new[] { (seed, 6, 6), (seed, 3, 4) }))
        {
            var run = new LoadSimulation((ulong)seed, nodes, groups, spares: 0, [.. Enumerable.Repeat(1000.0, groups)]);
            run.Run(TimeSpan.FromMinutes(3));
            var moves = run.LeaderMoves;
            run.Run(TimeSpan.FromMinutes(10));

            Assert.Equal((nodes == groups ? 1 : 1.5, moves), (run.Skew, run.LeaderMoves));
        }
    }

    [Fact]
    public void Leaders_OfManyIdleGroups_AreSpreadByNumber()
    {
        var run = new LoadSimulation(1, nodes: 3, groups: 60, spares: 0, [.. Enumerable.Repeat(0.001, 60)]);
        run.Run(TimeSpan.FromSeconds(30));

        Assert.InRange(run.Skew, 1, 1.3);
    }

    [Fact]
    public void Keys_WithZipfOverFourRanges_AreSplitUntilNoNodeIsBusy()
    {
        for (var seed = 1UL; seed <= 3; seed++)
        {
            var run = new LoadSimulation(
                seed, nodes: 4, groups: 4, spares: 5, [.. Enumerable.Range(1, 400).Select(static rank => 3000 / Math.Pow(rank, 0.99))]);
            run.Run(TimeSpan.FromMinutes(4));
            Assert.Equal((0, true), (run.Splits, run.Skew > 3));
            run.Run(TimeSpan.FromMinutes(26));
            var steps = (run.Splits, run.LeaderMoves);
            run.Run(TimeSpan.FromMinutes(30));

            Assert.InRange(run.Skew, 1, 1.3);
            Assert.Equal(steps, (run.Splits, run.LeaderMoves));
        }
    }

    [Theory]
    [InlineData(3, new[] { 9000.0, 10, 10 }, "nearly all calls are for one key")]
    [InlineData(1, new[] { 4000.0, 4000, 10 }, "too few spare groups are empty")]
    public void HotGroup_ThatCannotBeSplit_IsAnObstacle(int spares, double[] calls, string obstacle)
    {
        var run = new LoadSimulation(1, nodes: 3, groups: 1, spares, calls);
        run.Run(TimeSpan.FromMinutes(6));

        Assert.Equal(0, run.Splits);
        Assert.Contains(obstacle, Assert.Single(run.Obstacles), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(64, 0, 0, null)]
    [InlineData(100, 10, 0, "store.0: move the keys from \"m\" on into store.spare1 (the group has 100 MiB)")]
    [InlineData(100, 10, 20, "store.0: move the keys from \"m\" on into store.spare0 (the group has 100 MiB)")]
    [InlineData(100, 15, 20, "store.0: the group has 100 MiB, but no spare group has room. Raise 'spares' of service store")]
    public void LargeGroup_MovesHalfIntoTheSmallestSpareWithRoom(long mib, long first, long second, string? expected)
    {
        var half = new KeyPart(new GroupId("store.0"), "m", null, 0.5);
        KeysView[] keys = [new(mib << 20, false, half), new(first << 20, first > 0), new(second << 20, second > 0)];
        var view = View();
        var (step, obstacles) =
            BalancePlanner.Decide(view with { Groups = [.. view.Groups.Zip(keys, static (group, own) => group with { Keys = own })] });

        Assert.Equal(expected, step is null ? obstacles.SingleOrDefault() : $"{step.Group.Id}: {step.Action} ({step.Reason})");
    }

    [Fact]
    public void Group_WhoseReplicasDiffer_GetsNoReplicaAndLosesNone()
    {
        var view = View();
        view = view with { Nodes = [view.Nodes[0] with { IsDrained = true }, .. view.Nodes.Skip(1), new NodeView("n4", IsUp: true)] };
        var added = view with { Groups = [view.Groups[0]] };
        added = BalancePlanner.Decide(added).Step!.Apply(added);
        foreach (var differing in new[] { view, added }.Select(static one => one with { Groups = [WithSuspects(one.Groups[0], "n2")] }))
        {
            var (step, obstacles) = BalancePlanner.Decide(differing);
            Assert.Equal((null, "store.0: n1 is drained, but the replicas differ. See: csmr verify store.0"),
                (step, Assert.Single(obstacles)));
        }
    }

    [Fact]
    public void Leader_OfAGroupWhoseReplicasDiffer_Stays()
    {
        var view = View();
        view = view with { Groups = [.. view.Groups.Select(static group => group with { Load = 100 })] };
        Assert.IsType<LeaderStep>(BalancePlanner.Decide(view).Step);
        Assert.Null(BalancePlanner.Decide(view with { Groups = [.. view.Groups.Select(static one => WithSuspects(one, "n2"))] }).Step);
    }

    [Fact]
    public void Leader_GoesToNoReplicaThatHangs()
    {
        var view = View();
        var groups = view.Groups.Select(static group => group with
        {
            Load = 100,
            Members = [.. group.Members.Select(member => member with { IsHanging = member.Node != group.Leader })],
        });
        Assert.Null(BalancePlanner.Decide(view with { Groups = [.. groups] }).Step);
    }

    [Fact]
    public void DeadSuspect_IsRemovedBeforeItIsReplaced_UnlessAnotherSuspectLives()
    {
        var view = View();
        var members = view.Groups[0].Members;
        var group = view.Groups[0] with { Members = [.. members.Take(2), members[2] with { SilentFor = TimeSpan.FromHours(1) }] };
        view = view with { Nodes = [.. view.Nodes, new NodeView("n4", IsUp: true)], Groups = [WithSuspects(group, "n3")] };
        var removal = Assert.IsType<RemoveStep>(BalancePlanner.Decide(view).Step);
        Assert.Equal("r2@n3 has been silent for 60 min, and its state has differed", removal.Reason);
        Assert.IsType<AddStep>(BalancePlanner.Decide(removal.Apply(view)).Step);

        var (step, obstacles) = BalancePlanner.Decide(view with { Groups = [WithSuspects(group, "n2", "n3")] });
        Assert.Null(step);
        Assert.EndsWith("but the replicas differ. See: csmr verify store.0", Assert.Single(obstacles), StringComparison.Ordinal);
    }

    [Fact]
    public void Replicas_OfAServerThatHasNotToldItsZoneYet_AreNeitherSpreadNorRemoved()
    {
        // Each group is on n1 to n3. N3 and the empty n4 are both in zone c.
        var view = View();
        NodeView[] nodes = [new("n1", IsUp: true, "a"), new("n2", IsUp: true, "b"), new("n3", IsUp: false), new("n4", IsUp: true, "c")];
        view = view with { Settings = view.Settings with { SpreadsLeaders = false }, Nodes = nodes };
        Assert.Null(BalancePlanner.Decide(view).Step);

        var grown = view.With(view.Groups[0] with { Members = [.. view.Groups[0].Members, new MemberView(new ReplicaId(3), "n4")] });
        Assert.Null(BalancePlanner.Decide(grown).Step);

        nodes[2] = new NodeView("n3", IsUp: true, "c");
        Assert.Equal("n3", Assert.IsType<RemoveStep>(BalancePlanner.Decide(grown).Step).Member.Node);
    }

    [Fact]
    public void Report_NamesTheNextSteps_AndTheGroupsThatOneZoneStops()
    {
        var view = View();
        view = view with { Nodes = [.. view.Nodes, new NodeView("n4", IsUp: true, "c")], Groups = [view.Groups[0]] };
        var report = BalanceReport.Of(view, isOn: true, "n1", split: null, []);

        Assert.Equal(["store.0"], report.ZoneRisks);
        Assert.Equal(
            ["add a replica on n4: zone a has 2 of the group's replicas",
                "verify, then remove r1@n2: the group has 4 of 3 replicas, and n2 has 1 replica"],
            report.Next.Select(static step => $"{step.Action}: {step.Reason}"));
    }

    [Fact]
    public void DrainedWitness_GetsTheNodeOfASurplusReplica()
    {
        var plan = ShippedCompiler.CompileText(Manifest.Replace("spares: 2", "witnesses: 1", StringComparison.Ordinal)).Plan!;
        NodeView[] nodes = [.. Enumerable.Range(1, 4).Select(static i => new NodeView($"n{i}", IsUp: true, IsDrained: i == 4))];
        MemberView[] members = [.. nodes.Select(static (node, i) => new MemberView(new ReplicaId(i), node.Name, node.IsDrained))];

        var steps = BalancePlanner.Forecast(new BalanceView(plan.Balance!, nodes, [new GroupView(plan.Groups[0], "n1", 0, members)]));

        Assert.Equal(["verify, then remove r1@n2", "add a witness on n2", "remove r3@n4"], steps.Select(static step => step.Action));
    }

    [Fact]
    public void DeadWitness_IsReplaced_WhileADrainedReplicaWaitsForIt()
    {
        var plan = ShippedCompiler.CompileText(Manifest.Replace("spares: 2", "witnesses: 1", StringComparison.Ordinal)).Plan!;
        NodeView[] nodes = [.. Enumerable.Range(1, 5).Select(static i => new NodeView($"n{i}", IsUp: i != 4, IsDrained: i == 3))];
        MemberView[] members = [.. nodes[..4].Select(static (node, i) => new MemberView(new ReplicaId(i), node.Name))];
        members[3] = members[3] with { IsWitness = true, SilentFor = plan.Balance!.DeadAfter };

        var steps = BalancePlanner.Forecast(new BalanceView(plan.Balance, nodes, [new GroupView(plan.Groups[0], "n1", 0, members)]));

        Assert.Equal(["add a witness on n5", "remove r3@n4", "verify, then remove r2@n3"], steps.Select(static step => step.Action));
    }

    [Fact]
    public void Manifest_GivesItsSettings_AndTheDefaults()
    {
        var plan = ShippedCompiler.CompileText(Manifest).Plan!;

        Assert.Equal(new VerifySettings { Period = TimeSpan.FromMinutes(3), Repairs = true }, plan.Verify);
        Assert.Equal(
            (true, true, TimeSpan.FromMinutes(2), 64L << 20, 2500, "b"),
            (plan.Balance!.MovesReplicas, plan.Balance.SpreadsLeaders, plan.Balance.DeadAfter, plan.Balance.SplitBytes,
                plan.Balance.HotCalls, plan.Balance.Zones["n3"]));
        Assert.Equal(["store.spare0", "store.spare1"], plan.Groups.Where(static group => group.IsSpare)
            .Select(static group => group.Id.Name));
    }

    private static void Simulate(int[] seeds)
    {
        var runs = FurtherSeeds.Run(seeds, static seed =>
        {
            var run = new BalanceSimulation((ulong)seed);
            run.RunWithFaults(rounds: 150);
            run.Settle();
            run.RunWithRestarts(rounds: 40);
            return run;
        });

        Assert.InRange(runs.Sum(static run => run.Steps), 20 * seeds.Length, int.MaxValue);
        Assert.InRange(runs.Sum(static run => run.Refusals), 5 * seeds.Length, int.MaxValue);
    }

    private static GroupView WithSuspects(GroupView group, params string[] nodes) =>
        group with { Members = [.. group.Members.Select(member => member with { IsSuspect = nodes.Contains(member.Node) })] };

    private static BalanceView View()
    {
        var plan = ShippedCompiler.CompileText(Manifest).Plan!;
        return new BalanceView(
            plan.Balance!,
            [.. plan.Nodes.Select(node => new NodeView(node, IsUp: true, plan.Balance!.Zones[node]))],
            [.. plan.Groups.Select(static group =>
                new GroupView(group, "n1", 0, [.. group.Replicas.Select(static one => new MemberView(one.Id, one.Node))]))]);
    }
}
