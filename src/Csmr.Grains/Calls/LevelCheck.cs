using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Calls;

/// <summary>
/// Refuses calls that need a newer level than a group has reached, before any step is executed. During an upgrade, new operations and arguments are not enabled yet.
/// </summary>
/// <param name="groups">The way to the groups.</param>
/// <param name="level">The level that this silo has agreed to. Groups are about to be raised to it.</param>
/// <param name="clock">The time.</param>
internal sealed class LevelCheck(GroupClient groups, ISiloLevel level, TimeProvider clock)
{
    // A new cluster is raised in its first moments.
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly long _startedAt = clock.GetTimestamp();

    /// <summary>Checks whether a call comes too early.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="run">Its run, at its beginning.</param>
    /// <param name="deadline">When the call's time is over (<see cref="Environment.TickCount64"/>).</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>The refusal; null if all groups of the call have reached the level.</returns>
    public async ValueTask<InvocationReply?> RefuseAsync(OperationPlan operation, PlanRun run, long deadline, CancellationToken cancellationToken)
    {
        foreach (var (id, version) in run.Versions)
        {
            if (groups.Find(id) is { } group && await ReachesAsync(group.Leaders, Levels.First, version, deadline, cancellationToken) is not true and var reaches)
            {
                return reaches is null ? CallReplies.NoLeader(id, group.Leaders.Trouble) : CallReplies.NotEnabled(operation.Name, group.Group.Machine.Definition, version);
            }
        }

        return run.IsUndoable ? await RefuseAsync(operation.Name, run.Call.Destinations, Levels.TakesStepsBack, deadline, cancellationToken) : null;
    }

    /// <summary>Checks whether groups have reached a level.</summary>
    /// <param name="operation">The operation that needs the level.</param>
    /// <param name="called">The groups.</param>
    /// <param name="needed">The level.</param>
    /// <param name="deadline">When the call's time is over.</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>The refusal; null if they have.</returns>
    public async ValueTask<InvocationReply?> RefuseAsync(string operation, IEnumerable<GroupId> called, int needed, long deadline, CancellationToken cancellationToken)
    {
        foreach (var id in called)
        {
            if (groups.Find(id) is { } group && await ReachesAsync(group.Leaders, needed, MachineDefinition.FirstVersion, deadline, cancellationToken) is not true and var reaches)
            {
                return reaches is null ? CallReplies.NoLeader(id, group.Leaders.Trouble) : CallReplies.NotEnabled(operation, needed);
            }
        }

        return null;
    }

    /// <summary>Only a serving leader can say that its group has not reached a level. A gateway that has just started knows no levels, and a follower may lag.</summary>
    /// <returns>Whether the group has the level and the version; null if no leader has said it in time.</returns>
    private async ValueTask<bool?> ReachesAsync(LeaderFinder leaders, int needed, int version, long deadline, CancellationToken cancellationToken)
    {
        long? servedSince = null;
        while (!HasReached())
        {
            var isServed = await leaders.CheckAsync();
            if (HasReached())
            {
                break;
            }

            var isOver = Environment.TickCount64 >= deadline || groups.Stopping.IsCancellationRequested || cancellationToken.IsCancellationRequested;
            servedSince = isServed ? servedSince ?? clock.GetTimestamp() : null;
            var isRaising = level.Current.Level > Levels.First || clock.GetElapsedTime(_startedAt) < StartLimit;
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
