using Csmr.Composition.Plans;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Grains.Upkeep;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>
/// Verifies the groups that are due, one after the other, at the first node. The replicas know when they were verified, so another node
/// goes on without a gap.
/// </summary>
internal sealed partial class VerifyLoop(
    Plan plan, Verifier verifier, ClusterView view, SiloMap silos, ILocalSiloDetails self, IOptions<UpkeepOptions> options,
    LoopContext context, ILogger<VerifyLoop> logger)
    : BackgroundLoop("verify", OnFailure.Retry(TimeSpan.Zero), context)
{
    private const int PeriodsPerLook = 6;

    private readonly long _started = context.Clock.GetTimestamp();

    // The position of the group that the last round took.
    private int _position = -1;

    protected override TimeSpan? FirstPause => Pause;

    private TimeSpan Pause => options.Value.Period * PeriodsPerLook;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var group in plan.Groups)
        {
            UpkeepMeter.Differences.Expect(group.Id.Name);
        }

        return base.StartAsync(cancellationToken);
    }

    // A round takes one group, so a failure does not hold up the other groups. The pause comes after the last one.
    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        _position++;
        if (_position == plan.Groups.Count || silos.FindFirst(plan.Nodes) != self.Name)
        {
            _position = -1;
            return Pause;
        }

        var group = plan.Groups[_position];
        if (IsDue(await view.AskAsync(group)))
        {
            await verifier.VerifyAsync(group, plan.Verify?.Repairs ?? false).WaitAsync(stopping);
        }

        return TimeSpan.Zero;
    }

    protected override bool TryReport(Exception cause)
    {
        LogFailed(plan.Groups[_position].Id.Name, cause.Message);
        return true;
    }

    // A difference blocks the balancer until it has gone.
    private bool IsDue(GroupStatus group) => group.FindLeader()?.Level >= Levels.Floor
        && (group.Differs || (plan.Verify is { } verify && IsPastStart(verify) && group.Replicas.Any(replica => IsDue(verify, replica))));

    // A replica that has started since the last verification is not proven.
    private bool IsDue(VerifySettings verify, ReplicaEntry replica) => replica.Status is { Role: "leader" or "follower" } status
        && !(status.Verification?.Age < FindPeriod(verify, status) - (Pause / 2));

    private bool IsPastStart(VerifySettings verify) => Clock.GetElapsedTime(_started) >= verify.PauseAfterStart;

    private static TimeSpan FindPeriod(VerifySettings verify, ReplicaStatus status) =>
        ScanTimes.FindPause(verify.Period, status.TableBytes is null ? 0 : status.StateBytes);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Group {Group} could not be verified: {Reason}")]
    private partial void LogFailed(string group, string reason);
}
