using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Calls;

/// <summary>
/// Refuses calls that need a newer level than a group has reached, before any step is executed. During an upgrade, new operations and arguments are not enabled yet.
/// </summary>
internal sealed class LevelCheck(GroupClient groups, ISiloLevel level, GatewayStart start, TimeProvider clock)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether an operation may need more than the floor, or a newer version of its machine.</summary>
    public static bool IsNeeded(OperationPlan operation) =>
        operation.VersionMax > MachineDefinition.FirstVersion || operation.Level > Levels.Floor;

    /// <summary>Returns the refusal; null if the call may go on.</summary>
    /// <param name="call">The call.</param>
    /// <param name="name">What its caller has asked for, if that is not the operation's name.</param>
    public async ValueTask<CallReply?> RefuseAsync(Call call, string? name = null)
    {
        name ??= call.Plan.UniqueName;
        foreach (var (id, version) in call.Run.Versions)
        {
            if (groups.Find(id) is { } group
                && await ReachesAsync(group.Leaders, needed: 0, version, call.Deadline, call.Abandoned) is not true and var reaches)
            {
                var machine = group.Group.Definition;
                var need = machine.IsPartOfPlatform ? $"level {version}" : $"version {version} of state machine '{machine.Name}'";
                return reaches is null ? CallReplies.NoLeader(id, group.Leaders.Trouble) : CallReplies.NotEnabled(name, need);
            }
        }

        var needed = call.Run.Level;
        return needed > Levels.Floor
            ? await RefuseBelowAsync(needed, name, call.Run.Call.Destinations, call.Deadline, call.Abandoned)
            : null;
    }

    /// <summary>Returns the refusal; null if all groups have reached the level.</summary>
    private async ValueTask<CallReply?> RefuseBelowAsync(
        int needed, string operation, IEnumerable<GroupId> called, Deadline deadline, CancellationToken abandoned)
    {
        foreach (var id in called)
        {
            if (groups.Find(id) is { Leaders: var leaders }
                && await ReachesAsync(leaders, needed, MachineDefinition.FirstVersion, deadline, abandoned) is not true and var reaches)
            {
                return reaches is null ? CallReplies.NoLeader(id, leaders.Trouble) : CallReplies.NotEnabled(operation, $"level {needed}");
            }
        }

        return null;
    }

    /// <summary>Only a serving leader can say that its group has not reached a level. A gateway that has just started knows no levels, and a follower may lag.</summary>
    /// <returns>Whether the group has the level and the version; null if no leader has said it in time.</returns>
    private async ValueTask<bool?> ReachesAsync(
        LeaderFinder leaders, int needed, int version, Deadline deadline, CancellationToken cancellationToken)
    {
        long? servedSince = null;
        while (!HasReached())
        {
            // A new cluster is raised before its gateways are ready. Until then, a low level is no reason to refuse a call for good.
            var hasStarted = start.IsOver;
            var isServed = await leaders.CheckAsync() && hasStarted;
            if (HasReached())
            {
                break;
            }

            var isOver = deadline.IsOver || groups.Stopping.IsCancellationRequested || cancellationToken.IsCancellationRequested;
            servedSince = isServed ? servedSince ?? clock.GetTimestamp() : null;
            var isRaising = level.Current.Level >= Levels.Floor;
            if (servedSince is { } since && (isOver || !isRaising || clock.GetElapsedTime(since) > Patience))
            {
                return false;
            }

            if (isOver)
            {
                return null;
            }

            await Task.Delay(Pause, clock, CancellationToken.None);
        }

        return true;

        bool HasReached() => leaders.Level >= needed && leaders.MachineVersion >= version;
    }
}
