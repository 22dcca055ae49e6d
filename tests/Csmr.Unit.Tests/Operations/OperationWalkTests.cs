using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Operations;

public sealed class OperationWalkTests
{
    [Fact]
    public void Operations_InAnyOrder_AreAllAnswered_AsByPlainObjects()
    {
        var walks = Run(firstSeed: 1, count: 12, movesKeys: false);
        Assert.All(walks, static walk => Assert.Equal(walk.Sent, walk.Done + walk.Refused));
        Assert.InRange(walks.Sum(static walk => walk.Refused), 50, int.MaxValue);
    }

    [Theory]
    [InlineData(100, 12)]
    [InlineData(1000, 300, Traits = ["Long", "seeds"])]
    public void Operations_WhileKeysMove_AgreeWithPlainObjects(int firstSeed, int count)
    {
        var walks = Run(firstSeed, count, movesKeys: true);
        Assert.InRange(walks.Count(static walk => walk.HasMovedKeys), count / 2, count);
        Assert.InRange(walks.Sum(static walk => walk.Done), 15 * count, int.MaxValue);
    }

    /// <summary>OP6.</summary>
    [Fact]
    public void States_PastTheirLimitTogether_AreRefused_AfterTheMethodAndBeforeIt()
    {
        var store = new MovingStore(new Random(1), OperationWalk.Plan);
        string[] all = ["a", "b", "c", "d", "e"];
        Assert.Equal("entity.too-large", store.Execute("fill-all", new { all, bytes = 1_000_000 }).Code);
        Assert.All(all, key => Assert.True(store.Execute("fill", new { key, bytes = 1_000_000 }).IsDone));
        Assert.Equal("entity.too-large", store.Execute("fill-all", new { all, bytes = 1 }).Code);
    }

    private static List<OperationWalk> Run(int firstSeed, int count, bool movesKeys)
    {
        var walks = Enumerable.Range(firstSeed, count).Select(static seed => new OperationWalk(seed)).ToList();
        Assert.All(walks, walk => walk.Run(steps: 250, movesKeys));
        return walks;
    }
}
