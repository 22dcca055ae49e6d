using Csmr.Composition.Programs;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>IX5: queries of partitions without the logs.</summary>
public sealed class SteadyReadTests
{
    private readonly LotBuilds _builds = new(new Random(1));

    private MovingStore Store => _builds.Store;

    private FollowedGroup First => Store.Groups[0];

    [Fact]
    public Task Queries_BesideWrites_AreOfOneMoment() => RunAsync([.. Enumerable.Range(1, 8), 447181457]);

    [Fact]
    [Trait("Long", "seeds")]
    public Task Queries_WithFurtherSeeds_AreOfOneMoment() => RunAsync(FurtherSeeds.After(8, seeds: 100));

    /// <summary>The group has the prices 10, 20, 30 and 40. A page of one depends on its item and on the next one.</summary>
    [Theory]
    [InlineData(false, "open", 5, true)]
    [InlineData(false, "open", 15, true)]
    [InlineData(false, "open", 25, false)]
    [InlineData(false, "closed", 5, false)]
    [InlineData(true, "open", 45, true)]
    [InlineData(true, "open", 35, true)]
    [InlineData(true, "open", 5, false)]
    public void Entity_ThatComesAndGoes_CountsAsAChangeOnlyNearThePage(bool descending, string stage, int price, bool hasChanged)
    {
        var keys = ListKeysOfFirst();
        Enumerable.Range(1, 4).ToList().ForEach(i => Store.Execute("set", new { key = keys[i], stage = "open", price = 10 * i }));
        var query = Pack(new { stage = "open", descending, limit = 1 });
        var since = Ask(Slot.None, query).Slot;

        Store.Execute("set", new { key = keys[0], stage, price });
        Store.Execute("drop", new { key = keys[0] });

        Assert.Equal(hasChanged, SteadyRead.HasChanged(Ask(since, query).Outcome!));
    }

    [Fact]
    public async Task Query_WhileAGroupIsDown_NamesThatGroup_AndNotOneThatWaitsForIt()
    {
        var (down, blamed) = await new SteadyWalk(new Random(1)).AskWithAGroupDownAsync();

        Assert.Equal([down], blamed);
    }

    [Fact]
    public void Query_ThatMeetsAnUndecidedWrite_MustGoThroughTheLog_AndLeavesNoMark()
    {
        var query = Pack(new { stage = "open" });
        var other = Enumerable.Range(0, 20).Select(static i => $"k{i}").Except(ListKeysOfFirst()).First();
        Store.AllowsTentative = true;
        Store.Call("set-two", new { one = ListKeysOfFirst()[0], other, stage = "open", price = 1, second = 1 });
        Store.Step(First);
        var undecided = First.Leader.AppliedUpTo;

        Assert.Equal(CommandReplyKind.MustBeOrdered, Ask(Slot.None, query).Kind);

        Store.Settle();
        Assert.True(SteadyRead.HasChanged(Ask(undecided, query).Outcome!));
    }

    [Fact]
    public void Mark_FromBeforeANewBuild_SaysNothing()
    {
        var query = Pack(new { stage = "open" });
        var since = Ask(Slot.None, query).Slot;

        _builds.Switch(First, "both");

        Assert.True(SteadyRead.HasChanged(Ask(since, query).Outcome!));
    }

    private static async Task RunAsync(IEnumerable<int> seeds)
    {
        var (queries, answered, besideWrites) = (0, 0, 0);
        foreach (var seed in seeds)
        {
            var walk = new SteadyWalk(new Random(seed));
            var failure = await Record.ExceptionAsync(() => Task.Run(() => walk.RunAsync(queries: 60)));
            Assert.True(failure is null, $"seed {seed}: {failure}");
            (queries, answered, besideWrites) = (queries + 60, answered + walk.Answered, besideWrites + walk.AnsweredBesideWrites);
        }

        Assert.InRange(answered, queries / 4, queries - 1);
        Assert.InRange(besideWrites, queries / 5, queries);
    }

    private string[] ListKeysOfFirst() =>
    [
        .. Enumerable.Range(0, 20).Select(static i => $"k{i}").Where(key => Store.Bind("drop", new { key }).Call.Destinations[0] == First.Id),
    ];

    private byte[] Pack(object arguments) =>
        CompositeLanguage.PackPreview(new ProgramRun(Store.Bind("find-lot-by-stage", arguments).Call.Program), step: 0)!;

    private CommandReply Ask(Slot since, byte[] query) => First.ReadReply(0, new SteadyRead(since, query).Pack());
}
