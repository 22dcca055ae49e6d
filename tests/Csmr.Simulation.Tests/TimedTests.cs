using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests;

public sealed class TimedTests(ITestOutputHelper output)
{
    private static readonly Probe[] Required =
    [
        Probe.LeaderElected, Probe.UnchosenAdopted, Probe.TwoLeaders, Probe.PreVoteDenied, Probe.RejectReceived, Probe.DuplicateDelivered,
        Probe.TornTail, Probe.CrashAtSend, Probe.CrashBeforeFlush, Probe.AllDown, Probe.CatchUpFromFar, Probe.ReadAfterLeaderChange,
        Probe.ReadGivenUp, Probe.ProposalGivenUp, Probe.HandOver, Probe.LateFormation, Probe.Outcast, Probe.PromiseInChunks,
        Probe.Replayed, Probe.Expired, Probe.WitnessVoted, Probe.StartedFromSnapshot, Probe.Reconfigured, Probe.SnapshotLost, Probe.SnapshotInstalled, Probe.Truncated,
        Probe.ReadFromJournal, Probe.GoneFromJournal,
        Probe.LevelRaised, Probe.StoppedBelowLevel, Probe.WentOnUpgraded, Probe.RolledBack,
    ];

    [Theory]
    [InlineData(0, 1_000)]
    [InlineData(1_000, 20_000, Traits = ["Long", "seeds"])]
    public void Timed_ManySeeds_HoldAllInvariants(uint skipped, int seeds)
    {
        var runs = Settings.Runs("CSMR_SIM_TIMED_SEEDS", seeds);
        var campaign = Campaign.Run(
            "timed", FurtherSeeds.First + skipped, runs, Settings.Limit, failuresMax: 5, probes => seed => TimedRuns.Run(seed, probes));
        Closing.Check(campaign, runs, Required, runsForProbes: 1_000, failure => Shrinker.ShrinkTimed(failure), output);
    }
}
