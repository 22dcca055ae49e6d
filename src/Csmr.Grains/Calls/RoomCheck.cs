using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Calls;

/// <summary>
/// FS1: refuses a call that would add to what a group lacks room for, before any group gets it. A small call of one entity goes on with
/// <see cref="Command.MustNotGrow"/> instead, because only its execution shows whether it adds data.
/// </summary>
/// <param name="session">The session of this gateway's calls without a key.</param>
internal sealed class RoomCheck(GroupClient groups, GatewaySession session, TimeProvider clock)
{
    // A call that its group refuses has taken room in the log.
    private const int TriedBytesMax = 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Acknowledger _acknowledger = new(groups, session);

    // The number of the last call that has gone to each group while that had too many open answers.
    private readonly Dictionary<GroupConnection, long> _admitted = [];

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
        // The answers of other reads are not kept.
        if (call.Plan.Access == OperationAccess.Read && !AtomicCall.IsNeeded(call))
        {
            return null;
        }

        var steps = ListSteps(call);
        var shortages = new Dictionary<GroupConnection, Shortage>();
        foreach (var group in steps.Select(static step => step.Group).Distinct())
        {
            await _acknowledger.WaitAsync(group.Group.Family);
            if (await FindAsync(group) is { } found)
            {
                shortages[group] = found;
            }
        }

        if (shortages.Count == 0)
        {
            return null;
        }

        if ((FindLackForCall(call, shortages.Values) ?? FindLackForData(call, steps, shortages)) is { } shortage)
        {
            return await IsKnownAsync(call, steps[0].Group) ? null : CallReplies.StorageFull(shortage.Reason);
        }

        var crowded = shortages.Where(one => !call.Identity.IsRepeatable && one.Value.Has(Lacks.OpenAnswers)).ToList();
        return crowded.Count == 0 || TryToGoAlone(call, crowded.ConvertAll(static one => one.Key))
            ? null
            : CallReplies.StorageFull(crowded[0].Value.Reason);
    }

    /// <summary>A call has ended. If one of its groups has too many open answers, those of its whole service are acknowledged.</summary>
    public void NoteEnd(Call call)
    {
        foreach (var destination in call.Run.Call.Destinations)
        {
            if (groups.Find(destination) is { } group && group.Leaders.Shortage.Lacks.HasFlag(Lacks.OpenAnswers))
            {
                _acknowledger.Begin(group.Group.Family);
            }
        }
    }

    // Whatever its steps do, a call leaves its answer, and an atomic one is pending for a while.
    private static Shortage? FindLackForCall(Call call, IEnumerable<Shortage> shortages)
    {
        var ofAnswer = !call.Identity.IsRepeatable ? Lacks.None
            : RoomRules.ReplacesAnswers(call.Identity.ToCommand(0, [])) ? Lacks.Sessions
            : Lacks.Keys;
        var needs = ofAnswer | (AtomicCall.IsNeeded(call) ? Lacks.PendingCalls : Lacks.None);
        return shortages.FirstOrDefault(shortage => (shortage.Lacks & needs) != Lacks.None);
    }

    private static Shortage? FindLackForData(
        Call call, List<(GroupConnection Group, OperationDefinition Operation)> steps, Dictionary<GroupConnection, Shortage> shortages)
    {
        Shortage? shortage = null;
        var isData = call.Plan is { Service: WorkflowSteps.Service, Name: WorkflowSteps.AcceptData };
        foreach (var (group, operation) in steps)
        {
            var need = isData ? Lacks.Data : RoomRules.FindNeed(group.Group.Definition, operation);
            if (need != Lacks.None && shortages.TryGetValue(group, out var found) && found.Has(need))
            {
                shortage = Shortage.Worse(shortage, found);
            }
        }

        if (shortage is not null && CanBeTried(call, steps[0].Group))
        {
            call.Shortage = shortage.Reason;
            return null;
        }

        // A deletion may come with an entry of an audit log, and the end of a job with its result.
        var frees = steps.Exists(static step => RoomRules.Frees(step.Group.Group.Definition, step.Operation));
        return frees && shortage is { IsSevere: false } ? null : shortage;
    }

    // The groups of an atomic call would keep the refusal as the answer of its idempotency key.
    private static bool CanBeTried(Call call, GroupConnection group) =>
        call.Plan.Steps.Count == 1
        && !AtomicCall.IsNeeded(call)
        && RoomRules.CanForbidGrowth(group.Group.Definition)
        && call.Run.Call.Program.ToBytes().Length <= TriedBytesMax;

    /// <summary>The open answers may be those of a gateway that has stopped. So one call at a time goes on to each group.</summary>
    private bool TryToGoAlone(Call call, List<GroupConnection> crowded)
    {
        lock (_admitted)
        {
            if (!crowded.TrueForAll(group => session.Acknowledges(_admitted.GetValueOrDefault(group))))
            {
                return false;
            }

            call.Identity = session.Begin(call.Identity);
            crowded.ForEach(group => _admitted[group] = call.Identity.Sequence);
            return true;
        }
    }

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
            && CommandBatch.ReadReplies(reply.Replies, 1)[0].Kind is not (CommandReplyKind.SendAgain or CommandReplyKind.Deferred);
    }
}
