namespace Csmr.Unit.Tests.Entities;

public sealed class BuildTests
{
    [Fact]
    public void Entities_UnderRolloutsAndLostDisks_KeepEachAnswer() => Run(isEntity: true);

    [Fact]
    public void OwnMachines_UnderRolloutsAndLostDisks_KeepEachAnswer() => Run(isEntity: false);

    private static void Run(bool isEntity)
    {
        var runs = Enumerable.Range(1, 60).Select(seed => new BuildSimulation((ulong)seed, isEntity)).ToList();
        runs.ForEach(static run => run.Run(steps: 400));
        Assert.InRange(runs.Sum(static run => run.Switches), 200, int.MaxValue);
        Assert.InRange(runs.Sum(static run => run.Fetches), 40, int.MaxValue);
        Assert.InRange(runs.Sum(static run => run.Freed), 100, int.MaxValue);
    }
}
