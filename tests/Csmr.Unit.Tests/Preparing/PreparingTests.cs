using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Preparing;

/// <summary>Parallel execution. The planted defects <c>prepared_…</c> show that the logs reach each rule.</summary>
public sealed class PreparingTests
{
    [Fact]
    public void Logs_GiveTheSameAnswersAndStates_AsSerialExecution() => RunLogs(1, 100);

    [Fact]
    [Trait("Long", "seeds")]
    public void FurtherLogs_GiveTheSameAnswersAndStates_AsSerialExecution() => RunLogs(101, SeedFactor.Times(200));

    // Each seed makes two logs.
    private static void RunLogs(int firstSeed, int seeds)
    {
        var prepared = 0;
        for (var seed = firstSeed; seed < firstSeed + seeds; seed++)
        {
            var simulation = new PreparingSimulation(seed);
            simulation.Run();
            prepared += simulation.Prepared;
        }

        Assert.True(prepared > 20 * seeds, $"only {prepared} calls were prepared");
    }
}
