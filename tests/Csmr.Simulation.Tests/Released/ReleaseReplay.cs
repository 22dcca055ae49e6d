using Csmr.Composition.Plans;
using Csmr.Harness;
using Csmr.Machines;
using Csmr.Mutation;
using Csmr.TestKit.Released;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Released;

/// <summary>Replays of simulated runs by two builds: what the walks of all seeds have in common.</summary>
internal sealed class ReleaseReplay
{
    private readonly IBuiltPlan[] _builds;
    private readonly Lazy<IBuiltPlan> _latest;
    private readonly int _level;

    /// <summary>Makes them.</summary>
    /// <param name="today">Today's build, or what is tried in its place.</param>
    /// <param name="release">The release that it must agree with.</param>
    /// <param name="manifest">The path of the composition; null for <see cref="ManifestOf"/>.</param>
    public ReleaseReplay(IBuild today, ReleasedFiles release, string? manifest = null)
    {
        var path = manifest ?? ManifestOf(release);
        _builds = [today.Compile(path, File.ReadAllText), BuildContext.OfRelease(release).Compile(path, File.ReadAllText)];
        _latest = new(() => BuildContext.OfRelease(ReleasedFiles.Latest).Compile(path, File.ReadAllText));
        _level = release.Level;

        // A released gateway lacks the operations and arguments that came later. The walk sends those straight to the replicas.
        var plan = Build.CompilePlan(path, File.ReadAllText);
        Plan = plan with { Operations = [.. ReleasedPart.ListOperations(plan, _builds[1]).Select(LimitArguments)] };
    }

    /// <summary>The path of the composition with operations in C#, messages, an index and workflows.</summary>
    public static string WithMessages { get; } = Repository.At("tests", "Csmr.Simulation.Tests", "Released", "replay-v3-messages.yaml");

    /// <summary>The composition.</summary>
    public Plan Plan { get; }

    /// <summary>What the runs have come to.</summary>
    public Reached Reached { get; } = new();

    /// <summary>Finds the manifest of the composition, which calls all shipped machines and steps of a release.</summary>
    /// <param name="release">The release.</param>
    /// <returns>Its path.</returns>
    public static string ManifestOf(ReleasedFiles release) => Repository.At(
        "tests", "Csmr.Simulation.Tests", "Released", release.Level switch
        {
            Levels.First => "replay.yaml",
            < Replay.ThirdManifestVersion => "replay-v2.yaml",
            _ => "replay-v3.yaml",
        });

    /// <summary>Runs a seed.</summary>
    /// <param name="seed">The seed.</param>
    /// <returns>How it ended.</returns>
    public RunOutcome Run(ulong seed) => new ReplayWalk(Plan, _builds, _latest, _level, Reached).Run(seed);

    private OperationPlan LimitArguments(OperationPlan operation) => operation with
    {
        Parameters = [.. operation.Parameters.Select(one => one.AsOf(_level == Levels.First ? MachineDefinition.FirstVersion : _level))],
    };
}
