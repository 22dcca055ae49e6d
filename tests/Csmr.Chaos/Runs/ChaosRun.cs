using System.Diagnostics;
using Csmr.Chaos.Checks;
using Csmr.Chaos.Clusters;
using Csmr.Chaos.Faults;
using Csmr.Chaos.Histories;
using Csmr.Chaos.Loads;
using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.Chaos.Runs;

/// <summary>
/// A cluster under load and faults, one fault at a time, everything recovered before the next one; then everything is stopped and judged.
/// </summary>
public sealed class ChaosRun
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(3);

    private readonly RunOptions _options;
    private readonly CheckReport _checks = new();
    private readonly List<FaultRecord> _faults = [];
    private readonly CancellationToken _cancellation;
    private volatile bool _isFaultNear;

    private ChaosRun(RunOptions options, CancellationToken cancellation) => (_options, _cancellation) = (options, cancellation);

    /// <summary>Runs.</summary>
    public static Task<RunReport> RunAsync(RunOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new ChaosRun(options, cancellationToken).RunAsync();
    }

    private async Task<RunReport> RunAsync()
    {
        var clusterOptions = new ServerClusterOptions
        {
            Manifest = _options.Release is null ? ChaosManifest.Text : ChaosManifest.TextWithEarlierHeader,
            Replicas = _options.Replicas,
            UsesSeeds = _options.UsesSeeds,
            IsKept = _options.IsKept,
            ServerLog = _options.ServerLog,
            Log = _options.Log,
        };
        if (_options.Release is { } release)
        {
            ReleasedServer.Prepare(clusterOptions, release);
        }

        var (schedule, skipped) = await FaultSchedule.PrepareAsync(_options, clusterOptions);
        if (_options.Release is null)
        {
            // Each fault meets both kinds of replica.
            clusterOptions.KeepOnDisk("n2");
        }

        await using var cluster = await ServerCluster.StartAsync(clusterOptions, _cancellation);
        _options.Log($"cluster of {_options.Replicas} replicas and {cluster.Gateways.Count} gateways in {cluster.Directory}");
        await using var released = await StartReleasedAsync(cluster);
        var loadOptions = _options.Load with
        {
            HasClosedAccount = true,
            IsThin = () => _options.IsBrief && (!_isFaultNear || cluster.Members.Any(static member => member.IsStarting)),
        };
        await using var load = await MixedLoad.StartAsync(cluster, loadOptions, _options.Seed, released?.Callers);
        try
        {
            await Task.Delay(WarmUp, _cancellation); // pause: the first fault meets a working cluster
            await InjectAllAsync(cluster, load, schedule);
            await load.StopAsync();
            var judge = new RunJudge(cluster, load, _checks, _options);
            await judge.JudgeAsync(_cancellation);
        }
        catch (HarnessException broken)
        {
            _checks.Violated(broken.Message);
        }
        finally
        {
            await load.StopAsync();
            load.History.Save(cluster.Sub("history.jsonl"));
        }

        return new RunReport
        {
            Options = _options,
            History = load.History,
            Atomic = load.Atomic,
            Faults = [.. Gaps.Measure(load.History, cluster.ManifestFile, _faults).Select(fault => WithFailures(fault, [load.History, load.Atomic]))],
            Skipped = skipped,
            Checks = _checks,
            UnaskedExits = cluster.Members.ToDictionary(static member => member.Name, static member => member.UnaskedExits, StringComparer.Ordinal),
            Directory = _options.IsKept ? cluster.Directory : null,
        };
    }

    // Both histories begin within a millisecond.
    private static FaultRecord WithFailures(FaultRecord fault, History[] histories)
    {
        bool IsMeanwhile(long sentAtUs) => sentAtUs >= fault.InjectedAtUs && sentAtUs <= fault.RecoveredAtUs;
        CallRecord[] calls = [.. histories.SelectMany(static history => history.Calls).Where(call => IsMeanwhile(call.CalledAtUs))];
        return fault with
        {
            Calls = calls.Length,
            Unanswered = calls.Count(static call => !call.IsAnswered),
            FailedTries = [.. histories.SelectMany(static history => history.FailedTries).Where(failure => IsMeanwhile(failure.SentAtUs))],
        };
    }

    private async Task<ReleasedClients?> StartReleasedAsync(ServerCluster cluster) =>
        cluster.Options.Belongings.OfType<ReleasedServer>().FirstOrDefault() is { } release
            ? await ReleasedClients.StartAsync(cluster, release.Folder, _options.Load, _cancellation)
            : null;

    private async Task InjectAllAsync(ServerCluster cluster, MixedLoad load, FaultSchedule schedule)
    {
        var watch = Stopwatch.StartNew();
        while (watch.Elapsed < _options.Duration && schedule.Next() is { } next)
        {
            _isFaultNear = true;
            await Task.Delay(next.Quiet, _cancellation); // pause: between two faults
            await InjectAsync(cluster, load, next);
        }

        _checks.Checked($"{_faults.Count} faults; after each one every replica took part and every gateway answered for every group, and no atomic call was pending for more than {Probe.PendingMax.TotalSeconds:F0} s, within {_options.RecoveryLimit.TotalSeconds:F0} s");
    }

    private async Task InjectAsync(ServerCluster cluster, MixedLoad load, ScheduledFault next)
    {
        var (fault, history) = (next.Fault, load.History);
        var context = new FaultContext(cluster, next.Random, next.Turn, line => _options.Log($"{fault.Name}: {line}"), _cancellation);
        _options.Log($"{fault.Name} for {next.Hold.TotalSeconds:F1} s");
        var injectedAt = history.NowUs;
        try
        {
            await fault.InjectAsync(context);
            await Task.Delay(next.Hold, _cancellation); // pause: the time that the fault lasts
        }
        finally
        {
            await fault.HealAsync(context);
        }

        var healedAt = history.NowUs;
        _isFaultNear = false;
        await Probe.WaitRecoveredAsync(cluster, load, _options.RecoveryLimit, _cancellation);
        _faults.Add(new FaultRecord(fault.Name, injectedAt, healedAt, history.NowUs));
        _options.Log($"{fault.Name}: all back {(history.NowUs - healedAt) / 1e6:F1} s after the end");
    }
}
