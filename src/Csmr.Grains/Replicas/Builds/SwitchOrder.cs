using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Machines;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Builds;

/// <summary>
/// MG5: a program with all nodes does not start if a group refuses its build. The old program must start then, and it cannot after a
/// migration. So a group that would migrate waits until the other groups have taken the build.
/// </summary>
internal sealed class SwitchOrder(GroupPlan group, LocalReplicas local, GroupClient groups, TimeProvider clock)
{
    // A shorter wait is a part of each start.
    private static readonly TimeSpan UsualWait = TimeSpan.FromSeconds(30);

    private Deadline? _usualEnd;
    private GroupPlan? _awaited;

    public bool GoesLast { get; private set; }

    /// <summary>Why the group has waited for long; null if it has not.</summary>
    public string? Obstacle => _awaited is { } other && _usualEnd is { IsOver: true }
        ? $"its migration waits until group {other.Id} has taken its new build"
        : null;

    /// <summary>Whether the group may leave its build now. One whose data do not fit need not wait for its refusal.</summary>
    public async Task<bool> HasTurnAsync(MachineBuild earlier, bool fits)
    {
        if (!local.HasAllNodes || !group.Definition.IsEntity)
        {
            return true;
        }

        if (_usualEnd is null)
        {
            GoesLast = fits && await Task.Run(() => group.Shards.Any(shard => Migrates(shard, earlier)));
            _usualEnd = Deadline.After(UsualWait, clock);
        }

        List<GroupPlan> others = [.. local.Groups.Where(other => GoesLast && other.Build is not null && other.Id != group.Id)];
        others.ForEach(other => groups[other.Id].Leaders.CheckSoon());
        _awaited = others.Find(MayRefuse);
        return _awaited is null;
    }

    private static bool Migrates(ShardPlan shard, MachineBuild earlier) =>
        shard.Machine is IComparedBuild next && BuildFit.FindType(earlier, shard) is { } type
        && next.MigratesFrom(type, shard.IsCalledByWorkflows);

    // A group without a serving leader may still load its state.
    private bool MayRefuse(GroupPlan other) => groups[other.Id].Leaders.Code?.Status is not { } status
        || status.IsRefused
        || (status is { Named: not null, GoesLast: false } && status.Named != status.Running);
}
