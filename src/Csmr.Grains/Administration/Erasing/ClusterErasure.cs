using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Administration.Erasing;

/// <summary>
/// Erases in three steps. Each group drops its kept answers. Each replica executes that entry. Then each server begins a new segment, and
/// its replicas take snapshots until the older files are deleted. A group or a server that is down holds no other one back.
/// </summary>
internal sealed class ClusterErasure(
    Plan plan, GroupClient groups, ClusterSilos silos, IClusterView view, JobList jobs, TimeProvider clock)
    : IClusterErasure
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CatchUpLimit = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    // The longest time without progress. A snapshot that a peer has read stays for a minute.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(75);

    private static readonly TimeSpan PurgeLimit = TimeSpan.FromMinutes(30);

    public JobStatus Begin(TimeSpan grace) => jobs.Start(new JobStatus { Kind = "erase" }, job => EraseAsync(job, grace));

    /// <summary>Erases, and throws if anything is left.</summary>
    public Task RunAsync(TimeSpan grace) => jobs.RunAsync(new JobStatus { Kind = "erase" }, job => EraseAsync(job, grace));

    private async Task EraseAsync(Job job, TimeSpan grace)
    {
        job.Begin("grace");
        var status = await view.GetStatusAsync(groups.Stopping);
        GroupId[] lost = [.. status.Groups.Where(static one => one.IsLost).Select(static one => one.Id)];
        GroupId[] durable =
            [.. plan.Groups.Where(static group => group.Durability != Durability.Memory).Select(static group => group.Id).Except(lost)];
        var marks = ReadSlots(await SendAsync(durable.ToDictionary(static group => group, static _ => Slot.None)));
        await Task.Delay(grace, clock, groups.Stopping);
        job.Begin("answers");
        var answers = await SendAsync(marks);
        var slots = ReadSlots(answers);
        List<string> problems = [.. durable.Except(slots.Keys).Select(group => Explain(group, answers.GetValueOrDefault(group)))];
        problems.AddRange(lost.Select(static group => $"group {group} is lost, and keeps its files until 'csmr reset-group {group}'"));
        problems.AddRange(await AwaitReplicasAsync(slots));
        job.Begin("files");
        problems.AddRange(await AwaitServersAsync(slots.ToDictionary(static one => one.Key.Name, static one => one.Value.Number), lost));
        job.Settle(slots.Select(static one => (one.Key, one.Value)));
        if (problems.Count > 0)
        {
            throw new NotDoneException(string.Join("; ", problems.Distinct()));
        }
    }

    /// <summary>Returns the entries of the groups that have erased their answers.</summary>
    private static Dictionary<GroupId, Slot> ReadSlots(Dictionary<GroupId, Outcome?> answers) => answers
        .Where(static one => one.Value is { IsDone: true })
        .ToDictionary(static one => one.Key, static one => new Slot(one.Value!.Fields[0].AsLong()));

    private static string Explain(GroupId group, Outcome? answer) =>
        answer?.Code == TransferOperations.Purging ? $"group {group} {answer.Message}" : $"group {group} does not answer";

    /// <summary>Has groups erase their answers up to a slot.</summary>
    private async Task<Dictionary<GroupId, Outcome?>> SendAsync(Dictionary<GroupId, Slot> upTo) =>
        (await Task.WhenAll(upTo.Select(async one => (one.Key, await SendAsync(one.Key, one.Value))))).ToDictionary();

    /// <summary>Returns the answer to the last step.</summary>
    private async Task<Outcome?> SendAsync(GroupId group, Slot upTo)
    {
        var first = TransferOperations.Pack(TransferOperations.Erase, Value.Of(upTo.Number));
        var answer = await SendAsync(group, first);
        for (var deadline = Deadline.After(PurgeLimit, clock); answer?.Code == TransferOperations.Purging && !deadline.IsOver;)
        {
            await Task.Delay(Pause, clock, groups.Stopping);
            answer = await SendAsync(group, first);
        }

        while (answer is { IsDone: true, Fields: [_, var next] })
        {
            answer = await SendAsync(group, TransferOperations.Pack(TransferOperations.Erase, Value.Of(upTo.Number), next));
        }

        return answer;
    }

    // It may be executed twice, so a try whose outcome is unknown is followed by a new one.
    private async Task<Outcome?> SendAsync(GroupId group, byte[] erase)
    {
        var deadline = Deadline.After(CallLimit, clock);
        while (true)
        {
            var result = await groups.SendOnceAsync(group, new GatewaySession().Begin(default).ToCommand(0, erase), Retention, CallLimit);
            if (result.Outcome is not null || deadline.IsOver)
            {
                return result.Outcome;
            }

            await Task.Delay(Pause, clock, groups.Stopping);
        }
    }

    // A replica that lags would write the old entries into its new segment.
    private async Task<string[]> AwaitReplicasAsync(Dictionary<GroupId, Slot> slots)
    {
        for (var deadline = Deadline.After(CatchUpLimit, clock); ; await Task.Delay(Pause, clock, groups.Stopping))
        {
            string[] behind =
            [
                .. from one in (await view.GetStatusAsync(groups.Stopping)).Groups
                   from replica in one.Replicas
                   let reached = replica.IsWitness ? replica.Status?.ChosenUpTo : replica.Status?.AppliedUpTo
                   where slots.ContainsKey(one.Id) && !(reached >= slots[one.Id].Number)
                   select replica.Status is null ? $"server {replica.Node} does not answer" : $"{replica.Node} lags in group {one.Id}",
            ];
            if (behind.Length == 0 || deadline.IsOver)
            {
                return behind;
            }
        }
    }

    private async Task<IEnumerable<string>> AwaitServersAsync(Dictionary<string, long> slots, GroupId[] lost)
    {
        var left = await Task.WhenAll(silos.List().Select(silo => EraseAtServerAsync(silo, slots, lost)));
        return left.OfType<string>();
    }

    /// <summary>Returns null, or why the server may still have old data.</summary>
    private async Task<string?> EraseAtServerAsync(string silo, Dictionary<string, long> slots, GroupId[] lost)
    {
        ErasureState state;
        try
        {
            state = await silos.Get<IErasureGrain>(silo).EraseAsync(slots, segment: 0);
        }
        catch (Exception cause) when (silo != silos.Self)
        {
            return ClusterSilos.IsSilence(cause)
                ? $"server {silo} does not answer ({cause.GetType().Name})"
                : $"server {silo} has failed: {cause.Message}";
        }

        return await AwaitServerAsync(silo, slots, state, lost);
    }

    /// <summary>Returns null, or what the server still has when it makes no more progress.</summary>
    private async Task<string?> AwaitServerAsync(string silo, Dictionary<string, long> slots, ErasureState state, GroupId[] lost)
    {
        for (var deadline = Deadline.After(Patience, clock); state.Left is not null && !IsHopeless() && !deadline.IsOver;)
        {
            await Task.Delay(Pause, clock, groups.Stopping);
            if (await silos.TryAskAsync(silo, (IErasureGrain grain) => grain.EraseAsync(slots, state.Segment)) is { Answer: var next })
            {
                if (next.IsBusy || next.Left != state.Left)
                {
                    deadline = Deadline.After(Patience, clock);
                }

                state = next;
            }
        }

        return state.Left is null ? null : $"server {silo} still has {state.Left}";

        bool IsHopeless() => state.Groups.Length > 0 && Array.TrueForAll(state.Groups, group => lost.Contains(new GroupId(group)));
    }
}
