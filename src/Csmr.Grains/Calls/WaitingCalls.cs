using System.Collections.Concurrent;
using Csmr.Client;
using Csmr.Composition.Programs;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Keys;

namespace Csmr.Grains.Calls;

/// <summary>
/// Calls that wait for a change: for another answer than the one that the caller names (<see cref="InvocationRequest.WaitWhile"/>). Each try is an ordinary call, so the last answer
/// promises what every answer does. The replicas say when to try again, sometimes too early. If they do not say it, the call tries again after a pause. Thread-safe.
/// </summary>
/// <remarks>
/// The tries of a write with a key or session are numbered, and the number is a part of each try's identity. Try n + 1 is sent only after try n has changed nothing. So a
/// repetition, at any gateway, goes through the kept answers of the same tries, and at most one try ever changes something.
/// </remarks>
/// <param name="groups">The way to the groups.</param>
/// <param name="options">The bounds.</param>
/// <param name="clock">Drives the pauses.</param>
/// <param name="clients">Tells whether clients still wait; null if all callers end their calls themselves.</param>
internal sealed class WaitingCalls(GroupClient groups, GatewayOptions options, TimeProvider clock, ClientWaits? clients = null)
{
    // A call that hears of many changes, and never gets another answer, tries less and less often.
    private const int PauseStepMs = 5;
    private const int PauseMsMax = 250;

    // With less time than this, or than twice the longest try, the caller would not learn whether a last try was executed.
    private const int TryMsMin = 500;

    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(5);

    // Leases end without a write, and a silo that has lost its connection to a group may have missed a change. (In a fair queue, the group tells the first caller now and then.)
    private static readonly TimeSpan LookAgainSoon = TimeSpan.FromSeconds(1);

    // The last try of each call, by the token that ends the call.
    private readonly ConcurrentDictionary<CancellationToken, (WaitingTry Try, long Since)> _waiting = new();
    private int _count;

    /// <summary>Finds the calls that wait at this silo to take a key, such as a lock.</summary>
    /// <param name="original">The key's original group.</param>
    /// <param name="key">The key.</param>
    /// <returns>The calls.</returns>
    public WaitingClient[] FindWaiters(GroupId original, string key) =>
    [
        .. from call in _waiting.Values
           from touched in call.Try.Touched
           where (MovedKeyCall.TryRead(touched.Invocation, out var moved) ? moved.OriginalGroup : touched.Group) == original
           let step = Read(touched.Invocation, groups[original].Group.Machine.Definition)
           where step is { Operation: { Takes: not TakenPart.None, KeyParameters: [var name] } } && step[name] == Value.Of(key)
           select new WaitingClient(step.Operation.IndexOf("owner") is >= 0 and var owner && !step[owner].IsNull ? step[owner].ToString() : null, Environment.TickCount64 - call.Since),
    ];

    /// <summary>Makes a call until its answer is another one, the call has changed state, or its time is over.</summary>
    /// <param name="request">The call.</param>
    /// <param name="call">Makes one try.</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>The answer: the unwanted one if there was no other in time.</returns>
    public Task<InvocationReply> RunAsync(InvocationRequest request, Func<WaitingTry, ValueTask<InvocationReply>> call, CancellationToken cancellationToken) =>
        AdmitAsync(() => WaitAsync(request, call, cancellationToken));

    /// <summary>Makes a call that may wait, unless too many wait already.</summary>
    /// <param name="call">Makes the call.</param>
    /// <returns>The answer.</returns>
    public async Task<InvocationReply> AdmitAsync(Func<Task<InvocationReply>> call)
    {
        if (!TryTakePlace())
        {
            return CallReplies.TooManyWait(options.PatientCallsMax);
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
        if (Interlocked.Increment(ref _count) <= options.PatientCallsMax)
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

    private async Task<InvocationReply> WaitAsync(InvocationRequest request, Func<WaitingTry, ValueTask<InvocationReply>> call, CancellationToken cancellationToken)
    {
        var timeoutMs = options.GetTimeoutMs(request.TimeoutMs);
        var since = Environment.TickCount64;
        var deadline = since + timeoutMs;
        using var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, groups.Stopping);
        source.CancelAfter(timeoutMs - Math.Min(TryMsMin, timeoutMs / 2));
        try
        {
            return await TryAsync(request, call, since, deadline, source.Token, cancellationToken);
        }
        finally
        {
            _waiting.TryRemove(source.Token, out _);

            // The next caller in the same queue hears of changes from now on.
            await source.CancelAsync();
        }
    }

    private async Task<InvocationReply> TryAsync(
        InvocationRequest request, Func<WaitingTry, ValueTask<InvocationReply>> call, long since, long deadline, CancellationToken over, CancellationToken cancellationToken)
    {
        InvocationReply? unwanted = null;
        Task? notice = null;
        var longestMs = 0L;
        for (var (vain, number) = (0, 0); ;)
        {
            var (attempt, begunAt) = (new WaitingTry(deadline, number), Environment.TickCount64);
            var reply = await call(attempt);
            longestMs = Math.Max(longestMs, Environment.TickCount64 - begunAt);
            if (!attempt.HasWritten && IsNamed(request.WaitWhile!, reply, attempt))
            {
                number++;
                if (attempt.IsReplayed)
                {
                    // An earlier request has come at least so far. One of its later tries may have got something, so this answer must not be returned.
                    unwanted = null;
                    if (cancellationToken.IsCancellationRequested || Environment.TickCount64 >= deadline)
                    {
                        return CallReplies.EarlierTriesUnread();
                    }

                    continue;
                }

                unwanted = reply with { IsUnwanted = true };
                _waiting[over] = (attempt, since);
            }
            else if (unwanted is null || !HasChangedNothing(reply, attempt))
            {
                // The caller may have said until when the call may be executed.
                return reply is { Status: CallStatus.Expired, Code: not CallReplies.Superseded } ? unwanted ?? reply : reply;
            }

            // A notice that has not come yet still counts, because it is also about the state that earlier tries touched.
            notice = notice is { IsCompleted: false } ? notice : NoticeAsync(attempt, since, over);
            await notice.WaitAsync(attempt.StandsInRow || (attempt.IsRead && attempt.IsWatched) ? LookAgain : LookAgainSoon, clock, over)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (notice.IsCompleted && !attempt.StandsInRow)
            {
                await DelayAsync(TimeSpan.FromMilliseconds(Math.Min(PauseStepMs * vain++, PauseMsMax)), over);
            }

            // A lock or job that is taken for a client that is gone would be lost until its lease ends.
            var isWanted = attempt.IsRead || attempt.ChangesNothing || clients is null || await clients.IsOpenAsync(request);
            if (!isWanted || over.IsCancellationRequested || deadline - Environment.TickCount64 < 2 * longestMs)
            {
                return unwanted;
            }
        }
    }

    // The text alone does not say whether there is nothing. Neither is there anything for a call of which a step did not get what it requires.
    private static bool IsNamed(string tag, InvocationReply reply, WaitingTry attempt) =>
        reply.Status == CallStatus.Done ? tag == AnswerTag.None ? attempt.HasFoundNothing : AnswerTag.Matches(tag, reply.Body)
        : reply is { Status: CallStatus.Refused, Code: ProgramRun.NotMet } && tag == AnswerTag.None;

    // If a group has no leader, or waits for another group, the caller only hears that there is no other answer yet.
    private static bool HasChangedNothing(InvocationReply reply, WaitingTry attempt) =>
        reply.Status is CallStatus.Unavailable or CallStatus.Overloaded || (attempt.ChangesNothing && reply.Status == CallStatus.OutcomeUnknown);

    /// <summary>Waits for a write to the state that a try has touched. If a try has touched nothing that can be watched, only the pause counts.</summary>
    private async Task NoticeAsync(WaitingTry attempt, long since, CancellationToken over)
    {
        await (attempt.Touched.Count == 0 ? DelayAsync(Timeout.InfiniteTimeSpan, over) : Task.WhenAny(attempt.Touched.Select(WatchAsync)));

        async Task WatchAsync(TouchedState state)
        {
            long? waitedMs = attempt.StandsInRow ? Environment.TickCount64 - since : null;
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
