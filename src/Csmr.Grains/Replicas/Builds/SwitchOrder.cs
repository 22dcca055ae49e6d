using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Replicas.Builds;

/// <summary>
/// MG5: a program with all nodes does not start if a group refuses its build. The old program must start then, and it cannot after a
/// migration. So a group that would migrate waits until the other groups have taken the build.
/// </summary>
internal sealed class SwitchOrder(GroupPlan group, LocalReplicas local, GroupClient groups, TimeProvider clock)
{
    // A group that is down holds no migration back for longer.
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    private Deadline? _silenceEnd;

    public bool GoesLast { get; private set; }

    /// <summary>Whether the group may leave its build now.</summary>
    public async Task<bool> HasTurnAsync(IStateMachineType earlier)
    {
        if (!local.HasAllNodes || group.Machine is not IComparedBuild next)
        {
            return true;
        }

        if (_silenceEnd is null)
        {
            GoesLast = await Task.Run(() => next.MigratesFrom(earlier, group.IsCalledByWorkflows));
            _silenceEnd = Deadline.After(SilenceMax, clock);
        }

        if (!GoesLast)
        {
            return true;
        }

        List<LeaderFinder> others =
            [.. local.Groups.Where(other => other.Build is not null && other.Id != group.Id).Select(other => groups[other.Id].Leaders)];
        others.ForEach(static leaders => leaders.CheckSoon());
        return !others.Exists(HoldsBack);
    }

    private bool HoldsBack(LeaderFinder leaders) => leaders.Code?.Status switch
    {
        null => _silenceEnd is { IsOver: false },
        { IsRefused: true } => true,
        var status => status is { IsSwitching: true, Named: not null, GoesLast: false },
    };
}
