using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Administration.Upgrades;

/// <summary>Warns once if the manifest's version needs a level that the cluster has not reached. Operations that worked with the earlier manifest may then be refused.</summary>
internal sealed partial class EarlyManifestLoop(
    Plan plan, GroupClient groups, ISiloLevel level, LoopContext context, ILogger<EarlyManifestLoop> logger)
    : BackgroundLoop("early-manifest", OnFailure.Retry(Pause), context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private int _looksLeft;

    protected override TimeSpan? FirstPause => Pause;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // A new cluster serves at the first level for a moment. A silo without data cannot tell whether its cluster is new.
        _looksLeft = level.IsNew ? 10 : 1;
        return base.StartAsync(cancellationToken);
    }

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        var needed = plan.ApiVersion.Level;
        if (level.Current.Level >= needed || groups.All.FirstOrDefault()?.Leaders is not { } leaders || leaders.Level >= needed)
        {
            return null;
        }

        if (await leaders.CheckAsync() && leaders.Level < needed && --_looksLeft == 0)
        {
            LogEarly(plan.ApiVersion.Name, needed, leaders.Level);
            return null;
        }

        return Pause;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The manifest has apiVersion {ApiVersion}, which needs level {Needed}, but the cluster works at level {Level}. Operations that need the newer level answer 404 not-enabled, "
            + "also some that worked with the earlier manifest. Run 'csmr upgrade finish', or start with the earlier manifest")]
    private partial void LogEarly(string apiVersion, int needed, int level);
}
