using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Grains.Groups;

/// <summary>
/// M15: one try of a split call. Only the lead gets the call, and it brings the other groups their shares. So the call takes place in all
/// groups or in none, wherever this gateway stops. The others are asked for their answers afterwards.
/// </summary>
internal sealed class SplitSender(
    GroupClient groups, TimeProvider clock, CompositeRequest request, SplitCall split, Deadline deadline, CancellationToken abandoned)
{
    private IEnumerable<int> Positions => Enumerable.Range(0, request.Groups.Count);

    /// <summary>Returns the result of each group.</summary>
    public async Task<GroupResult[]> SendAsync()
    {
        var command = split.ToLead();
        var mayHaveRun = false;
        while (true)
        {
            var pending = Send(split.Lead, command);
            var answer = groups.ExplainBlock(await pending.Task);
            mayHaveRun |= pending.MayHaveRun;
            var ofLead = At(split.Lead, answer.AfterTries(mayHaveRun));
            if (ofLead.Outcome is { IsDone: true })
            {
                return await Task.WhenAll(Positions.Select(group => AskAsync(group, ofLead)));
            }

            if (ofLead.Reason == NotExecutedReason.KeysMoving && await HaveKeysMovedAsync())
            {
                return ForAll(ofLead with { Reason = NotExecutedReason.KeysMoved });
            }

            if (ofLead.Reason == NotExecutedReason.KeysMoved || FindPause(ofLead, mayHaveRun) is not { } pause)
            {
                return ForAll(ofLead);
            }

            await Task.Delay(pause, clock, abandoned);
        }
    }

    private async Task<GroupResult> AskAsync(int group, GroupResult ofLead)
    {
        if (group == split.Lead)
        {
            return ofLead;
        }

        var question = split.ToQuestion();
        var result = await Send(group, question).Task;
        while (FindPause(result, mayBeTaken: true) is { } pause)
        {
            await Task.Delay(pause, clock, abandoned);
            result = await Send(group, question).Task;
        }

        // The group has the call from the lead. So it always repeats its answer, and a failed question does not mean "not executed".
        var isReplayed = ofLead.IsReplayed && result.IsReplayed;
        return At(group, groups.ExplainBlock(result).AfterTries(mayHaveRun: true) with { IsReplayed = isReplayed });
    }

    /// <summary>A void does not say where keys are. A group tells that when it sees its share, and this gateway remembers it.</summary>
    private async Task<bool> HaveKeysMovedAsync()
    {
        var asked = Positions.Where(group => group != split.Lead).Select(group => Send(group, split.ToShare(group)).Task);
        return Array.Exists(await Task.WhenAll(asked), static result => result.Reason == NotExecutedReason.KeysMoved);
    }

    private TimeSpan? FindPause(in GroupResult result, bool mayBeTaken) => result.Kind == GroupResultKind.Answered || deadline.IsOver
        ? null
        : RetryRule.PauseAfter(RequestKind.Call, result.Reason, mayBeTaken, default);

    private GroupResult[] ForAll(GroupResult ofLead) => [.. Positions.Select(group => ExplainDelay(group, ofLead))];

    /// <summary>If the lead has the call and does not answer, a group without a leader is the reason.</summary>
    private GroupResult ExplainDelay(int group, in GroupResult ofLead) =>
        ofLead.HasArrived && groups[request.Groups[group]].Leaders is { Known: null } leaders
            ? At(group, ofLead with { HasArrived = false, Trouble = leaders.Trouble })
            : ofLead;

    private PendingRequest Send(int group, in Command command) =>
        groups[request.Groups[group]].Send(command, request.Retention, deadline, abandoned);

    private GroupResult At(int group, in GroupResult result) =>
        result with { Location = KeyLocation.ForUnmoved(request.Groups[group]), IsOrdered = true, AnsweredAt = clock.GetTimestamp() };
}
