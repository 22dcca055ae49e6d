using Csmr.Composition.Plans;
using Csmr.Grains.Silos;
using Csmr.Grains.Upgrades;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Upgrades;

/// <summary>
/// Finishes upgrades without a command. It does so at once in a new cluster, which has no older release to go back to, and if a silo has agreed already. Else it waits until no
/// older program has run for a while. Older data are raised to the floor at once. The first node that runs does all this. If two nodes do
/// it, no harm is done.
/// </summary>
/// <param name="plan">The plan.</param>
/// <param name="upgrade">Finishes it.</param>
/// <param name="countdown">Tells other silos how long it takes.</param>
/// <param name="self">This silo.</param>
/// <param name="silos">Knows which nodes run.</param>
/// <param name="level">The level of this silo.</param>
/// <param name="options">How long to wait.</param>
/// <param name="context">The clock and the host.</param>
/// <param name="logger">Takes the log.</param>
internal sealed partial class UpgradeLoop(
    Plan plan,
    ClusterUpgrade upgrade,
    UpgradeCountdown countdown,
    ILocalSiloDetails self,
    SiloMap silos,
    ISiloLevel level,
    IOptions<UpgradeOptions> options,
    LoopContext context,
    ILogger<UpgradeLoop> logger)
    : BackgroundLoop("upgrade", OnFailure.Retry(EagerPause, Pause), context)
{
    private static readonly TimeSpan EagerPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        // Below the floor, all calls wait for the level, and this silo may be the first one in a moment.
        var isEager = IsFirst() ? await LookAsync(stopping) : level.Current.Level < Levels.Floor;
        return isEager ? EagerPause : Pause;
    }

    protected override bool TryReport(Exception cause)
    {
        if (cause is not (OrleansException or TimeoutException))
        {
            return false;
        }

        // Silos come and go. The next check sees the new state.
        LogFailed(cause.Message);
        return true;
    }

    private bool IsFirst() => silos.FindFirst(plan.Nodes) == self.Name;

    /// <summary>Checks the cluster, and finishes an upgrade if it can.</summary>
    /// <returns>Whether to check again soon.</returns>
    private async Task<bool> LookAsync(CancellationToken cancellationToken)
    {
        var asked = await upgrade.AskAsync();
        var hellos = asked.Select(static silo => silo.Hello).ToArray();
        var newest = ClusterUpgrade.Newest(asked);
        if (Array.TrueForAll(hellos, hello => newest.IsIn(hello?.Agreed)))
        {
            countdown.Stop();
            return false;
        }

        var isKnown = Array.TrueForAll(hellos, hello => newest.IsIn(hello?.Newest));
        var isNew = Array.TrueForAll(hellos, static hello => hello?.IsNew != false);

        // V12. A new cluster of this release skips the floor, unless it must serve without one of its nodes.
        if (Array.Exists(hellos, static hello => hello?.Agreed?.Level < Levels.Floor)
            && (!isNew || !isKnown || await upgrade.LacksNodeAsync(asked, cancellationToken)))
        {
            await upgrade.AgreeToFloorAsync(asked);
            return true;
        }

        if (!isKnown)
        {
            // An older program runs, or a silo does not answer. The time begins when it has gone.
            countdown.Stop();
            return isNew;
        }

        if (!isNew && !Array.Exists(hellos, hello => newest.IsIn(hello!.Agreed)) && !countdown.IsOver(options.Value.FinishAfter))
        {
            return false;
        }

        var status = await upgrade.FinishAsync(cancellationToken);
        if (status.IsFinished)
        {
            countdown.Stop();
            LogFinished(status.Level);
        }

        return isNew;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The cluster works at level {Level}")]
    private partial void LogFinished(int level);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The upgrade could not be looked after: {Reason}")]
    private partial void LogFailed(string reason);
}

/// <summary>The time until an upgrade finishes by itself, at the silo that will finish it. Thread-safe.</summary>
/// <param name="clock">The time.</param>
internal sealed class UpgradeCountdown(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private long? _begun;
    private TimeSpan? _length;

    /// <summary>How many seconds are left; null if no time runs.</summary>
    public long? SecondsLeft
    {
        get
        {
            lock (_lock)
            {
                return _begun is { } begun && _length is { } length ? Math.Max(0, (long)(length - clock.GetElapsedTime(begun)).TotalSeconds) : null;
            }
        }
    }

    /// <summary>There is no upgrade to finish, or it cannot be finished yet.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _begun = null;
        }
    }

    /// <summary>The upgrade could be finished: the time begins, unless it runs.</summary>
    /// <param name="length">How long it is; null for ever.</param>
    /// <returns>Whether it is over.</returns>
    public bool IsOver(TimeSpan? length)
    {
        lock (_lock)
        {
            _begun ??= clock.GetTimestamp();
            _length = length;
            return length is { } wanted && clock.GetElapsedTime(_begun.Value) >= wanted;
        }
    }
}
