using Csmr.TestKit.Seeds;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests;

/// <summary>The seeds under faults. The planted defects <c>seed_…</c> show that the runs reach each rule.</summary>
public sealed class SeedTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(0, 100)]
    [InlineData(100, 150, Traits = ["Long", "seeds"])]
    public void Seeds_InManyRuns_HoldAllInvariantsAndHeal(uint skipped, int count)
    {
        var runs = Settings.Runs("CSMR_SIM_MEMBERSHIP", count);
        var campaign = Campaign.Run(
            SeedSimulation.Engine, FurtherSeeds.First + skipped, runs, Settings.Limit, failuresMax: 5,
            static _ => static seed => SeedSimulation.Run(seed));
        Closing.Check(campaign, runs, required: [], runsForProbes: 0, static failure => failure.ToString(), output);
    }

    [Fact]
    public void Run_Repeated_TakesTheSameWay() => Assert.Equal(SeedSimulation.Run(7), SeedSimulation.Run(7));
}
