using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Preparing;

/// <summary>Parallel execution. The planted defects <c>prepared_…</c> show that the logs reach each rule.</summary>
public sealed class PreparingTests
{
    [Fact]
    public void Logs_GiveTheSameAnswersAndStates_AsSerialExecution() => RunLogs([.. Enumerable.Range(1, 100)]);

    [Fact]
    [Trait("Long", "seeds")]
    public void FurtherLogs_GiveTheSameAnswersAndStates_AsSerialExecution() => RunLogs(FurtherSeeds.After(100, seeds: 200));

    // Each seed makes two logs.
    private static void RunLogs(int[] seeds)
    {
        var prepared = FurtherSeeds.Run(seeds, static seed =>
        {
            var simulation = new PreparingSimulation(seed);
            simulation.Run();
            return simulation.Prepared;
        }).Sum();

        Assert.True(prepared > 20 * seeds.Length, $"only {prepared} calls were prepared");
    }
}
