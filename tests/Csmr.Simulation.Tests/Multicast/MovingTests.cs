using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Multicast;

public sealed class MovingTests(ITestOutputHelper output)
{
    private static readonly Probe[] Required =
    [
        Probe.KeysMoved, Probe.KeysMovedBack, Probe.FollowedMove, Probe.FoundAtFormerGroup, Probe.AnsweredTentatively, Probe.Expired,
        Probe.StartedFromSnapshot,
    ];

    [Theory]
    [InlineData(0, 400)]
    [InlineData(400, 120, Traits = ["Long", "seeds"])]
    public void KeysThatMove_ManySeeds_AreServedOnceAndStrictlySerializably(uint skipped, int seeds)
    {
        var runs = Settings.Runs("CSMR_SIM_MOVING", seeds);
        var campaign = Campaign.Run(
            "moving", FurtherSeeds.First + skipped, runs, Settings.Limit, failuresMax: 5,
            static probes => new MovingWalk { Probes = probes }.Run);
        Closing.Check(campaign, runs, Required, runsForProbes: 400, static failure => failure.ToString(), output);
    }
}
