using Csmr.Composition.Plans;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Grains.Upkeep;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>
/// Verifies the groups that are due, one after the other, at the first node. The replicas know when they were verified, so another node
/// goes on without a gap.
/// </summary>
internal sealed partial class VerifyWatch(
    Plan plan, Verifier verifier, ClusterView view, SiloMap silos, ILocalSiloDetails self, IOptions<UpkeepOptions> options,
    TimeProvider clock, ILogger<VerifyWatch> logger) : BackgroundService
{
    private const int PeriodsPerLook = 6;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (var group in plan.Groups)
        {
            UpkeepMeter.Differences.Expect(group.Id.Name);
        }

        var pause = options.Value.Period * PeriodsPerLook;
        while (!stoppingToken.IsCancellationRequested)
        {
            await Task.Delay(pause, clock, stoppingToken);
            foreach (var group in plan.Groups.TakeWhile(_ => silos.FindFirst(plan.Nodes) == self.Name))
            {
                try
                {
                    if (IsDue(await view.AskAsync(group), pause))
                    {
                        await verifier.VerifyAsync(group, plan.Verify?.Repairs ?? false).WaitAsync(stoppingToken);
                    }
                }
                catch (Exception cause) when (!stoppingToken.IsCancellationRequested)
                {
                    LogFailed(group.Id.Name, cause.Message);
                }
            }
        }
    }

    // A replica that has started since the last verification is not proven. A difference blocks the balancer until it has gone.
    private bool IsDue(GroupStatus group, TimeSpan pause) => group.FindLeader()?.Level >= Levels.VerifiesReplicas
        && (group.Differs || (plan.Verify is { } verify && group.Replicas.Any(replica =>
            replica.Status is { Role: "leader" or "follower" } status && !(status.Verification?.Age < verify.Period - (pause / 2)))));

    [LoggerMessage(Level = LogLevel.Warning, Message = "Group {Group} could not be verified: {Reason}")]
    private partial void LogFailed(string group, string reason);
}
