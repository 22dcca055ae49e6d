using Csmr.Administration.Balancing;
using Csmr.Administration.Status;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Moves;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>Takes the steps of the balancer, with the same means as an operator's commands.</summary>
internal sealed class BalanceActions(
    IClusterAdmin admin, Verifier verifier, IKeyMoves moves, JobList jobs, ClusterView view, IGrainFactory grains, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Takes a step.</summary>
    /// <returns>Why the step has failed; null if it is done.</returns>
    public async Task<string?> TakeAsync(BalanceStep step, CancellationToken stopping)
    {
        try
        {
            return await (step switch
            {
                AddStep add => ChangeAsync(step, new MemberChange(add.Node, add.IsWitness, Removed: null), stopping),
                RemoveStep remove => RemoveAsync(remove, stopping),
                LeaderStep leader => MoveLeaderAsync(leader, stopping),
                _ => SplitAsync((SplitStep)step, stopping),
            });
        }
        catch (Exception cause) when (!stopping.IsCancellationRequested)
        {
            return cause.Message;
        }
    }

    private async Task<string?> RemoveAsync(RemoveStep step, CancellationToken stopping)
    {
        if (step.NeedsVerification
            && await verifier.VerifyAsync(step.Group.Plan, repairs: false) is { Result: not VerifyAnswer.Equal } found)
        {
            return found.Detail.TrimEnd('.');
        }

        return await ChangeAsync(step, new MemberChange(null, false, step.Member.Id.Ordinal) { VotersKept = step.VotersKept }, stopping);
    }

    private async Task<string?> ChangeAsync(BalanceStep step, MemberChange change, CancellationToken stopping)
    {
        var reply = await admin.ChangeAsync(step.Group.Id, change with { Configuration = step.Group.Configuration }, stopping);
        return reply.Outcome == ChangeOutcome.Done ? null : reply.Reason ?? "the leader has changed meanwhile";
    }

    // An operator's command would pin the leader.
    private async Task<string?> MoveLeaderAsync(LeaderStep step, CancellationToken stopping)
    {
        await grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(step.Group.Leader!, step.Group.Id)).HandOverAsync(step.Node);
        var leader = await WaitForLeaderAsync(step.Group, stopping);
        return leader == step.Node ? null : $"{leader ?? "no node"} leads";
    }

    private async Task<string?> WaitForLeaderAsync(GroupView group, CancellationToken stopping)
    {
        for (var begun = clock.GetTimestamp(); ; await Task.Delay(Pause, clock, stopping))
        {
            if ((await view.AskAsync(group.Plan)).Leader is var leader
                && (leader is not null || clock.GetElapsedTime(begun) > ClusterAdmin.Patience))
            {
                return leader;
            }
        }
    }

    private async Task<string?> SplitAsync(SplitStep step, CancellationToken stopping)
    {
        // K6: in the spare group, all replicas would agree on a wrong value.
        if (await verifier.VerifyAsync(step.Group.Plan, repairs: false) is { Result: VerifyAnswer.Different } found)
        {
            return found.Detail.TrimEnd('.');
        }

        var job = moves.Move(step.Keys.Home, step.Keys.From, step.Keys.To, step.Into.Id);
        while (job.State == JobState.Running)
        {
            await Task.Delay(Pause, clock, stopping);
            job = jobs.All.First(one => one.Id == job.Id);
        }

        return job.Error;
    }
}
