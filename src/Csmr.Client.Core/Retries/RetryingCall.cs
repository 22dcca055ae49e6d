namespace Csmr.Client;

/// <summary>
/// One call with all its attempts. Each write has an identity, so the cluster executes it once, whoever sends it again: this loop, a handler of the application, or
/// a proxy. A failure says <see cref="Certainty.NotDone"/> only if no attempt can have been executed.
/// </summary>
/// <param name="caller">The client.</param>
/// <param name="options">The times of the attempts.</param>
/// <param name="call">The call, with the key or session of its caller.</param>
/// <param name="timeout">The time for all attempts together.</param>
internal sealed class RetryingCall(RetryingCaller caller, RetryOptions options, ClientCall call, TimeSpan timeout)
{
    // A line of 0.5 Mbit/s carries the arguments within one attempt.
    private const int SlowBytesPerSecond = 64 << 10;

    // A gateway waits a minute at most. A group keeps an answer 30 s longer in any case, so a call without an expiry is repeated only within this time.
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan KeyKeptFor = TimeSpan.FromHours(1);

    // A call waits in slices. So the client notices a silent gateway while the lease of a lost job still runs, and a gateway soon stops to wait for a client that is gone.
    private static readonly TimeSpan WaitSlice = TimeSpan.FromSeconds(3);

    // With less time left, a waiting call does not wait again.
    private static readonly TimeSpan WaitMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectPauseMax = TimeSpan.FromMilliseconds(250);

    private readonly long _startedAt = caller.Time.GetTimestamp();
    private readonly OpenAttempts _attempts = new(caller.Time);
    private readonly bool _isNamedByCaller = call.HasIdentity;
    private ClientCall _call = call;
    private TimeSpan _tryTime = options.TryTimeout + TimeSpan.FromSeconds(call.Arguments.Length / SlowBytesPerSecond);
    private TimeSpan _pause = options.PauseMin;

    // The start of the first attempt that may have been executed.
    private long _doubtSince;
    private bool _hasNewExpiry;
    private Attempt? _unwanted;

    private TimeSpan Remaining => timeout - caller.Time.GetElapsedTime(_startedAt);

    private bool IsRead => caller.Cluster.IsRead(_call);

    private bool IsRepeatable => _call.HasIdentity || IsRead;

    // The gateway goes through all earlier tries of such a call, so their number must stay small.
    private bool WaitsOnce => _call.Options.IdempotencyKey is not null && !IsRead;

    /// <summary>The time in which the gateway may still execute a repetition.</summary>
    private TimeSpan Repeatable => (_isNamedByCaller && _call.ExpiresAtMs > 0) || !_attempts.MayBeDone || IsRead
        ? Remaining
        : Min(Remaining, Minute - caller.Time.GetElapsedTime(_doubtSince));

    /// <summary>Sends the call until its outcome is known or its time is over.</summary>
    public async Task<CallResult> RunAsync(CancellationToken cancellationToken)
    {
        Attempt? last;
        bool isDoubtful;
        Name();
        try
        {
            last = await RepeatAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            isDoubtful = _attempts.End(_call.Options.OnLateAnswer, caller.Work);
            Release(isDoubtful);
        }

        isDoubtful &= !IsRead;
        if (last is not { } end)
        {
            throw new CsmrCanceledException(isDoubtful ? Certainty.Unknown : Certainty.NotDone, cancellationToken);
        }

        if (_unwanted is { } unwanted && !isDoubtful && end.Failure is { IsTransient: true, Cause: not ObjectDisposedException })
        {
            end = unwanted;
        }

        end.Result?.Format = caller.Format;
        return end.Result ?? throw LastFailure.Judge(_call, end.Failure!, isDoubtful, IsRead).ToException();
    }

    /// <summary>Sends one attempt after the other.</summary>
    /// <returns>The last attempt; null if the caller has cancelled the call.</returns>
    private async ValueTask<Attempt?> RepeatAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            if (caller.Refuses(_call.Options))
            {
                return Attempt.NotSent(_call, new ObjectDisposedException(null, "The client was disposed of."));
            }

            var (begun, (given, limit)) = (caller.Time.GetTimestamp(), PlanAttempt());
            if (!_attempts.MayBeDone)
            {
                _doubtSince = begun;
                _call = _isNamedByCaller ? _call : caller.Keys.Stamp(_call, caller.GroupTimeMs);
            }

            var sent = caller.Transport.Send(_call, given);
            _attempts.Add(sent);
            var ended = await _attempts.WaitAsync(sent, limit, cancellationToken).ConfigureAwait(false);
            if (ended is { Result: not null, IsUnwanted: false })
            {
                return ended;
            }

            if (ended is null && cancellationToken.IsCancellationRequested)
            {
                if (!_call.IsWaiting)
                {
                    // The token may be the caller's own time-out.
                    sent.AvoidGateway();
                }

                return null;
            }

            var (attempt, took) = (ended ?? Attempt.Lost(new TimeoutException("The gateway did not answer in time.")), caller.Time.GetElapsedTime(begun));
            if (!(attempt.IsUnwanted ? TryWaitAgain(attempt, took) : TryRepeat(sent, attempt, isSlow: took >= given)))
            {
                return attempt;
            }

            var wait = GetPause(attempt, _pause, took);
            if (Repeatable - wait <= Min(RetryOptions.Transit, timeout / 4))
            {
                // The answer to another attempt would come too late. An open one may still get its result.
                return await _attempts.WaitAsync(null, Repeatable, cancellationToken).ConfigureAwait(false) ?? attempt;
            }

            await PauseAsync(wait, cancellationToken).ConfigureAwait(false);
            _pause = Min(2 * _pause, options.PauseMax);
        }

        return null;
    }

    /// <summary>The time that the gateway gets for the next attempt, and how long the client waits before it sends another one.</summary>
    private (TimeSpan Given, TimeSpan Limit) PlanAttempt()
    {
        var left = Repeatable;
        var (whole, end) = options.IncludesTransit ? (Max(left - RetryOptions.Transit, left / 2), left) : (left, left + RetryOptions.Transit);
        var given = Min(whole, !_call.IsWaiting ? Min(_tryTime, Minute) : WaitsOnce ? Minute : WaitSlice);
        return (given, Min(end, given + (!IsRepeatable ? Minute : _call.IsWaiting ? Max(_tryTime / 3, RetryOptions.Transit) : RetryOptions.Transit)));
    }

    /// <summary>Begins the next request of a waiting call, if there is time for one.</summary>
    private bool TryWaitAgain(in Attempt unwanted, TimeSpan took)
    {
        if (Remaining < WaitMin || WaitsOnce)
        {
            return false;
        }

        (_unwanted, _tryTime, _pause) = (unwanted, options.TryTimeout, took > options.PauseMax ? options.PauseMin : _pause);
        Release(isDoubtful: false);
        _attempts.BeginRequest();
        Name();
        return true;
    }

    /// <summary>Prepares another attempt after a failure, if one is allowed.</summary>
    private bool TryRepeat(ISentCall sent, in Attempt failed, bool isSlow)
    {
        if (!failed.Failure!.IsTransient && !(_call.ExpiresAtMs > 0 && TryCorrectExpiry(failed)))
        {
            return false;
        }

        sent.AvoidGateway();
        _tryTime = isSlow ? Min(2 * _tryTime, Minute) : _tryTime;
        return MayRepeat(failed);
    }

    private bool MayRepeat(in Attempt attempt)
    {
        var failure = attempt.Failure!;
        if (failure.Cause is ObjectDisposedException || (failure.Status == CallStatus.Fault && IsRead))
        {
            return false;
        }

        if (_attempts.MayBeDone && !IsRead)
        {
            return IsRepeatable;
        }

        // The caller of a plain call hears at once that the cluster is away or overloaded. It can then do something else.
        var isPatient = _isNamedByCaller || _call.IsWaiting || (IsRead && options.IsPatientWithReads);
        return isPatient || (attempt.IsSent ? failure.Status != CallStatus.Overloaded : caller.Transport.ConnectsInBackground);
    }

    /// <summary>Changes an expiry that the gateway has refused. No attempt may have been executed.</summary>
    private bool TryCorrectExpiry(in Attempt attempt)
    {
        if (attempt.GroupTimeMs > 0)
        {
            caller.GroupTimeMs = attempt.GroupTimeMs;
        }

        if (_attempts.MayBeDone)
        {
            return false;
        }

        if (attempt.MayStampAgain && !_hasNewExpiry)
        {
            (_hasNewExpiry, _call) = (true, _call with { ExpiresAtMs = GetExpiry() });
            return true;
        }

        if (!_isNamedByCaller && (attempt.MayStampAgain || attempt.Failure!.Argument == "Csmr-Expires-At-Ms"))
        {
            caller.Keys.StopStamping();
            return true;
        }

        return false;
    }

    /// <summary>Gives the next request its identity.</summary>
    private void Name()
    {
        caller.Cluster.Learn();
        if (_isNamedByCaller)
        {
            _call = _call with { Sequence = _call.Session?.Begin() ?? 0, ExpiresAtMs = options.AlwaysExpires || timeout > Minute ? GetExpiry() : 0 };
        }
        else
        {
            // Without the description, an operation with the name of a read can still be a write.
            _call = caller.Cluster.IsDescribed && IsRead ? (_call.Key is null ? _call : _call with { Key = null, Sequence = 0 }) : caller.Keys.Name(_call);
        }
    }

    private void Release(bool isDoubtful)
    {
        _call.Session?.End(_call.Sequence);
        if (!_isNamedByCaller && !isDoubtful)
        {
            caller.Keys.Free(_call);
        }
    }

    // A caller with a key may repeat its call after a restart, so its answer is kept as long as without an expiry.
    private long GetExpiry() => caller.GroupTimeMs + (long)Max(Remaining + options.ClockDifferenceMax, _call.Key is null ? TimeSpan.Zero : KeyKeptFor).TotalMilliseconds;

    private static TimeSpan GetPause(in Attempt attempt, TimeSpan pause, TimeSpan took)
    {
        // From half of the pause to all of it, so that callers that failed together do not return together.
        var jittered = (attempt.IsSent ? pause : Min(pause, ConnectPauseMax)) * (0.5 + (Random.Shared.NextDouble() / 2));

        // Another gateway may reach a leader at once, but an overloaded group needs its time.
        return Max(Max(jittered - took, TimeSpan.Zero), attempt.Failure is { Status: CallStatus.Overloaded, RetryAfter: { } asked } ? asked : TimeSpan.Zero);
    }

    private async Task PauseAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        if (wait > TimeSpan.Zero)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, caller.Closing.IsCancellationRequested ? default : caller.Closing);
            await Task.Delay(wait, caller.Time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
