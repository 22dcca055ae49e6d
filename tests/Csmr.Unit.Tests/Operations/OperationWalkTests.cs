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

    private static List<OperationWalk> Run(int firstSeed, int count, bool movesKeys)
    {
        var walks = Enumerable.Range(firstSeed, count).Select(static seed => new OperationWalk(seed)).ToList();
        Assert.All(walks, walk => walk.Run(steps: 250, movesKeys));
        return walks;
    }
}
