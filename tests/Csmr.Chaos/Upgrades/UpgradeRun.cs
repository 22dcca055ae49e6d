using Csmr.Chaos.Loads;
using Csmr.Chaos.Runs;
using Csmr.TestKit.Released;

namespace Csmr.Chaos.Upgrades;

/// <summary>A run that upgrades a cluster of a release to today's build, process by process, and finishes the upgrade.</summary>
public static class UpgradeRun
{
    private const string Ordinary = "restart";

    // So many tries more may fail in a step than at the ordinary restart: how many clients wait for a gateway that stops is a matter of chance.
    private const int ChanceMax = 100;

    // One gateway is upgraded before the replicas and one behind them: Kubernetes replaces both kinds of pods at the same time.
    private static readonly string[] Steps =
    [
        Ordinary, "upgrade-gateway", "upgrade-replica", "move-leaders", "kill-leader", "roll-back-replica", "upgrade-replicas", "finish-early", "upgrade-gateways",
        "finish-upgrade", "old-build",
    ];

    // One replica has today's build; all replicas have it, and one gateway does not; the cluster works at the new level.
    private static readonly string[] FaultsAfter = ["upgrade-replica", "upgrade-replicas", "finish-upgrade"];

    /// <summary>The options of a run.</summary>
    /// <param name="faults">The names of the faults that come while one replica is upgraded, while all are and one gateway is not, and after the upgrade.</param>
    /// <param name="seed">Decides what clients call, and how long faults last.</param>
    /// <returns>The options.</returns>
    public static RunOptions OptionsWith(IReadOnlyList<string> faults, int seed) => new()
    {
        Duration = TimeSpan.FromDays(1),
        Seed = seed,
        IsScripted = true,
        Release = ReleasedFiles.Latest,
        Faults = [.. Steps.SelectMany(step => FaultsAfter.Contains(step) ? [step, .. faults] : (string[])[step])],
    };

    /// <summary>
    /// The options of a test: a light load, and no further faults. Few tries fail then, so it needs no ordinary restart as a measure.
    /// </summary>
    public static RunOptions BriefOptionsWith(int seed)
    {
        var options = OptionsWith(faults: [], seed);
        return options with
        {
            Faults = [.. options.Faults.Where(static step => step != Ordinary)],
            Load = new LoadOptions { PauseMs = 300 },
            IsBrief = true,
        };
    }

    /// <summary>Runs. Besides what every run must keep, no call may fail that does not fail at an ordinary restart.</summary>
    /// <param name="options">The options.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>What came of it.</returns>
    public static async Task<RunReport> RunAsync(RunOptions options, CancellationToken cancellationToken = default)
    {
        var report = await ChaosRun.RunAsync(options, cancellationToken);
        var ordinary = report.Faults.Where(static fault => fault.Name == Ordinary).Sum(static fault => fault.FailedTries.Count);
        foreach (var step in report.Faults.Where(static fault => Steps.Contains(fault.Name)))
        {
            report.Checks.Require(step.Unanswered == 0, () => $"{step.Unanswered} calls got no answer in the step {step.Name}, whatever their clients tried");
            report.Checks.Require(
                step.FailedTries.Count <= ordinary + ChanceMax,
                () => $"{step.FailedTries.Count} tries failed in the step {step.Name}, and at most {ordinary + ChanceMax} may");
        }

        report.Checks.Checked($"every call of the steps was answered in the end; in none did more than {ordinary + ChanceMax} tries fail");
        return report;
    }
}
