using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Operations;

public sealed class OperationWalkTests
{
    [Fact]
    public void Operations_InAnyOrder_AreAllAnswered_AsByPlainObjects()
    {
        var walks = Run(Enumerable.Range(1, 12), movesKeys: false);
        Assert.All(walks, static walk => Assert.Equal(walk.Sent, walk.Done + walk.Refused));
        Assert.InRange(walks.Sum(static walk => walk.Refused), 50, int.MaxValue);
    }

    [Fact]
    public void Operations_WhileKeysMove_AgreeWithPlainObjects() => RunWithMoves(Enumerable.Range(100, 12));

    [Fact]
    public void Operations_ThatSeldomMeet_AgreeWithPlainObjects() => RunWithMoves(Enumerable.Range(200, 16), isCalm: true);

    [Fact]
    [Trait("Long", "seeds")]
    public void Operations_ThatSeldomMeet_WithFurtherSeeds_AgreeWithPlainObjects() =>
        RunWithMoves(FurtherSeeds.After(216, seeds: 200), isCalm: true);

    [Fact]
    [Trait("Long", "seeds")]
    public void Operations_WithFurtherSeeds_AgreeWithPlainObjects() => RunWithMoves(FurtherSeeds.After(112, seeds: 300));

    [Fact]
    public void Operations_InSharedGroups_AgreeWithPlainObjects() => RunWithMoves(Enumerable.Range(300, 9), isShared: true);

    [Fact]
    [Trait("Long", "seeds")]
    public void Operations_InSharedGroups_WithFurtherSeeds_AgreeWithPlainObjects() =>
        RunWithMoves(FurtherSeeds.After(309, seeds: 150), isShared: true);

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

    private static void RunWithMoves(IEnumerable<int> seeds, bool isCalm = false, bool isShared = false)
    {
        var walks = Run(seeds, movesKeys: true, isCalm, isShared);
        Assert.InRange(walks.Count(static walk => walk.HasMovedKeys), walks.Length / 2, walks.Length);
        Assert.InRange(walks.Sum(static walk => walk.Done), 15 * walks.Length, int.MaxValue);
    }

    private static OperationWalk[] Run(IEnumerable<int> seeds, bool movesKeys, bool isCalm = false, bool isShared = false) =>
        FurtherSeeds.Run(seeds, seed =>
        {
            var walk = new OperationWalk(seed, isCalm || (isShared && seed % 2 == 0), isShared);
            walk.Run(steps: 250, movesKeys);
            return walk;
        });
}
