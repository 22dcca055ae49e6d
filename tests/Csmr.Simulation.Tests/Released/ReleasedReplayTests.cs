using Csmr.Harness;
using Csmr.Mutation;
using Csmr.Replication.Machine;
using Csmr.TestKit.Released;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Released;

/// <summary>
/// Replicas of a released build and of today's one execute the same logs, in every upgrade. So they must do the same: each answer, each text of a refusal, each
/// snapshot, letter by letter.
/// </summary>
public sealed class ReleasedReplayTests(ITestOutputHelper output)
{
    private static readonly string Mutants = Repository.At("tests", "Csmr.Simulation.Tests", "Released", "Mutants");

    public static TheoryData<string> Names => [.. Directory.EnumerateFiles(Mutants, "*.txt").Select(static path => Path.GetFileNameWithoutExtension(path)!).Order(StringComparer.Ordinal)];

    [Fact]
    public void SimulatedRuns_ReplayedByTheRelease_AreTheSame()
    {
        using var released = BuildContext.OfRelease(ReleasedFiles.Latest);
        var replay = new ReleaseReplay(new Build(), released.Build);
        var campaign = Campaign.Run("released", Settings.FirstSeed, Settings.Replays, Settings.Limit, failuresMax: 5, _ => replay.Run);
        output.WriteLine(string.Join('\n', replay.Reached.All));
        Closing.Check(campaign, Settings.Replays, [], runsForProbes: long.MaxValue, static failure => failure.ToString(), output);

        // All that the released machines can do and refuse, and all that groups do with each other. (Unheard takes 2 MiB of answers; Tentative needs a level that the release does not know.)
        Assert.Empty(replay.Reached.Missing(
        [
            .. replay.Plan.Operations.Select(static operation => $"call {operation.Name}"),
            .. replay.Plan.Groups.SelectMany(static group => group.Machine.Definition.AsOf(MachineDefinition.FirstVersion).Operations)
                .SelectMany(static operation => operation.Refusals).Select(static refusal => $"Refused {refusal.Code}"),
            .. Enum.GetNames<CommandReplyKind>().Except([nameof(CommandReplyKind.Unheard), nameof(CommandReplyKind.Tentative)]).Select(static kind => $"reply {kind}"),
            "cut", "restored", "moved", "members changed", "damaged", "Refused keys-moved", "Refused restore.not-staged", "Refused restore.bad-state", "Refused step.overflow", "Fault bad-invocation",
        ]));
    }

    /// <summary>The test of the test: a change that must not be made within a release level is found.</summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void Mutant_OfWhatWasReleased_IsCaught(string name)
    {
        var mutant = Mutant.Read(Path.Combine(Mutants, name + ".txt"));
        var room = mutant.Edits[0].File.Split('/')[1];
        using var released = BuildContext.OfRelease(ReleasedFiles.Latest);
        using var changed = BuildContext.OfToday(room, new MutantCompiler(System.Reflection.Assembly.Load(room)).Compile(mutant));
        var replay = new ReleaseReplay(changed.Build, released.Build);
        var found = Enumerable.Range((int)mutant.Catches[0].FirstSeed, mutant.Catches[0].SeedsMax).Select(seed => replay.Run((ulong)seed).Violation).FirstOrDefault(static violation => violation is not null);

        Assert.NotNull(found);
        output.WriteLine($"{found.Id}: {found.What}");
        Assert.Contains(found.Id, mutant.Breaks);
    }
}
