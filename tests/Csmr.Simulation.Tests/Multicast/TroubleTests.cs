using Csmr.TestKit.Simulation;
using Csmr.TestKit.Troubles;

namespace Csmr.Simulation.Tests.Multicast;

public sealed class TroubleTests(ITestOutputHelper output)
{
    private static readonly Probe[] Required =
    [
        Probe.ReadNotConfirmed, Probe.WriteRetried, Probe.MetStuckKey, Probe.AnsweredTentatively, Probe.StateCut, Probe.ResetKeptCall,
        Probe.ResetMetDoubt, Probe.ReplicaSuspected,
    ];

    [Theory]
    [InlineData(0, 300)]
    [InlineData(300, 600, Traits = ["Long", "seeds"])]
    public void Calls_WhoseGroupsAndKeysAreWell_AreDoneUnderLastingFaults(uint skipped, int seeds)
    {
        var runs = Settings.Runs("CSMR_SIM_TROUBLE", seeds);
        var campaign = Campaign.Run(
            TroubleSimulation.Engine, FurtherSeeds.First + skipped, runs, Settings.Limit, failuresMax: 5,
            static probes => seed => TroubleSimulation.Run(seed, probes));
        Closing.Check(campaign, runs, Required, runsForProbes: 300, static failure => failure.ToString(), output);
    }

    [Theory]
    [InlineData(7000575)]
    [InlineData(7002853)]
    public void Reset_NamesTheGroup_ThatHasEndedAnOldCall(uint seed) => Assert.Null(TroubleSimulation.Run(seed, new Probes()).Violation);

    [Fact]
    public void Survivors_Agree_IfTheOperatorKeepsACallThatTheLostGroupHasRefused()
    {
        var probes = new Probes();
        Assert.Null(TroubleSimulation.Run(65399694014801, probes).Violation);
        Assert.Equal(1, probes[Probe.ResetContradictedAnswer]);
    }
}
