using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Calls;

/// <summary>
/// FS1: refuses a call that may add data to a full group, before any group gets it. A small call of one entity goes on with
/// <see cref="Command.MustNotGrow"/> instead, because only its execution shows whether it adds data.
/// </summary>
internal sealed class RoomCheck(GroupClient groups, TimeProvider clock)
{
    // A call that its group refuses has taken room in the log.
    private const int TriedBytesMax = 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Finds a group's shortage. Before an old one refuses anything, the leader confirms it.</summary>
    public static async ValueTask<Shortage?> FindAsync(GroupConnection group)
    {
        if (group.Leaders.Shortage.IsStale)
        {
            await group.Leaders.CheckAsync();
        }

        return group.Leaders.Shortage.Last;
    }

    /// <summary>Returns the refusal; null if the call may go on.</summary>
    public async ValueTask<CallReply?> RefuseAsync(Call call)
    {
        if (call.Plan.Access == OperationAccess.Read)
        {
            return null;
        }

        var steps = ListSteps(call);
        Shortage? shortage = null;
        var adding = call.Plan is { Service: WorkflowSteps.Service, Name: WorkflowSteps.AcceptData }
            ? steps
            : steps.Where(static step => RoomRules.MayAdd(step.Group.Group.Definition, step.Operation, step.Group.Leaders.Level));
        foreach (var group in adding.Select(static step => step.Group).Distinct())
        {
            shortage = Shortage.Worse(shortage, await FindAsync(group));
        }

        if (shortage is not null && CanBeTried(call, steps[0].Group))
        {
            call.Shortage = shortage.Reason;
            return null;
        }

        // A deletion may come with an entry of an audit log, and the end of a job with its result.
        var frees = steps.Exists(static step => RoomRules.Frees(step.Group.Group.Definition, step.Operation));
        if (shortage is null || (frees && !shortage.IsSevere) || await IsKnownAsync(call, steps[0].Group))
        {
            return null;
        }

        return CallReplies.StorageFull(shortage.Reason);
    }

    // The groups of an atomic call would keep the refusal as the answer of its idempotency key.
    private static bool CanBeTried(Call call, GroupConnection group) =>
        call.Plan.Steps.Count == 1
        && !AtomicCall.IsNeeded(call)
        && RoomRules.CanForbidGrowth(group.Group.Definition, group.Leaders.Level)
        && call.Run.Call.Program.ToBytes().Length <= TriedBytesMax;

    private List<(GroupConnection Group, OperationDefinition Operation)> ListSteps(Call call)
    {
        var composite = call.Run.Call;
        return
        [
            .. from step in composite.Program.Steps.Index()
               let connection = groups.Find(composite.Destinations[step.Item.Group])
               where connection is not null
               select (connection, call.Plan.Steps[composite.PlanSteps[step.Index]].Operation),
        ];
    }

    /// <summary>Whether the call is a retry of one that its first group has. That gets its first answer.</summary>
    private async Task<bool> IsKnownAsync(Call call, GroupConnection first)
    {
        if (!call.Identity.IsRepeatable || first.Leaders.Known is not { } leader)
        {
            return false;
        }

        var ids = CommandBatch.PackIds([call.Identity.ToCommand(0, []).Id]);
        var asking = leader.Grain.AwaitAsync(ids);
        asking.Ignore();
        await ((Task)asking).WaitAsync(Patience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return asking.IsCompletedSuccessfully && await asking is { Kind: GroupReplyKind.Answered } reply
            && CommandBatch.ReadReplies(reply.Replies, 1)[0].Kind != CommandReplyKind.SendAgain;
    }
}
