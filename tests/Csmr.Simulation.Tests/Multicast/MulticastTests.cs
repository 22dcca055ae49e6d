using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Multicast;

public sealed class MulticastTests(ITestOutputHelper output)
{
    private static readonly Probe[] Required =
        [Probe.RolledStepsBack, Probe.AnsweredTentatively, Probe.LevelRaised, Probe.StateCut, Probe.Expired, Probe.StartedFromSnapshot];

    [Theory]
    [InlineData(0, 800)]
    [InlineData(800, 400, Traits = ["Long", "seeds"])]
    public void Walks_ManySeeds_AreAtomicAndStrictlySerializable(uint skipped, int seeds)
    {
        var runs = Settings.Runs("CSMR_SIM_MULTICAST", seeds);
        var campaign = Campaign.Run(
            "multicast", FurtherSeeds.First + skipped, runs, Settings.Limit, failuresMax: 5,
            static probes => new MulticastWalk { Probes = probes }.Run);
        Closing.Check(campaign, runs, Required, runsForProbes: 800, static failure => failure.ToString(), output);
    }

    [Theory]
    [InlineData(0, 200)]
    [InlineData(200, 60, Traits = ["Long", "seeds"])]
    public void GroupsOfReplicas_ManySeeds_AreAtomicStrictlySerializableAndLive(uint skipped, int seeds)
    {
        var runs = Settings.Runs("CSMR_SIM_GROUPS", seeds);
        var campaign = Campaign.Run(
            "groups", FurtherSeeds.First + skipped, runs, Settings.Limit, failuresMax: 5,
            static probes => seed => GroupsRuns.Run(seed, probes));
        Closing.Check(
            campaign,
            runs,
            [Probe.LeaderElected, Probe.TwoLeaders, Probe.AllDown, Probe.TornTail, Probe.CrashAtSend, Probe.DuplicateDelivered, Probe.WitnessVoted, Probe.RolledStepsBack, Probe.AnsweredTentatively],
            runsForProbes: 200,
            static failure => failure.ToString(),
            output);
    }

    [Fact]
    [Trait("Long", "seeds")]
    public void SameSeed_SameTrace()
    {
        for (var seed = FurtherSeeds.First; seed < FurtherSeeds.First + (ulong)FurtherSeeds.Times(15); seed++)
        {
            Assert.Equal(new MulticastWalk().Run(seed), new MulticastWalk().Run(seed));
            Assert.Equal(GroupsRuns.Run(seed, new Probes()), GroupsRuns.Run(seed, new Probes()));
        }
    }
}
