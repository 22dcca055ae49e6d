using Csmr.Harness;
using Csmr.Machines;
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

    // These refusals need 1,000 claims or keys, 1 MiB of values, or more dead jobs than the manifest's queues keep.
    private static readonly string[] TooLargeToReach =
        ["lock.too-many-claims", "kv.too-many-keys", "kv.answer-too-large", "entity.too-large", "queue.too-many-dead"];

    private static readonly string[] OfLevel7 =
    [
        "raised when new", "raised with data", "reply Tentative", "step Undone", "Refused step.not-met", "claim waits",
        "effect of due at kv", "effect of due at schedule", "effect of touch", "effect of put-many", "effect of take-many",
        "effect of take-run", "effect of complete-run", "effect of complete", "effect of abandon",
    ];

    private static readonly string[] OfLevel8 =
        ["effect of add-line", "effect of reserve", "effect of due at stock", "Fault machine-failed"];

    private static readonly string[] OfLevel9 =
        ["effect of give", "Refused no-funds", "delivered", "dead message", "effect of start-workflow", "restored", "moved"];

    public static TheoryData<string> Names => [.. Directory.EnumerateFiles(Mutants, "*.txt").Select(static path => Path.GetFileNameWithoutExtension(path)!).Order(StringComparer.Ordinal)];

    public static TheoryData<string> Commits => [.. ReleasedFiles.Commits];

    public static TheoryData<string> CommitsWithMessages =>
        [.. ReleasedFiles.All.Where(static release => release.Level >= Replay.SendsMessages).Select(static release => release.Commit)];

    [Theory]
    [Trait("Long", "system")]
    [MemberData(nameof(Commits))]
    public void FewSimulatedRuns_ReplayedByTheRelease_AreTheSame(string commit) => Compare(ReleasedFiles.Of(commit), firstSeed: 1, seeds: 5);

    [Theory]
    [MemberData(nameof(CommitsWithMessages))]
    public void FewRunsWithMessages_ReplayedByTheRelease_AreTheSame(string commit) =>
        Compare(ReleasedFiles.Of(commit), firstSeed: 1, seeds: 5, ReleaseReplay.WithMessages);

    [Theory]
    [MemberData(nameof(CommitsWithMessages))]
    public void WorkersOfWorkflows_ReplayedByTheRelease_AreTheSame(string commit)
    {
        var release = ReleasedFiles.Of(commit);
        var path = Repository.At("tests", "Csmr.Simulation.Tests", "Released", "replay-v3-workflows.yaml");
        IBuiltPlan[] builds =
            [new Build().Compile(path, File.ReadAllText), BuildContext.OfRelease(release).Compile(path, File.ReadAllText)];
        var plan = Build.CompilePlan(path, File.ReadAllText).Groups[0];
        var reached = new HashSet<string>();
        for (var seed = 1; seed <= 15; seed++)
        {
            new WorkerReplay(new TwinGroup(plan, builds, isSmall: false), new Random(seed), reached).Run(release.Level);
        }

        string[] operations =
            ["finish-turn", "finish-task", "record-operation", "release-work", "renew-work", "purge-workflow", "#receive"];
        Assert.Empty(
            operations.Select(static name => $"{name} True").Append("workflow.too-large").Append("workflow.exists").Except(reached));
    }

    [Theory]
    [Trait("Long", "seeds")]
    [MemberData(nameof(CommitsWithMessages))]
    public void RunsWithMessages_ReplayedByTheRelease_AreTheSame_AndReachAll(string commit)
    {
        var replay = Compare(ReleasedFiles.Of(commit), firstSeed: 1, seeds: 100, ReleaseReplay.WithMessages);
        Assert.Empty(replay.Reached.Missing([.. replay.Plan.Operations.Select(static operation => $"call {operation.Name}"), .. OfLevel9]));

        Compare(ReleasedFiles.Of(commit), FurtherSeeds.First + 100, seeds: 50, ReleaseReplay.WithMessages);
    }

    [Theory]
    [Trait("Long", "seeds")]
    [MemberData(nameof(Commits))]
    public void FurtherSimulatedRuns_ReplayedByTheRelease_AreTheSame(string commit) =>
        Compare(ReleasedFiles.Of(commit), FurtherSeeds.First + 300, seeds: 100);

    /// <summary>Other seeds may miss a rare refusal by chance, so these always stay the same.</summary>
    [Theory]
    [Trait("Long", "seeds")]
    [MemberData(nameof(Commits))]
    public void SimulatedRuns_ReplayedByTheRelease_AreTheSame_AndReachAll(string commit)
    {
        var release = ReleasedFiles.Of(commit);
        var replay = Compare(release, firstSeed: 1, seeds: release.Level < Replay.ThirdManifestVersion ? 100 : 300);

        // All that the released machines can do and refuse, and all that groups do with each other. (SendAgain and OutboxFull take 2 MiB.)
        Assert.Empty(replay.Reached.Missing(
        [
            .. replay.Plan.Operations.Select(static operation => $"call {operation.Name}"),
            .. replay.Plan.Groups.Select(static group => group.Definition)
                .SelectMany(machine => machine.AsOf(machine.VersionAt(release.Level, MachineDefinition.FirstVersion)).Operations)
                .SelectMany(static operation => operation.Refusals).Select(static refusal => refusal.Code).Except(TooLargeToReach)
                .Select(static code => $"Refused {code}"),
            .. Enum.GetNames<CommandReplyKind>().Except([nameof(CommandReplyKind.SendAgain), nameof(CommandReplyKind.Tentative)])
                .Where(kind => kind != nameof(CommandReplyKind.Blocked) || release.Level >= Replay.GivesCallsUp)
                .Where(static kind => kind is not (nameof(CommandReplyKind.OutboxFull) or nameof(CommandReplyKind.Deferred)))
                .Select(static kind => $"reply {kind}"),
            "cut", "restored", "moved", "members changed", "damaged", "Refused keys-moved", "Refused restore.not-staged", "Refused restore.bad-state", "Refused step.overflow", "Fault bad-invocation",
            .. release.Level > Levels.First ? OfLevel7 : [],
            .. release.Level >= Replay.NamesBuilds ? OfLevel8 : [],
        ]));
    }

    /// <summary>The test of the test: a change that must not be made within a release level is found. Its file names the release.</summary>
    [Theory]
    [Trait("Long", "defects")]
    [MemberData(nameof(Names))]
    public void Mutant_OfWhatWasReleased_IsCaught(string name)
    {
        var mutant = Mutant.Read(Path.Combine(Mutants, name + ".txt"));
        var project = mutant.Edits[0].File.Split('/')[1];
        var changed = BuildContext.OfToday(project, new MutantCompiler(System.Reflection.Assembly.Load(project)).Compile(mutant));
        foreach (var means in mutant.Catches)
        {
            var release = ReleasedFiles.Of(means.Means);
            var replay = new ReleaseReplay(changed, release, release.Level >= Replay.SendsMessages ? ReleaseReplay.WithMessages : null);
            var found = Enumerable.Range((int)means.FirstSeed, means.SeedsMax)
                .Select(seed => replay.Run((ulong)seed))
                .FirstOrDefault(static outcome => outcome.Violation is not null);

            Assert.NotNull(found?.Violation);
            output.WriteLine($"seed {found.Seed}: {found.Violation.Id}: {found.Violation.What}");
            Assert.Contains(found.Violation.Id, mutant.Breaks);
        }
    }

    private ReleaseReplay Compare(ReleasedFiles release, ulong firstSeed, int seeds, string? manifest = null)
    {
        var runs = Settings.Runs("CSMR_SIM_RELEASED", seeds);
        var replay = new ReleaseReplay(new Build(), release, manifest);
        var campaign = Campaign.Run("released", firstSeed, runs, Settings.Limit, failuresMax: 5, _ => replay.Run);
        output.WriteLine(string.Join('\n', replay.Reached.All));
        Closing.Check(campaign, runs, [], runsForProbes: long.MaxValue, static failure => failure.ToString(), output);
        return replay;
    }
}
