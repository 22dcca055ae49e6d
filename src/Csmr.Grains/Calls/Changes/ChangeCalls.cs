using System.Collections.Frozen;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Changes;

namespace Csmr.Grains.Calls.Changes;

/// <summary>Answers a client's request for the next changes of a store, and waits if there are none. Thread-safe.</summary>
internal sealed class ChangeCalls(Plan plan, GroupClient groups, RestoreGate? gate, TimeProvider clock, string? projectionsFile)
{
    // The answer must reach the client within the call's time.
    private static readonly TimeSpan AnswerTime = TimeSpan.FromMilliseconds(500);

    // A page takes some MiB on its way from a leader, and thousands of clients may ask for one at the same moment.
    private const int PagesAtOnceMax = 8;

    private readonly FrozenDictionary<string, SemaphoreSlim> _turns =
        plan.Followed.ToFrozenDictionary(static store => store.Name, static _ => new SemaphoreSlim(PagesAtOnceMax), StringComparer.Ordinal);

    private readonly FrozenDictionary<GroupId, GroupFeed> _feeds =
        plan.Groups.Where(static group => group.IsFollowed).ToFrozenDictionary(static group => group.Id, group =>
            new GroupFeed(group.Id, plan.Groups.Count(static one => one.IsFollowed), groups, clock));

    private readonly VerdictWait _verdicts = new(groups, clock);

    public KnownProjections Projections { get; } = new(clock, projectionsFile);

    /// <inheritdoc cref="GroupFeed.Erase"/>
    public void EraseCopies()
    {
        foreach (var feed in _feeds.Values)
        {
            feed.Erase();
        }
    }

    public async Task<InvocationReply> RunAsync(byte[] arguments, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!ChangeRequest.TryRead(plan, arguments, out var request, out var problem)
            || Follower.Create(request.Store.All, request.Prefix, request.After) is not { } follower)
        {
            problem ??= ChangeRequest.NoId;
            return CallReplies.InvalidArgument(problem.Code, problem.Argument, problem.Message).ToInvocationReply();
        }

        if (request.Projection is { } report)
        {
            Projections.Note(report);
            return new CallReply(CallStatus.Done, Certainty.Done) { Body = [.. """{"result":[],"next":""}"""u8] }.ToInvocationReply();
        }

        var (store, deadline) = (request.Store, Deadline.After(timeout, clock));
        var wait = request.Wait < timeout - AnswerTime ? request.Wait : timeout - AnswerTime;
        var failure = gate?.Refusal
            ?? await (wait > TimeSpan.Zero
                ? WaitAsync(follower, store, wait, deadline, cancellationToken)
                : ReadAsync(follower, store, mayLag: false, deadline, cancellationToken));
        return (failure ?? new CallReply(CallStatus.Done, Certainty.Done) { Body = follower.Finish() }).ToInvocationReply();
    }

    private async Task<CallReply?> WaitAsync(
        Follower follower, FollowedStore store, TimeSpan time, Deadline deadline, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(time, clock);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, groups.Stopping, timeout.Token);
        var ended = Task.Delay(Timeout.InfiniteTimeSpan, clock, over.Token);
        do
        {
            PrefixWait[] waits = [.. store.All.Holders.Select(group => _feeds[group].BeginWait(follower.Prefix))];
            try
            {
                if (await ReadAsync(follower, store, mayLag: true, deadline, cancellationToken) is var failure && (failure is not null || follower.HasEvents))
                {
                    return failure;
                }

                // An empty page would say that the client has all changes.
                if (store.All.Holders.Where(group => _feeds[group].IsCutOff).ToArray() is [var silent, ..])
                {
                    return CallReplies.NoLeader(silent, groups[silent].Leaders.Trouble ?? "Its leader does not answer this server.");
                }

                await Task.WhenAny([ended, .. waits.Select(static wait => wait.Task)]);
            }
            finally
            {
                for (var i = 0; i < waits.Length; i++)
                {
                    if (_feeds[store.All.Holders[i]].EndWait(waits[i]) is var (from, to))
                    {
                        follower.Skip(i, from, to);
                    }
                }
            }
        }
        while (!over.IsCancellationRequested);

        // After an empty page, a client asks again at once.
        return groups.Stopping.IsCancellationRequested ? CallReplies.NoLeader(store.All.Holders[0], "This server is stopping.") : null;
    }

    /// <summary>Gives the follower one page of each group.</summary>
    /// <returns>The failure; null if all groups have answered.</returns>
    private async Task<CallReply?> ReadAsync(
        Follower follower, FollowedStore store, bool mayLag, Deadline deadline, CancellationToken cancellationToken)
    {
        if (follower.IsNew)
        {
            await _verdicts.RunAsync(store, deadline, cancellationToken);
        }

        var (turns, hasTurn) = (_turns[store.Name], false);
        try
        {
            foreach (var (i, query) in follower.Ask())
            {
                var group = store.All.Holders[i];
                var page = mayLag ? _feeds[group].Read(query) : null;
                if (page is null)
                {
                    hasTurn = hasTurn || await TakeTurnAsync(turns, deadline, cancellationToken);
                    var result = hasTurn ? await groups.AskAsync(group, query.Pack(), deadline, cancellationToken) : GroupResult.NotExecuted(NotExecutedReason.Unavailable);
                    if (result.Outcome is not { IsDone: true } answer)
                    {
                        return CallReplies.NoChanges(group, result);
                    }

                    page = ChangePage.Read(answer.Fields[0].AsJson());
                }

                follower.Take(i, page);
                if (follower.IsHeldUp)
                {
                    await Task.Delay(RetryRule.MovePause, clock, cancellationToken);
                }
            }

            return null;
        }
        finally
        {
            if (hasTurn)
            {
                turns.Release();
            }
        }
    }

    private async Task<bool> TakeTurnAsync(SemaphoreSlim turns, Deadline deadline, CancellationToken cancellationToken)
    {
        using var over = new CancellationTokenSource(deadline.Left, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellationToken);
        var turn = turns.WaitAsync(either.Token);
        await turn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (turn.IsCanceled)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }

        return turn.IsCompletedSuccessfully;
    }
}
