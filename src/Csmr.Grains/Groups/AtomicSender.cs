using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Grains.Groups;

/// <summary>Sends the command of an atomic call to all its groups, and collects their answers. Safe for concurrent use.</summary>
internal sealed class AtomicSender(GroupClient groups, TimeProvider clock)
{
    private static readonly TimeSpan SearchLimit = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="IGroups.SendToAllAsync"/>
    public async Task<GroupResult[]> SendAsync(Call call, Func<CompositeRequest> build)
    {
        var mayHaveRun = false;
        for (var blocks = 0; ;)
        {
            var results = await TryOnceAsync(call, build);
            results = mayHaveRun ? Array.ConvertAll(results, static result => result.AfterTries(mayHaveRun: true)) : results;
            var isMoved = Array.Exists(results, IsMoved);
            if (!isMoved && !(Array.Exists(results, IsBlocked) && RetryRule.RetriesAfter(++blocks, call.Deadline)))
            {
                return results;
            }

            mayHaveRun |= !isMoved && Array.Exists(results, static result => result.Kind != GroupResultKind.NotExecuted);
            await Task.Delay(isMoved ? RetryRule.MovePause : RetryRule.BlockPause, clock, call.Abandoned);
            if (call.Deadline.IsOver)
            {
                return results;
            }
        }
    }

    /// <summary>Waits until all groups have a leader. A command for the others alone would only block their keys.</summary>
    /// <returns>The result of a group that has none in time; else null.</returns>
    public async ValueTask<GroupResult?> AwaitLeadersAsync(IReadOnlyList<GroupId> needed, Deadline deadline, CancellationToken gone)
    {
        while (Find(needed, static leaders => leaders.Known is null) is { } group)
        {
            if (deadline.IsOver || gone.IsCancellationRequested || group.IsClosed)
            {
                var trouble = group.IsClosed ? RequestQueue.Stopping : group.Leaders.Trouble;
                return At(group.Group.Id, GroupResult.NotExecuted(NotExecutedReason.Unavailable) with { Trouble = trouble });
            }

            await group.Leaders.FindAsync(SearchLimit);
        }

        return null;
    }

    /// <summary>M15: splits a call whose copies would be too large; null if it goes whole to each group.</summary>
    public SplitCall? TrySplit(IReadOnlyList<GroupId> destinations, in Command command, CompositeProgram program) =>
        SplitCall.IsNeeded(command.Invocation.Length, destinations.Count) && destinations.Min(groups.FindLevel) >= Levels.SplitsCalls
            ? SplitCall.Of(command, ProgramShares.Write(program))
            : null;

    /// <summary>K6: finds the refusal of a group that sends no messages, because its leader may be wrong.</summary>
    public GroupResult? FindUndecided(IReadOnlyList<GroupId> needed) =>
        Find(needed, static leaders => leaders.Suspicion.IsLeaderDoubted) is { } found ? KnownSuspicion.Refuse(found.Group.Id) : null;

    /// <summary>M9: asks the groups of a read whether they have given it up. The result of such a group is replaced.</summary>
    public async ValueTask<GroupResult[]> ConfirmAsync(Command command, GroupResult[] results, Deadline deadline, CancellationToken gone)
    {
        if (command.GiveUp != GiveUpRule.Always || results.Length == 1 || !Array.TrueForAll(results, IsDone))
        {
            return results;
        }

        var question = RequestStatusQuery.For(command).Pack();
        return await Task.WhenAll(results.Select(result => ConfirmAsync(result, question, deadline, gone)));
    }

    private static bool IsDone(GroupResult result) => result.Outcome is { IsDone: true };

    private static bool IsMoved(GroupResult result) => result.Reason == NotExecutedReason.KeysMoved;

    private static bool IsBlocked(GroupResult result) => result.Reason == NotExecutedReason.Blocked;

    private static GroupResult At(GroupId group, in GroupResult result) => result with { Location = KeyLocation.ForUnmoved(group) };

    private GroupConnection? Find(IReadOnlyList<GroupId> needed, Func<LeaderFinder, bool> isSo)
    {
        for (var i = 0; i < needed.Count; i++)
        {
            if (groups.Find(needed[i]) is { } group && isSo(group.Leaders))
            {
                return group;
            }
        }

        return null;
    }

    private async Task<GroupResult> ConfirmAsync(GroupResult result, byte[] question, Deadline deadline, CancellationToken gone)
    {
        var asked = await groups.AskAsync(result.Location.Group, question, deadline, gone);
        while (RetryRule.PauseAfter(RequestKind.Call, asked.Reason, mayBeTaken: true, default) is { } pause && !deadline.IsOver)
        {
            await Task.Delay(pause, clock, gone);
            asked = await groups.AskAsync(result.Location.Group, question, deadline, gone);
        }

        var kept = asked.Outcome is { } outcome ? RequestStatusQuery.ReadAnswer(outcome, out _) : null;
        var failure = kept is { } reply ? GroupResult.Of(reply) : new GroupResult(GroupResultKind.Unknown) { Trouble = asked.Trouble };
        return RequestStatusQuery.Confirms(kept) ? result : At(result.Location.Group, groups.ExplainBlock(failure));
    }

    private async ValueTask<GroupResult[]> TryOnceAsync(Call call, Func<CompositeRequest> build)
    {
        var request = build();
        if (request.Groups.Any(group => groups.Find(group) is null))
        {
            // No group gets the request if one cannot.
            return [.. request.Groups.Select(static group => At(group, GroupResult.OfUnknownGroup))];
        }

        var ended = await groups.Previous.FindResultAsync(call, request.Keys, request.Command)
            ?? await AwaitLeadersAsync(request.Groups, call.Deadline, call.Abandoned)
            ?? (request.Groups.Count > 1 ? FindUndecided(request.Groups) : null);
        if (ended is { } result)
        {
            return [.. request.Groups.Select(_ => result)];
        }

        if (request.Groups.Any(group => !groups[group].GetLimit(isOrdered: true).Admit(call.Deadline)))
        {
            return [.. request.Groups.Select(static group => At(group, GroupClient.Overloaded with { IsOrdered = true }))];
        }

        var results = TrySplit(request.Groups, request.Command, request.Program) is { } split
            ? await new SplitSender(groups, clock, request, split, call.Deadline, call.Abandoned).SendAsync()
            : await SendToEachAsync(request, call.Deadline, call.Abandoned);
        return await ConfirmAsync(request.Command, results, call.Deadline, call.Abandoned);
    }

    private async Task<GroupResult[]> SendToEachAsync(CompositeRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        var results = new GroupResult[request.Groups.Count];
        var mayHaveRun = new bool[results.Length];
        var tentative = new TentativeReplies(results.Length);
        for (var open = Enumerable.Range(0, results.Length).ToArray(); ;)
        {
            await Task.WhenAll(open.Select(TryAsync));
            request.Tried?.Invoke(tentative.IsFinal);

            // If one group has given keys away, no group executes this request.
            // If one has taken the request, the others hear of it there, and all will have an answer.
            var isOver = Array.Exists(results, static result => IsMoved(result) || IsBlocked(result)) || deadline.IsOver;
            var mayBeTaken = Array.Exists(results, static result => result.Kind != GroupResultKind.NotExecuted);
            open = isOver ? [] : [.. Enumerable.Range(0, results.Length).Where(i => FindPause(results[i], mayBeTaken) is not null)];
            if (open.Length == 0)
            {
                return results;
            }

            await Task.Delay(open.Max(i => FindPause(results[i], mayBeTaken)!.Value), clock, cancellationToken);
        }

        async Task TryAsync(int i)
        {
            var pending = groups[request.Groups[i]].Send(request.Command, request.Retention, deadline, cancellationToken, (tentative, i));
            var result = groups.ExplainBlock(await pending.Task);
            tentative.GiveUp();

            // A later answer does not take back what an earlier try may have done.
            mayHaveRun[i] |= pending.MayHaveRun;
            var location = KeyLocation.ForUnmoved(request.Groups[i]);
            results[i] =
                result.AfterTries(mayHaveRun[i]) with { Location = location, IsOrdered = true, AnsweredAt = clock.GetTimestamp() };
        }

        static TimeSpan? FindPause(in GroupResult result, bool mayBeTaken) =>
            result.Kind == GroupResultKind.Answered ? null : RetryRule.PauseAfter(RequestKind.Call, result.Reason, mayBeTaken, default);
    }
}
