using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Administration.Upgrades;

/// <summary>Warns once if the manifest's version needs a level that the cluster has not reached. Operations that worked with the earlier manifest may then be refused.</summary>
internal sealed partial class EarlyManifestWatch(Plan plan, GroupClient groups, ISiloLevel level, TimeProvider clock, ILogger<EarlyManifestWatch> logger) : BackgroundService
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A new cluster serves at the first level for a moment. A silo without data cannot tell whether its cluster is new.
        for (var looksLeft = level.IsNew ? 10 : 1; looksLeft > 0;)
        {
            await Task.Delay(Pause, clock, stoppingToken);
            if (level.Current.Level >= plan.ApiVersion.Level || groups.All.FirstOrDefault()?.Leaders is not { } leaders || leaders.Level >= plan.ApiVersion.Level)
            {
                return;
            }

            if (await leaders.CheckAsync() && leaders.Level < plan.ApiVersion.Level && --looksLeft == 0)
            {
                LogEarly(plan.ApiVersion.Name, plan.ApiVersion.Level, leaders.Level);
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The manifest has apiVersion {ApiVersion}, which needs level {Needed}, but the cluster works at level {Level}. Operations that need the newer level answer 404 not-enabled, "
            + "also some that worked with the earlier manifest. Run 'csmr upgrade finish', or start with the earlier manifest")]
    private partial void LogEarly(string apiVersion, int needed, int level);
}
