using Csmr.Administration.Status;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Upgrades;
using Csmr.Grains.Administration.Upkeep;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Multicast.Resets;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Administration.Resets;

/// <summary>Runs a <see cref="GroupReset"/> in the cluster, and replaces the replicas of the lost groups between its steps.</summary>
internal sealed partial class GroupResetter(
    Plan plan, GroupClient groups, ClusterUpgrade upgrade, SiloMap silos, IGrainFactory grains, TimeProvider clock,
    ILogger<GroupResetter> logger)
{
    private const int NamedMax = 20;

    private static readonly TimeSpan StepLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="Csmr.Grains.Upkeep.IClusterUpkeep.ResetAsync"/>
    public async Task<ResetAnswer> ResetAsync(IReadOnlyList<GroupId> lost, bool? keepsInDoubt)
    {
        var reset = await PrepareAsync(lost);
        RequireChoice(reset, keepsInDoubt);
        try
        {
            await TellNodesAsync(lost, (node, replica) => EmptyAsync(node, replica, reset.Number));
            var calls = await EndCallsAsync(reset, keepsInDoubt);
            await TellNodesAsync(lost, (_, replica) => replica.FormAnewAsync(reset.Number));
            await AnswerAsync(reset, reset.Begin());
            LogReset(string.Join(", ", lost));
            return new ResetAnswer([.. lost.Select(static group => group.Name)], calls);
        }
        catch (Exception cause) when (cause is not JobRefusedException { Reason: JobRefusal.Conflict })
        {
            throw new JobRefusedException(JobRefusal.Unclear, $"the reset is not finished: {cause.Message.TrimEnd('.')}. Run it again");
        }
    }

    /// <summary>Looks at the open calls with groups that are to be dropped. It changes nothing.</summary>
    /// <param name="lastNumber">The largest number of a drop that any server knows.</param>
    public async Task<GroupReset> PrepareDropAsync(IReadOnlyList<GroupId> gone, long lastNumber, bool? keepsInDoubt)
    {
        var answers = await AskNodesAsync();
        ResetGuard.CheckCluster(answers, lost: []);
        var reset = new GroupReset(gone, [.. answers.Select(static answer => answer.Group.Id)])
        {
            IsFinal = true,
            BeginsIn = (shard, group) => BeginsIn(shard, group, gone),
        };
        await AnswerAsync(reset, reset.Look(lastNumber, serving: []));
        if (reset.FindMovedKeys() is { } moved)
        {
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"keys of group '{moved}' were moved between this service and another one. Put the service back into the manifest, "
                + $"and bring them home: csmr move-keys {moved} --into {moved}");
        }

        RequireChoice(reset, keepsInDoubt);
        return reset;
    }

    /// <summary>Has the other groups end their calls with the lost or dropped ones, and lists these calls.</summary>
    public async Task<ResetCall[]> EndCallsAsync(GroupReset reset, bool? keepsInDoubt)
    {
        await AnswerAsync(reset, reset.Close());
        RequireChoice(reset, keepsInDoubt);
        ResetCall[] calls = [.. reset.Calls.Select(call => Describe(call, keepsInDoubt == true))];
        Array.ForEach(calls, call => LogCall(call.RequestId, call.Operation, call.Kept ? "keeps" : "rolls back"));
        await AnswerAsync(reset, reset.EndCalls(keepsInDoubt == true));
        await Task.WhenAll(silos.Active.Keys.Select(silo => grains.GetUpkeep(silo).ForgetMovesAsync()));
        return calls;
    }

    private static ResetCall Describe(ResetDecision call, bool keepsInDoubt) => new(
        PendingStatuses.NameRequest(call.Id),
        PendingStatuses.NameSteps(call.Call.Program, call.Call.Destinations),
        Kept: call.IsKept(keepsInDoubt),
        InDoubt: call.Fate == CallFate.InDoubt);

    private static string DescribeDoubt(ResetDecision decision)
    {
        var call = Describe(decision, keepsInDoubt: false);
        var hint = decision.EndedIn is [var group, ..] ? $", which group '{group}' has ended: choose what its data show" : "";
        return $"{call.RequestId} ({call.Operation}){hint}";
    }

    private static void RequireChoice(GroupReset reset, bool? keepsInDoubt)
    {
        var open = reset.Calls.Where(static call => call.Fate == CallFate.InDoubt).ToArray();
        if (keepsInDoubt is null && open.Length > 0)
        {
            var named = string.Join("; ", open.Take(NamedMax).Select(DescribeDoubt));
            var more = open.Length > NamedMax ? $"; {open.Length} in all" : "";
            throw new JobRefusedException(
                JobRefusal.Conflict,
                $"only the lost group knew whether these calls are done: {named}{more}. Their clients may have heard so. "
                + "To keep their steps in the other groups, add '--in-doubt keep'; else '--in-doubt undo'");
        }
    }

    private static async Task EmptyAsync(string node, IPaxosLogGrain replica, long reset)
    {
        if (await replica.EmptyAsync(reset) is { } reason)
        {
            throw new JobRefusedException(JobRefusal.Unreachable, $"{node} has not deleted its replica: {reason}");
        }
    }

    private bool BeginsIn(GroupId shard, GroupId group, IReadOnlyList<GroupId> gone)
    {
        if (plan.Shard(shard) is { } planned)
        {
            return planned.Group == group || (shard == group && plan.Group(group) is { IsRetired: true });
        }

        // The plan lacks a removed service. Its shard 'tellers.2' may be in the shared group 'bank.2'.
        return gone.Contains(shard) ? shard == group : shard.Name[shard.Service.Length..] == group.Name[group.Service.Length..];
    }

    /// <summary>Checks the cluster, and looks at the open calls. Only the level may change by that.</summary>
    private async Task<GroupReset> PrepareAsync(IReadOnlyList<GroupId> lost)
    {
        ResetGuard.CheckNames(plan, lost);
        var answers = await AskNodesAsync();
        var serving = ResetGuard.CheckCluster(answers, lost);
        if (await upgrade.AgreeToFloorAsync(await upgrade.AskAsync()) is [var obstacle, ..])
        {
            throw new JobRefusedException(JobRefusal.Conflict, $"a reset needs all servers, and {obstacle}");
        }

        var reset = new GroupReset(lost, [.. answers.Select(static answer => answer.Group.Id).Except(lost)])
        {
            BeginsIn = (shard, group) => BeginsIn(shard, group, lost),
        };
        var lastNumber = answers.SelectMany(static answer => answer.Asked).Max(static asked => asked.Status!.LastReset);
        await AnswerAsync(reset, reset.Look(lastNumber, serving));
        serving.ForEach(group => ResetGuard.RequireLost(group, reset.HasForgotten(group)));
        return reset;
    }

    private async Task AnswerAsync(GroupReset reset, IEnumerable<ResetQuestion> questions)
    {
        var end = Deadline.After(StepLimit, clock);
        foreach (var question in questions)
        {
            if (question.IsRepeated)
            {
                await PauseAsync(end, "the other groups do not reach each other");
            }

            var replies = await Task.WhenAll(question.Groups.Select(group => ProposeAsync(group, question.Proposal, end)));
            foreach (var (group, reply) in question.Groups.Zip(replies))
            {
                reset.Take(group, reply);
            }
        }
    }

    private Task<(GroupPlan Group, (string Node, ReplicaStatus? Status)[] Asked)[]> AskNodesAsync() =>
        Task.WhenAll(plan.Groups.Where(static group => group.Durability != Durability.Memory).Select(AskNodesAsync));

    private async Task<(GroupPlan Group, (string Node, ReplicaStatus? Status)[] Asked)> AskNodesAsync(GroupPlan group) =>
        (group, await Task.WhenAll(plan.Nodes.Select(async node =>
            (node, (await LeaderFinder.AskAsync(GetReplica(node, group.Id), AnswerLimit, clock)).Status))));

    private Task TellNodesAsync(IReadOnlyList<GroupId> lost, Func<string, IPaxosLogGrain, Task> tell) =>
        Task.WhenAll(lost.SelectMany(group => plan.Nodes.Select(node => tell(node, GetReplica(node, group)))));

    // A new group does not say that it serves, so each node is tried. Below the level, the reply is empty.
    private async Task<byte[]> ProposeAsync(GroupId group, byte[] proposal, Deadline end)
    {
        while (true)
        {
            foreach (var node in plan.Nodes)
            {
                var reply = GetReplica(node, group).ProposeAsync(proposal);
                await ((Task)reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (reply.IsCompletedSuccessfully && await reply is { Kind: GroupReplyKind.Answered, Replies: { Length: > 0 } report })
                {
                    return report;
                }
            }

            await PauseAsync(end, $"group '{group}' does not answer");
        }
    }

    private Task PauseAsync(Deadline end, string reason) =>
        end.IsOver ? throw new JobRefusedException(JobRefusal.Unreachable, reason) : Task.Delay(Pause, clock, groups.Stopping);

    private IPaxosLogGrain GetReplica(string node, GroupId group) => grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group));

    [LoggerMessage(Level = LogLevel.Warning, Message = "A reset {Action} the call {Request} ({Operation}) in the remaining groups")]
    private partial void LogCall(string request, string operation, string action);

    [LoggerMessage(Level = LogLevel.Warning, Message = "An operator has reset these groups, and they are empty: {Groups}")]
    private partial void LogReset(string groups);
}
