using System.Globalization;
using Csmr.Simulation.Tests.Released;
using Csmr.TestKit.Multicast;
using Csmr.TestKit.Released;
using Csmr.TestKit.Seeds;
using Csmr.TestKit.Simulation;
using Csmr.TestKit.Troubles;

namespace Csmr.Simulation.Tests;

/// <summary>Runs that are to be seen again: the one that CSMR_SIM_REPLAY names, and seeds that once broke something.</summary>
public sealed class ReplayTests(ITestOutputHelper output)
{
    [Fact]
    public void Replay_TheSeedOfTheEnvironment_HoldsAllInvariants()
    {
        Assert.SkipWhen(Settings.Replay is null, "CSMR_SIM_REPLAY names no run, such as timed:17 (docs/inside/simulation.md)");
        var parts = Settings.Replay.Split(':');
        Replay(parts[0], ulong.Parse(parts[1], CultureInfo.InvariantCulture));
    }

    [Theory]
    [InlineData("timed", 110, "a snapshot comes whole when more is needed already")]
    [InlineData("timed", 4077, "the replica that tells what is gone has lost its snapshot: an older one must do")]
    [InlineData("timed", 9168, "a witness has the only snapshot, and it is an old one")]
    [InlineData("groups", 81, "a witness wants a snapshot before its group is formed")]
    [InlineData("groups", 3392, "the first promise is always of one that has dropped its log and lost its snapshot")]
    [InlineData("groups", 112732447181597, "the tries of impatient clients keep a slow group too busy to answer in time")]
    [InlineData("moving", 18615, "a group answers an old try of a call while the next one is at another group")]
    [InlineData("walk", 204908, "a configuration that was proposed in vain is chosen late")]
    [InlineData("walk", 759630, "the same, behind two configurations")]
    [InlineData("membership", 77123456789880, "an older copy of a disk reports the slots of its snapshot at the start")]
    [InlineData("trouble", 259692719908898, "a group refuses the gateway and takes part later; the other one gives up, and is lost")]
    [InlineData("trouble", 5011108, "a move meets a wide read that is retried again and again")]
    [InlineData("trouble-split", 271802202876702, "a lead answers and is lost, and its call is rolled back before the other group is asked")]
    [InlineData("trouble-split", 68811075651752, "a lead answers with a refusal, and a third group is reset before the second is asked")]
    [InlineData("released", 71234567890460, "a damaged move would drop keys that it has not packed", Traits = ["Long", "seeds"])]
    [InlineData("released", 77123456789339, "a changed byte makes a command of a later release", Traits = ["Long", "seeds"])]
    [InlineData("released", 91350660200965, "an answer names an owner that is too long for an argument", Traits = ["Long", "seeds"])]
    [InlineData("released", 259692719908975, "two releases refuse a bad state in other words", Traits = ["Long", "seeds"])]
    public void Replay_OfWhatOnceBrokeSomething_HoldsAllInvariants(string engine, ulong seed, string story)
    {
        output.WriteLine(story);
        Replay(engine, seed);
    }

    private void Replay(string engine, ulong seed)
    {
        var outcome = engine switch
        {
            "timed" => TimedRuns.Run(seed, new Probes()),
            "multicast" => new MulticastWalk().Run(seed),
            "groups" => GroupsRuns.Run(seed, new Probes()),
            "moving" => new MovingWalk().Run(seed),
            SeedSimulation.Engine => SeedSimulation.Run(seed, output.WriteLine),
            TroubleSimulation.Engine => TroubleSimulation.Run(seed, new Probes()),
            TroubleSimulation.SplitEngine => TroubleSimulation.Run(seed, new Probes(), splits: true),
            MulticastWalk.SplitEngine => new MulticastWalk { Splits = true }.Run(seed),
            CostSimulation.Engine => CostSimulation.Run(seed),
            "released" => ReplayOfARelease(seed),
            _ => new ClocklessWalk(new Probes()).Run(seed),
        };
        output.WriteLine(outcome.ToString());
        if (outcome.Violation is not null)
        {
            Assert.Fail(engine switch
            {
                "timed" => Shrinker.ShrinkTimed(outcome),
                "multicast" or "groups" or "moving" or "released" or SeedSimulation.Engine or TroubleSimulation.Engine
                    or TroubleSimulation.SplitEngine or MulticastWalk.SplitEngine or CostSimulation.Engine => outcome.ToString(),
                _ => Shrinker.ShrinkWalk(outcome),
            });
        }
    }

    // The seed runs beside each release. A run that fails comes first.
    private static RunOutcome ReplayOfARelease(ulong seed) =>
        ReleasedFiles.All.Select(release => new ReleaseReplay(new Build(), release).Run(seed))
            .Append(new ReleaseReplay(new Build(), ReleasedFiles.Latest, ReleaseReplay.WithMessages).Run(seed))
            .MaxBy(static run => run.Violation is not null)!;
}
