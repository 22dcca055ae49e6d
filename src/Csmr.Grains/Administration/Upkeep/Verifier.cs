using Csmr.Administration.Status;
using Csmr.Calls;
using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Verifying;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>Compares the states of a group's replicas at one slot, and replaces those that are outvoted (K1 to K6).</summary>
internal sealed partial class Verifier(
    GroupClient groups, ClusterView view, IClusterAdmin admin, SiloMap silos, IGrainFactory grains, TimeProvider clock,
    ILogger<Verifier> logger)
{
    private const int TriesMax = 3;

    private static readonly TimeSpan ChangeLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CopyLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan DigestLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly TransferClient _calls = new(groups, clock);

    /// <summary>Verifies a group.</summary>
    /// <param name="right">The replica, or its node, that an operator declares right if the verdict is undecided.</param>
    /// <exception cref="JobRefusedException">The group has no leader, or an older level.</exception>
    public async Task<VerifyAnswer> VerifyAsync(GroupPlan group, bool repairs, string? right = null)
    {
        var found = await CompareAsync(group, repairs, right);
        if (found.Verdict.Kind.IsDifference())
        {
            UpkeepMeter.Differences.Add(group.Id.Name);
            LogDifference(group.Id.Name, found.Slot.Number, found.Describe(repairs));
        }

        if (found.Verdict.Kind == VerdictKind.Outvoted)
        {
            await ReplaceWrongLeaderAsync(group, found);
        }

        if (found.Repair.Steps.Count == 0)
        {
            return found.ToAnswer(group.Id, found.Result, found.Describe(repairs));
        }

        var (result, news) = await RepairAsync(group, found.Repair);
        LogRepair(group.Id.Name, news);
        return found.ToAnswer(group.Id, result, $"{found.Describe(repairs)} {news}");
    }

    private async Task<Comparison> CompareAsync(GroupPlan group, bool repairs, string? right = null, int triesLeft = TriesMax)
    {
        var status = await WaitForLeaderAsync(group);
        var (configuration, name, id) = (GetMembers(group, status), group.Id.Name, new GatewaySession().Id);
        var nodes = configuration.Members.Select(static member => member.Node).ToArray();
        Member[] executing = [.. configuration.Members.Where(static member => member is { IsWitness: false, IsLearner: false })];
        var trusted = right is null ? null : FindMember(executing, right);
        var questions = new DigestQuestions(grains, clock, name, id.ToString());
        var notes = await Task.WhenAll(nodes.Select(questions.AnnounceAsync));
        if (triesLeft > 1 && status.Replicas.Any(replica => replica.IsReachable && questions.Failures.ContainsKey(replica.Node)))
        {
            // The server has just told its status, so only this message is lost or late.
            return await CompareAsync(group, repairs, right, triesLeft - 1);
        }

        var slot = await EnterAsync(group.Id, id);
        var limit = ScanTimes.FindLimit(DigestLimit, status.Replicas.Max(static replica => replica.Status?.StateBytes ?? 0));
        var digests = await Task.WhenAll(executing.Select(async member => await questions.CollectAsync(member.Node, limit) is { } digest
            ? new ReplicaDigest(member.Id, new Slot(digest.Slot), digest.Hash, digest.IsProven)
            : null));
        if (triesLeft > 1 && Array.Exists(digests, digest => digest is not null && digest.Slot != slot))
        {
            return await CompareAsync(group, repairs, right, triesLeft - 1);
        }

        var earlier = status.Suspects.Select(static suspect => new ReplicaId(suspect));
        var verdict = Verdict.Of([.. executing.Select(static member => member.Id)], slot, digests.OfType<ReplicaDigest>(), earlier)
            .Overrule(trusted?.Id);
        var withState = configuration.Members.Where(static member => !member.IsWitness).Select(static member => member.Id);

        // An operator may correct an earlier choice. That replica cannot lead before the new verdict.
        if (trusted is not null && verdict.Wrong.Count > 0 && !verdict.Suspects.Contains(trusted.Id)
            && status.Suspicion.GetTrust(trusted.Id) != Trust.Wrong)
        {
            await MoveLeaderAsync(group, trusted);
        }

        await LogAsync(status, status.Suspicion.After(verdict, slot, withState));

        PastRepair[] past =
            [.. notes.SelectMany(static known => known ?? []).DistinctBy(static note => note.Wrong).Select(static note => note.ToRepair())];
        var repair = repairs ? RepairPlan.Of(verdict, configuration, past) : RepairPlan.None;
        int[] suspects = [.. verdict.Suspects.Select(static suspect => suspect.Ordinal)];
        await grains.TellAsync(nodes, silo =>
            silo.ConcludeAsync(name, id.ToString(), (int)verdict.Kind, [.. repair.Begun.Select(RepairNote.Of)], suspects));
        return new Comparison(executing, slot, verdict, repair, questions.Failures);
    }

    private static Member FindMember(Member[] executing, string name) =>
        Array.Find(executing, member => name == member.Node || name == $"{member.Id}" || name == $"{member.Id}@{member.Node}")
        ?? throw new JobRefusedException(
            JobRefusal.Invalid,
            $"'{Suggestion.Shown(name)}' has no state of this group. Name one of "
            + string.Join(", ", executing.Select(static member => $"{member.Id}@{member.Node}")));

    // K6. After the verdict, it may be the only replica that can lead, and none gives it a snapshot. So it must have all entries first.
    private async Task MoveLeaderAsync(GroupPlan group, Member right)
    {
        var end = Deadline.After(ClusterAdmin.Patience, clock);
        while ((await view.AskAsync(group)).Leader is var leader && leader != right.Node)
        {
            if (end.IsOver)
            {
                throw new JobRefusedException(
                    JobRefusal.Unreachable,
                    $"{right.Id}@{right.Node} has not taken over as the leader, so nothing is changed. See its lag: csmr groups");
            }

            if (leader is not null)
            {
                await HandOverAsync(group, leader, right.Node);
            }

            await Task.Delay(Pause, clock, groups.Stopping);
        }
    }

    // K6. A wrong leader does not answer the entry that names it, so the next leader gets it again.
    private async Task LogAsync(GroupStatus group, Suspicion found)
    {
        if (found.Suspects.SequenceEqual(group.Suspicion.Suspects))
        {
            return;
        }

        var end = Deadline.After(ChangeLimit, clock);
        while (await groups[group.Id].DeliverAsync(found.Pack()) is null)
        {
            if (end.IsOver)
            {
                throw new JobRefusedException(JobRefusal.Unreachable, $"group '{group.Id}' has not stored the verdict. Verify again");
            }

            await Task.Delay(Pause, clock, groups.Stopping);
        }

        await grains.TellAsync(silos.Active.Keys, silo => silo.CheckLeaderAsync(group.Id.Name));
    }

    private async Task<GroupStatus> WaitForLeaderAsync(GroupPlan group)
    {
        // A group elects within seconds, for example after its leader was removed.
        var (status, end) = (await view.AskAsync(group), Deadline.After(ClusterAdmin.Patience, clock));
        for (; status.Leader is null && !end.IsOver; status = await view.AskAsync(group))
        {
            await Task.Delay(Pause, clock, groups.Stopping);
        }

        return status;
    }

    private static GroupConfiguration GetMembers(GroupPlan group, GroupStatus status)
    {
        var leader = status.FindLeader()
            ?? throw new JobRefusedException(JobRefusal.Unreachable, $"group '{group.Id}' has no leader. {status.Trouble}".TrimEnd());
        return new GroupConfiguration(
            leader.Configuration,
            leader.NextReplica,
            [.. leader.Members.Select(static one => new Member(new ReplicaId(one.Id), one.IsWitness, one.IsLearner, one.Node))]);
    }

    private async Task<Slot> EnterAsync(GroupId group, SessionId id)
    {
        try
        {
            var call = TransferOperations.Pack(TransferOperations.Verify, Value.Of(id.ToString()));
            return new Slot((await _calls.ExecuteAsync(group, new RequestId(id, 1), call)).Fields[0].AsLong());
        }
        catch (NotDoneException cause)
        {
            throw new JobRefusedException(JobRefusal.Unreachable, cause.Message);
        }
    }

    // K4. Below the level with verdicts in the log, a wrong leader does not hand over by itself.
    private async Task ReplaceWrongLeaderAsync(GroupPlan group, Comparison found)
    {
        if ((await view.AskAsync(group)).Leader is { } leader && found.FindSuccessor(leader) is { } successor)
        {
            await HandOverAsync(group, leader, successor);
        }
    }

    private async Task HandOverAsync(GroupPlan group, string leader, string successor)
    {
        try
        {
            await grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(leader, group.Id)).HandOverAsync(successor);
        }
        catch (Exception cause)
        {
            LogRepair(group.Id.Name, $"the leader {leader} could not hand over to {successor}: {cause.Message}");
        }
    }

    private async Task<(string Result, string News)> RepairAsync(GroupPlan group, RepairPlan repair)
    {
        foreach (var step in repair.Steps)
        {
            if (await ChangeAsync(group, step) is { } reason)
            {
                var task = step.Removed is { } wrong ? $"remove {wrong}" : $"add a replica on {step.Node}";
                return (VerifyAnswer.Different, $"The group could not {task}: {reason.TrimEnd('.')}. The next verification tries again.");
            }
        }

        var nodes = string.Join(" and ", repair.Steps.Select(static step => step.Node).Distinct());
        var before = (await view.AskAsync(group)).FindLeader();
        var limit = ScanTimes.FindLimit(CopyLimit, before?.StateBytes ?? 0);
        for (var end = Deadline.After(limit, clock); !await AllVoteAsync(); await Task.Delay(Pause, clock, groups.Stopping))
        {
            if (end.IsOver)
            {
                return (VerifyAnswer.Incomplete, $"The new replica on {nodes} still copies the state. Verify again when it votes.");
            }
        }

        var again = await CompareAsync(group, repairs: false);
        return again.Verdict.Kind == VerdictKind.Equal
            ? (VerifyAnswer.Repaired, $"The replica on {nodes} is replaced, and all are equal now.")
            : (again.Result, $"The replica on {nodes} is replaced. At slot {again.Slot}: {again.Describe(repairs: true)}");

        // A new replica votes before it has loaded its state.
        async Task<bool> AllVoteAsync() => await view.AskAsync(group) is var now
            && now.FindLeader()?.Members.All(static member => !member.IsLearner) == true
            && !now.Replicas.Any(replica => IsNew(replica) && replica.Status?.AppliedUpTo < before?.AppliedUpTo);

        bool IsNew(ReplicaEntry replica) => !replica.IsWitness && repair.Steps.Any(step => step.Node == replica.Node);
    }

    /// <summary>Asks for a change until the members show it. The leader may move meanwhile, or another verifier may make it.</summary>
    /// <returns>The last refusal; null if the change is made.</returns>
    private async Task<string?> ChangeAsync(GroupPlan group, RepairStep step)
    {
        var change = step.Removed is { } wrong ? new MemberChange(null, false, wrong.Ordinal) : new MemberChange(step.Node, false, null);
        for (var end = Deadline.After(ChangeLimit, clock); ; await Task.Delay(Pause, clock, groups.Stopping))
        {
            var reply = await admin.ChangeAsync(group.Id, change, groups.Stopping);
            if (reply.Outcome == ChangeOutcome.Done || ((await view.AskAsync(group)).FindLeader() is { } leader && IsMade(leader.Members)))
            {
                return null;
            }

            if (end.IsOver)
            {
                return reply.Reason ?? "its leader does not answer";
            }
        }

        bool IsMade(IReadOnlyList<MemberEntry> members) =>
            step.Removed is null ? members.Any(one => one.Node == step.Node) : members.All(one => one.Id != change.Removed);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Group {Group} at slot {Slot}: {Finding}")]
    private partial void LogDifference(string group, long slot, string finding);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Group {Group}: {News}")]
    private partial void LogRepair(string group, string news);
}
