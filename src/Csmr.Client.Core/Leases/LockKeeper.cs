namespace Csmr.Client;

/// <summary>Takes a lock and renews its lease.</summary>
internal sealed class LockKeeper : LeaseKeeper
{
    // With less time left, a waiting call gains nothing over a normal one.
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LastTryMax = TimeSpan.FromSeconds(2);

    private readonly ILockService _locks;

    // Each keeper has its own owner's name, so that two holders in one process exclude each other.
    private readonly string _owner = Guid.NewGuid().ToString("N");
    private long _token;

    private LockKeeper(ILockService locks, string key, TimeSpan lease, TimeProvider time, out CancellationTokenSource lost)
        : base(key, lease, time, (locks as LockService)?.Owner, out lost) => _locks = locks;

    /// <inheritdoc/>
    protected override bool IsExclusive => true;

    private bool NeedsAnswer { get; init; }

    /// <summary>Takes a lock. Waits until it is free.</summary>
    /// <param name="locks">The lock service.</param>
    /// <param name="key">The lock's name.</param>
    /// <param name="lease">The length of the lease.</param>
    /// <param name="wait">The maximum wait; null for no limit.</param>
    /// <param name="time">The clock.</param>
    /// <param name="needsAnswer">Whether the last try has the client's whole time-out, and throws if it gets no answer.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lock; null if it was not free in time.</returns>
    public static Task<HeldLock?> TakeAsync(
        ILockService locks,
        string key,
        TimeSpan lease,
        TimeSpan? wait,
        TimeProvider time,
        bool needsAnswer,
        CancellationToken cancellationToken)
    {
        var taking = TryTakeAsync(locks, key, lease, wait, time, needsAnswer, cancellationToken);
        (locks as LockService)?.Owner?.Work.Add(taking);
        return taking;
    }

    // If the holder acquires a lock again, its lease is renewed. More compositions offer 'acquire' than 'renew'.
    /// <inheritdoc/>
    protected override async Task<bool?> RenewAsync(CallOptions options)
    {
        var acquired = await TryAsync(() => AcquireAsync(options, CancellationToken.None)).ConfigureAwait(false);

        // With a new token, another owner had the lock in between.
        return acquired.IsKnown ? acquired.Answer!.Token == _token : null;
    }

    /// <inheritdoc/>
    protected override Task ReleaseAsync() => _locks.ReleaseAsync(Key, _owner);

    private static async Task<HeldLock?> TryTakeAsync(
        ILockService locks,
        string key,
        TimeSpan lease,
        TimeSpan? wait,
        TimeProvider time,
        bool needsAnswer,
        CancellationToken cancellationToken)
    {
        var begun = time.GetTimestamp();
        while (true)
        {
            var keeper = new LockKeeper(locks, key, lease, time, out var lost) { NeedsAnswer = needsAnswer };
            try
            {
                if (await keeper.TakeAsync(() => wait - time.GetElapsedTime(begun), cancellationToken).ConfigureAwait(false) is { } isTaken)
                {
                    if (isTaken)
                    {
                        return new HeldLock(keeper, lost, keeper._token);
                    }
                }
                else
                {
                    keeper.EndInBackground();
                    return null;
                }
            }
            catch (Exception)
            {
                // The lock may have been taken, or may be taken soon: give it back in the background.
                keeper.EndInBackground();
                cancellationToken.ThrowIfCancellationRequested();
                throw;
            }
        }
    }

    /// <summary>Tries to take the lock until it succeeds or the time is over.</summary>
    /// <param name="left">The remaining time; null for no limit.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>True if the lock is taken and renewed; false if it was lost at once; null if the time is over.</returns>
    private async Task<bool?> TakeAsync(Func<TimeSpan?> left, CancellationToken cancellationToken)
    {
        while (true)
        {
            var time = left();
            var isLast = time < WaitMin;
            var options = isLast ? new CallOptions { Timeout = LastTryMax } : new CallOptions { WaitWhile = AnswerTag.None, Timeout = time < WaitMax ? time : null };
            var answer = isLast && NeedsAnswer
                ? await AcquireAsync(CallOptions.None, cancellationToken).ConfigureAwait(false)
                : (await TryAsync(() => AcquireAsync(options, cancellationToken)).ConfigureAwait(false)).Answer;
            cancellationToken.ThrowIfCancellationRequested();
            if (answer is { IsHeld: true } grant)
            {
                // The lock may have been granted at any moment of a long wait. Only a call without a wait tells when the lease began.
                _token = grant.Token!.Value;
                if (!await StartRenewalsAsync().ConfigureAwait(false))
                {
                    await EndAsync().ConfigureAwait(false);
                    return false;
                }

                return true;
            }

            if (isLast)
            {
                return null;
            }

            // Silos that do not support waiting calls answer at once.
            await Task.Delay(RetryPause, Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task<LockGrant> AcquireAsync(CallOptions options, CancellationToken cancellationToken) =>
        _locks.AcquireAsync(Key, _owner, LeaseSeconds, options with { OnLateAnswer = _ => ReleaseLateAsync() }, cancellationToken);

    // While the lock is wanted, the next attempt gets the same grant. After the release, a late grant must be given back.
    private async Task ReleaseLateAsync()
    {
        if (IsEnded)
        {
            await ReleaseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
