using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;
using Csmr.TestKit.Troubles;

namespace Csmr.Simulation.Tests.Multicast;

/// <summary>M15, and the other rules of atomic calls for those that are split.</summary>
public sealed class SplitCallTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(0, 32)]
    [InlineData(32, 160, Traits = ["Long", "seeds"])]
    public void Call_OfAGatewayThatMayStop_IsExecutedWithinItsBytes(uint skipped, int seeds) =>
        Run(CostSimulation.Engine, "CSMR_SIM_COST", skipped, seeds, [], static _ => CostSimulation.Run);

    [Theory]
    [InlineData(0, 300)]
    [InlineData(300, 600, Traits = ["Long", "seeds"])]
    public void Walks_WithSplitCalls_AreAtomicAndStrictlySerializable(uint skipped, int seeds) => Run(
        MulticastWalk.SplitEngine, "CSMR_SIM_MULTICAST", skipped, seeds,
        [Probe.SplitCallAnswered, Probe.VoteOvertookLead, Probe.RolledStepsBack, Probe.LevelRaised, Probe.StartedFromSnapshot],
        static probes => new MulticastWalk { Probes = probes, Splits = true }.Run);

    [Theory]
    [InlineData(0, 150)]
    [InlineData(150, 600, Traits = ["Long", "seeds"])]
    public void SplitCalls_WhoseGroupsAndKeysAreWell_AreDoneUnderLastingFaults(uint skipped, int seeds) => Run(
        TroubleSimulation.SplitEngine, "CSMR_SIM_TROUBLE", skipped, seeds,
        [Probe.SplitCallAnswered, Probe.WriteRetried, Probe.MetStuckKey, Probe.StateCut],
        static probes => seed => TroubleSimulation.Run(seed, probes, splits: true));

    private void Run(string engine, string variable, uint skipped, int seeds, Probe[] required, Func<Probes, Func<ulong, RunOutcome>> make)
    {
        var runs = Settings.Runs(variable, seeds);
        var campaign = Campaign.Run(engine, FurtherSeeds.First + skipped, runs, Settings.Limit, failuresMax: 5, make);
        Closing.Check(campaign, runs, required, runsForProbes: 150, static failure => failure.ToString(), output);
    }
}
