using Csmr.Composition.Plans;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls;

/// <summary>Finds out whether replicas have another build than this gateway. Thread-safe.</summary>
internal sealed class RolloutCheck(Plan plan, IClusterView view)
{
    private readonly Lock _lock = new();
    private readonly bool _hasBuilds = plan.Groups.Any(static group => group.Build is not null);
    private Task<bool> _round = Task.FromResult(false);

    /// <summary>Asks all replicas. Callers at the same time share the answers.</summary>
    public Task<bool> HasOtherBuildsAsync()
    {
        lock (_lock)
        {
            return _hasBuilds && _round.IsCompleted ? _round = AskAsync() : _round;
        }
    }

    private static bool IsOther(GroupPlan group, string? build) => build is not null && build != group.Build && build != group.EarlierBuild;

    private async Task<bool> AskAsync()
    {
        var cluster = await view.GetStatusAsync();
        var running = cluster.Silos.Where(static silo => silo.Status == nameof(SiloStatus.Active)).Select(static silo => silo.Name);
        return cluster.Groups.Any(status =>
            plan.Group(status.Id) is { Build: not null } group && status.Replicas.Any(replica => MayDiffer(group, replica)));

        // A busy server may be the one with the other build. A server that is down does not count, because it may never return.
        bool MayDiffer(GroupPlan group, ReplicaEntry replica) => replica.Status?.Code is { } code
            ? IsOther(group, code.Running) || IsOther(group, code.Named)
            : !replica.IsReachable && running.Contains(replica.Node);
    }
}
