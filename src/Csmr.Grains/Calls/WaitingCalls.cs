using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Machines;
using Csmr.Replication.Keys;

namespace Csmr.Grains.Calls;

/// <summary>
/// Calls that wait for a change: for another answer than the one that the caller names (<see cref="InvocationRequest.WaitWhile"/>). Each try is an ordinary call, so the last answer
/// promises what every answer does. The replicas say when to try again, sometimes too early. If they do not say it, the call tries again after a pause. Thread-safe.
/// </summary>
internal sealed class WaitingCalls(GroupClient groups, GatewayOptions options, TimeProvider clock, ClientWaits? clients = null)
{
    // A call that hears of many changes, and never gets another answer, tries less and less often.
    private const int PauseStepMs = 5;
    private const int PauseMsMax = 250;

    // With less time than this, or than twice the longest try, the caller would not learn whether a last try was executed.
    private static readonly TimeSpan TryMin = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(5);

    // Leases end without a write, and a silo that has lost its connection to a group may have missed a change. (In a fair queue, the group tells the first caller now and then.)
    private static readonly TimeSpan LookAgainSoon = TimeSpan.FromSeconds(1);

    // The last try of each call, by the token that ends the call.
    private readonly ConcurrentDictionary<CancellationToken, (WaitingTry Try, long Since)> _waiting = new();
    private int _count;

    /// <summary>Finds the calls that wait at this silo to take a key, such as a lock.</summary>
    public WaitingClient[] FindWaiters(GroupId original, string key) =>
    [
        .. from call in _waiting.Values
           from touched in call.Try.Touched
           where (MovedKeyCall.TryRead(touched.Invocation, out var moved) ? moved.OriginalGroup : touched.Group) == original
           let step = Read(touched.Invocation, groups[original].Group.Definition)
           where step is { Operation: { Takes: not TakenPart.None, KeyParameters: [var name] } } && step[name] == Value.Of(key)
           let owner = step.Operation.IndexOf("owner") is >= 0 and var at && !step[at].IsNull ? step[at].ToString() : null
           select new WaitingClient(owner, GetWaitedMs(call.Since)),
    ];

    /// <summary>Makes a call until its answer is another one, the call has changed state, or its time is over.</summary>
    /// <returns>The answer: the unwanted one if there was no other in time.</returns>
    public Task<InvocationReply> RunAsync(
        Call call, InvocationRequest request, Func<Call, ValueTask<InvocationReply>> run, CancellationToken cancellationToken)
    {
        // WF11: a task hub limits its own waits. Clients must not take the place with which it finds work.
        return call.Plan.Service == WorkflowSteps.Service
            ? WaitAsync(call, request, run, cancellationToken)
            : AdmitAsync(() => WaitAsync(call, request, run, cancellationToken));
    }

    /// <summary>Makes a call that may wait, unless too many wait already.</summary>
    public async Task<InvocationReply> AdmitAsync(Func<Task<InvocationReply>> call)
    {
        if (!TryTakePlace())
        {
            return CallReplies.TooManyWait(options.ChangeWaitsMax).ToInvocationReply();
        }

        try
        {
            return await call();
        }
        finally
        {
            FreePlace();
        }
    }

    /// <summary>Takes the place of a call that waits, unless too many wait already.</summary>
    public bool TryTakePlace()
    {
        if (Interlocked.Increment(ref _count) <= options.ChangeWaitsMax)
        {
            return true;
        }

        FreePlace();
        return false;
    }

    /// <summary>Frees a place that was taken.</summary>
    public void FreePlace() => Interlocked.Decrement(ref _count);

    private static Invocation? Read(byte[] packed, MachineDefinition machine)
    {
        var reader = new WireReader(MovedKeyCall.Unwrap(packed));
        return Invocation.Read(ref reader, machine);
    }

    private async Task<InvocationReply> WaitAsync(
        Call call, InvocationRequest request, Func<Call, ValueTask<InvocationReply>> run, CancellationToken cancellationToken)
    {
        var left = call.Deadline.Left;
        using var timeout = new CancellationTokenSource(left > 2 * TryMin ? left - TryMin : left / 2, clock);
        using var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, groups.Stopping, timeout.Token);
        try
        {
            return await TryAsync(call, request, run, source.Token, cancellationToken);
        }
        finally
        {
            _waiting.TryRemove(source.Token, out _);

            // The next caller in the same queue hears of changes from now on.
            await source.CancelAsync();
        }
    }

    private async Task<InvocationReply> TryAsync(
        Call call, InvocationRequest request, Func<Call, ValueTask<InvocationReply>> run, CancellationToken over, CancellationToken gone)
    {
        InvocationReply? unwanted = null;
        Task? notice = null;
        var (since, longest, changesNothing) = (clock.GetTimestamp(), TimeSpan.Zero, call.Plan.ChangesNothing);
        for (var (vain, number) = (0, 0); ;)
        {
            var (next, begunAt) = (call.BeginTry(request.WaitWhile!, number), clock.GetTimestamp());
            var (reply, attempt) = (await run(next), next.Try!);
            longest = clock.GetElapsedTime(begunAt) is var took && took > longest ? took : longest;
            if (reply.IsUnwanted)
            {
                number++;
                if (attempt.IsReplayed)
                {
                    unwanted = null;
                    if (gone.IsCancellationRequested || call.Deadline.IsOver)
                    {
                        return CallReplies.EarlierTriesUnread().ToInvocationReply();
                    }

                    continue;
                }

                (unwanted, _waiting[over]) = (reply, (attempt, since));
            }
            else if (unwanted is null || !IsSilence(reply, changesNothing))
            {
                // The caller may have said until when the call may be executed.
                return reply is { Status: CallStatus.Expired, Code: not CallReplies.Superseded } ? unwanted ?? reply : reply;
            }

            // A notice that has not come yet still counts, because it is also about the state that earlier tries touched.
            notice = notice is { IsCompleted: false } ? notice : NoticeAsync(attempt, since, over);
            var isTold = attempt.IsInFairQueue || (call.Plan.Access == OperationAccess.Read && attempt.IsWatched);
            await notice.WaitAsync(isTold ? LookAgain : LookAgainSoon, clock, over)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (notice.IsCompleted && !attempt.IsInFairQueue)
            {
                await DelayAsync(TimeSpan.FromMilliseconds(Math.Min(PauseStepMs * vain++, PauseMsMax)), over);
            }

            // A lock or job that is taken for a client that is gone would be lost until its lease ends.
            var isWanted = changesNothing || clients is null || await clients.IsOpenAsync(request);
            if (!isWanted || over.IsCancellationRequested || call.Deadline.Left <= 2 * longest)
            {
                return unwanted;
            }
        }
    }

    // If a group has no leader, or waits for another group, the caller only hears that there is no other answer yet.
    private static bool IsSilence(InvocationReply reply, bool changesNothing) =>
        reply.Status is CallStatus.Unavailable or CallStatus.Overloaded || (changesNothing && reply.Status == CallStatus.OutcomeUnknown);

    private long GetWaitedMs(long since) => (long)clock.GetElapsedTime(since).TotalMilliseconds;

    /// <summary>Waits for a write to the state that a try has touched. If a try has touched nothing that can be watched, only the pause counts.</summary>
    private async Task NoticeAsync(WaitingTry attempt, long since, CancellationToken over)
    {
        await (attempt.Touched.Count == 0 ? DelayAsync(Timeout.InfiniteTimeSpan, over) : Task.WhenAny(attempt.Touched.Select(WatchAsync)));

        async Task WatchAsync(TouchedState state)
        {
            long? waitedMs = attempt.IsInFairQueue ? GetWaitedMs(since) : null;
            if (!await groups.WatchAsync(state.Group, state.Slot, state.Invocation, waitedMs, over))
            {
                // The group's leader is gone, or the key was moved.
                await DelayAsync(LookAgainSoon, over);
            }
        }
    }

    // The callers of this method check the token.
    private async Task DelayAsync(TimeSpan time, CancellationToken over) =>
        await Task.Delay(time, clock, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
}
