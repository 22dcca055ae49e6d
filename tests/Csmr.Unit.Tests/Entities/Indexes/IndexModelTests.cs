using Csmr.Calls;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>IX1 to IX4, in groups without silos.</summary>
public sealed class IndexModelTests
{
    [Fact]
    public void Index_AfterEachRandomStep_FindsWhatAScanFinds() => Assert.Equal(
        ["built behind writes", "found", "moved", "new member", "restored", "rolled back", "waited"],
        FurtherSeeds.Run(Enumerable.Range(1, 4), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void Index_WithFurtherSeeds_FindsWhatAScanFinds() =>
        Assert.All(FurtherSeeds.Run(FurtherSeeds.After(4, seeds: 8), Walk), static seen => Assert.Contains("found", seen));

    [Fact]
    public void Query_BesideWritesThatAreRolledBack_SeesNoneOfThem()
    {
        var (store, counts) = (Fill().Store, new List<long>());
        for (var round = 0; round < 50; round++)
        {
            store.Call("set-two", new { one = $"k{round % 10}", other = $"k{round % 7}", stage = "closed", price = 1, second = 13 });
            store.Step();
            store.Call("count-lot-by-stage", new { stage = "open" }, answer => counts.Add(answer.Fields[0].AsLong()));
            store.Step();
        }

        store.Settle();
        Assert.Equal(Enumerable.Repeat(10L, 50), counts);
    }

    [Fact]
    public void NewIndex_WhileItIsBuilt_HoldsUpNoWriteAndNoOtherIndex()
    {
        var builds = Fill();
        var (store, spare) = (builds.Store, builds.Store.Groups[2]);
        store.Move(store.Groups[0].Id, "", null, spare.Id);
        builds.SwitchAll("both");

        Assert.True(store.Execute("set", new { key = "late", stage = "open", price = 1 }).IsDone);
        Assert.Equal(11, store.Execute("count-lot-by-stage", new { stage = "open" }).Fields[0].AsLong());
        Assert.Equal((true, false), (IsBuilding(spare, "count-lot-by-price"), IsBuilding(spare, "count-lot-by-stage")));
        while (builds.Tasks.RunNext())
        {
            // Each replica builds its own index.
        }

        Assert.False(IsBuilding(spare, "count-lot-by-price"));
        Assert.Equal(2, store.Execute("count-lot-by-price", new { price = 1 }).Fields[0].AsLong());
        Assert.Equal(0, builds.Tasks.Waits);
    }

    [Fact]
    public void Builds_ThatSortDifferently_MixNoPagesAndNoCursors()
    {
        var builds = Fill();
        var after = builds.Store.Execute("find-lot-by-stage", new { stage = "open", limit = 1 }).Fields[1].AsString();
        builds.Switch(builds.Store.Groups[0], "both");
        Assert.True(builds.Store.Execute("find-lot-by-stage", new { stage = "open", after }).IsDone);

        builds.Switch(builds.Store.Groups[0], "5");
        Assert.Equal("not-enabled", builds.Store.Execute("find-lot-by-stage", new { stage = "open" }).Code);

        builds.SwitchAll("5");
        Assert.Equal("entity.other-cursor", builds.Store.Execute("find-lot-by-stage", new { stage = "open", after }).Code);
    }

    [Theory]
    [InlineData(Replay.IndexesEntities - 1, "not-enabled")]
    [InlineData(Replay.IndexesEntities, "")]
    public void Query_NeedsItsLevel_ButAListDoesNot(int level, string code)
    {
        var plan = new LotBuilds(new Random(1)).Store.GatewayPlan;
        var group = plan.Groups[0];
        var machine = new ReplicatedMachine(GroupCode.Of(group), group.Id, language: null, builds: null);
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        machine.Apply(machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(1, raised)), replies: null);
        var reads = new WireWriter();
        CommandBatch.WriteReads(
            [TransferOperations.Pack("count-lot-by-stage(stage)", Value.Of("open")), TransferOperations.Pack("list-lot()")], reads);

        Assert.Equal([code, ""], CommandBatch.ReadReplies(machine.Read(reads.ToArray()), 2).Select(static reply => reply.Outcome!.Code));
        Assert.Equal(Replay.IndexesEntities, plan.Operations.Single(static one => one.Name == "count-lot-by-stage").Level);
        Assert.Equal(Replay.SpreadsOperations, plan.Operations.Single(static one => one.Name == "list-lot").Level);
    }

    private static bool IsBuilding(FollowedGroup group, string operation) =>
        IndexQuestion.IsBuilding(group.Read(0, IndexQuestion.Pack(operation)));

    private static LotBuilds Fill()
    {
        var builds = new LotBuilds(new Random(1));
        for (var price = 0; price < 10; price++)
        {
            builds.Store.Execute("set", new { key = $"k{price}", stage = "open", price });
        }

        return builds;
    }

    private static HashSet<string> Walk(int seed)
    {
        try
        {
            return new IndexWalk(new Random(seed)).Run(steps: 200);
        }
        catch (InvariantBrokenException broken)
        {
            throw new InvalidOperationException("A replica has stopped.", broken);
        }
    }
}
