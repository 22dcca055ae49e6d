using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls;

/// <summary>
/// Holds a call back while its group is about to go over to another build, and refuses it if the group's build lacks its operation or an
/// argument (G5). The replicas would refuse it too, but they would keep that answer for repetitions of the call.
/// </summary>
internal sealed class BuildCheck(GroupClient groups, TimeProvider clock)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly GroupConnection[] _built = [.. groups.All.Where(static group => group.Group.Build is not null)];
    private readonly ExpectedSwitches _switches = new(Patience, clock);

    /// <summary>Whether a group may have another build than this gateway.</summary>
    public bool IsNeeded => !Array.TrueForAll(_built, static group => HasOwnBuild(group));

    /// <summary>Returns the refusal; null if the call may go on.</summary>
    public async ValueTask<CallReply?> RefuseAsync(Call call)
    {
        // Any replica answers a read of an older state, also without a leader.
        if (call.AgeMsMax > 0)
        {
            return null;
        }

        var program = call.Run.Call.Program;
        for (var i = 0; i < program.Steps.Count; i++)
        {
            var (step, operation) = (program.Steps[i], call.Plan.Steps[call.Run.Call.PlanSteps[i]].Operation);
            if (groups.Find(call.Run.Call.Destinations[step.Group]) is not { Group.Build: not null } group || HasOwnBuild(group))
            {
                continue;
            }

            string[] given = [.. step.Arguments.Zip(operation.Parameters)
                .Where(static pair => pair.First.Expression is not ConstantExpression { Constant.IsNull: true })
                .Select(static pair => pair.Second.Name)];
            var shard = step.Location?.OriginalGroup ?? step.Store?.Originals[0] ?? group.Group.Id;
            var name = group.Group.IsShared ? BuildStatus.Qualify(group.Group.Id, shard, operation.Name) : operation.Name;
            if (await RefuseAsync(call, group, Fits) is { } refusal)
            {
                return refusal;
            }

            // Each build has the internal operations, but only its own methods.
            bool Fits(BuildStatus code) => operation is { Signature: null } or { IsInternal: true, PassesStates: false }
                || NamedCalls.IsOffered(code.Signatures, name, given);
        }

        return null;
    }

    private static bool HasOwnBuild(GroupConnection group) =>
        group.Leaders.Code?.Status.Named is { } named && (named == group.Group.Build || named == group.Group.EarlierBuild);

    private async ValueTask<CallReply?> RefuseAsync(Call call, GroupConnection group, Func<BuildStatus, bool> fits)
    {
        var (leaders, patience) = (group.Leaders, Deadline.After(Patience, clock));
        for (var isFresh = false; ; isFresh = await leaders.CheckAsync())
        {
            // A leader whose host keeps no builds says nothing of them.
            var code = leaders.Code?.Status;
            var isAwaited = _switches.IsAwaited(group.Group.Id, code is { IsSwitching: true } ? (code.Named, code.Running) : null);
            if (code is null ? leaders.Known is not null && !group.Group.Definition.IsEntity : !isAwaited && fits(code))
            {
                return null;
            }

            // A new group names its first build as soon as it has its level.
            var isOver = call.Deadline.IsOver || call.Abandoned.IsCancellationRequested || groups.Stopping.IsCancellationRequested;
            if (isFresh && code is { IsSwitching: false } && (code.Named is not null || patience.IsOver || isOver))
            {
                return CallReplies.NotInBuild(call.Plan.Name, group.Group.Id, code.Named, code.Obstacle);
            }

            if (isOver)
            {
                return CallReplies.NoLeader(group.Group.Id, leaders.Trouble ?? "The group goes over to another build.");
            }

            await Task.Delay(Pause, clock, CancellationToken.None);
        }
    }
}
