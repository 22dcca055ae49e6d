using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests;

public sealed class WalkTests(ITestOutputHelper output)
{
    private static readonly Probe[] Required =
    [
        Probe.LeaderElected, Probe.UnchosenAdopted, Probe.AdoptedFromTwoBallots, Probe.HoleFilled, Probe.TwoLeaders, Probe.PreVoteDenied,
        Probe.RejectReceived, Probe.DuplicateDelivered, Probe.TornTail, Probe.CrashAtSend, Probe.CrashBeforeFlush, Probe.AllDown,
        Probe.CatchUpFromFar, Probe.ReadAfterLeaderChange, Probe.ReadGivenUp, Probe.ProposalGivenUp, Probe.Overloaded, Probe.HandOver,
        Probe.Outcast, Probe.PromiseInChunks, Probe.WitnessVoted, Probe.StartedFromSnapshot, Probe.SnapshotLost, Probe.SnapshotInstalled, Probe.TransferResumed,
        Probe.ReadFromJournal, Probe.GoneFromJournal,
        Probe.Truncated, Probe.Reconfigured, Probe.Learned, Probe.Removed, Probe.ConfigurationAdopted, Probe.JoinedOnOldDisk,
        Probe.LevelRaised, Probe.StoppedBelowLevel, Probe.WentOnUpgraded, Probe.RolledBack,
    ];

    [Theory]
    [InlineData(0, 10_000)]
    [InlineData(10_000, 200_000, Traits = ["Long", "seeds"])]
    public void Walks_ManySeeds_HoldAllInvariants(uint skipped, int seeds)
    {
        var runs = Settings.Runs("CSMR_SIM_WALKS", seeds);
        var campaign = Campaign.Run(
            "walk", FurtherSeeds.First + skipped, runs, Settings.Limit, failuresMax: 5, probes => new ClocklessWalk(probes).Run);
        Closing.Check(campaign, runs, Required, runsForProbes: 10_000, failure => Shrinker.ShrinkWalk(failure), output);
    }
}
