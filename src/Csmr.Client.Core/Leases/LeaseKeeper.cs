namespace Csmr.Client;

/// <summary>
/// Renews a lease for a <see cref="KeptLease"/>. Its timers keep it in memory, so it must not refer to the lease's user: when the program has no reference to the handle or to
/// <see cref="KeptLease.Lost"/> any more, the renewals stop.
/// </summary>
internal abstract class LeaseKeeper : IAsyncDisposable
{
    // The groups' time may run faster than this machine's, by one part in 64 at most (docs/inside/invariants.md, T1), and a message takes some time.
    private const double LeaseKept = 0.95;

    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    private readonly TimeSpan _lease;
    private readonly IClosingCaller? _owner;
    private readonly WeakReference<LostSource> _lost;
    private readonly ITimer _leaseEnd;
    private readonly CancellationTokenSource _end = new();
    private Task _renewing = Task.CompletedTask;
    private volatile bool _isLost;
    private volatile bool _isKept;
    private CancellationTokenRegistration _closing;

    /// <summary>Creates a keeper.</summary>
    /// <param name="key">The leased key.</param>
    /// <param name="lease">The length of the lease.</param>
    /// <param name="time">The clock.</param>
    /// <param name="owner">The caller that renews the lease. It gives the lease back before it closes. Null if the caller does not close.</param>
    /// <param name="lost">Cancelled when the lease is lost. Only the user of the lease may refer to it.</param>
    protected LeaseKeeper(string key, TimeSpan lease, TimeProvider time, IClosingCaller? owner, out CancellationTokenSource lost)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(lease, LeaseMin);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(lease, LeaseMax);
        (Key, _lease, Time, _owner) = (key, lease, time, owner);
        var source = new LostSource(this);
        (lost, _lost) = (source, new WeakReference<LostSource>(source));
        _leaseEnd = time.CreateTimer(static keeper => ((LeaseKeeper)keeper!).MarkLost(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The key that is leased.</summary>
    public string Key { get; }

    public static TimeSpan LeaseMin { get; } = TimeSpan.FromSeconds(2);

    public static TimeSpan LeaseMax { get; } = TimeSpan.FromDays(1);

    public static TimeSpan LeaseDefault { get; } = TimeSpan.FromSeconds(30);

    /// <summary>The pause before a retry.</summary>
    public static TimeSpan RetryPause { get; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The length of the lease.</summary>
    protected long LeaseSeconds => (long)Math.Ceiling(_lease.TotalSeconds);

    /// <summary>Whether the lease was given back, or the renewals have stopped.</summary>
    protected bool IsEnded => _end.IsCancellationRequested;

    /// <summary>Whether the lease counts as lost as soon as it may have ended.</summary>
    protected abstract bool IsExclusive { get; }

    /// <summary>The clock.</summary>
    protected TimeProvider Time { get; }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(EndAsync());

    /// <summary>Gives the lease back in the background. The client finishes it before it closes.</summary>
    public void EndInBackground()
    {
        var end = EndAsync();
        _owner?.Work.Add(end);
    }

    /// <summary>Gives the lease back.</summary>
    /// <returns>Completes when the lease is given back, or no silo could be reached.</returns>
    public async Task EndAsync()
    {
        if (_end.IsCancellationRequested)
        {
            return;
        }

        _closing.Unregister();
        await _end.CancelAsync().ConfigureAwait(false);
        try
        {
            // The program must know it before another owner can have the lease.
            await MarkLostAsync().ConfigureAwait(false);
        }
        finally
        {
            // A renewal that arrives after the release could take the lease again.
            await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ReleaseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Makes a call. Throws if the call is invalid; all other failures can be retried.</summary>
    protected static async Task<CallOutcome<T>> TryAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return new CallOutcome<T>(true, true, await call().ConfigureAwait(false));
        }
        catch (Exception cause) when (cause is CsmrUnavailableException or CsmrOutcomeUnknownException or CsmrCanceledException && cause.InnerException is not ObjectDisposedException)
        {
            return new CallOutcome<T>(false, cause is not (CsmrUnavailableException { Certainty: Certainty.NotDone } or CsmrCanceledException { Certainty: Certainty.NotDone }), default);
        }
    }

    /// <summary>Renews the lease once, and then periodically until it is given back.</summary>
    /// <returns>Whether the caller has the lease.</returns>
    protected async Task<bool> StartRenewalsAsync() => await TryStartRenewalsAsync().ConfigureAwait(false) == true;

    /// <summary>Does the same as <see cref="StartRenewalsAsync"/>, but returns null if the outcome is unknown.</summary>
    protected async Task<bool?> TryStartRenewalsAsync()
    {
        var isThere = await RenewAsync().ConfigureAwait(false);
        if (isThere == true)
        {
            StartLoop();
        }

        return isThere;
    }

    /// <summary>Renews a lease periodically that has begun at the given timestamp or later.</summary>
    protected void StartRenewals(long askedAt)
    {
        SetEnd(askedAt);
        StartLoop();
    }

    /// <summary>Renews the lease.</summary>
    /// <param name="options">Options for the call.</param>
    /// <returns>Whether the caller still has the lease; null if that is unknown.</returns>
    protected abstract Task<bool?> RenewAsync(CallOptions options);

    /// <summary>Gives the lease back.</summary>
    protected abstract Task ReleaseAsync();

    private void StartLoop()
    {
        _isKept = true;
        _renewing = KeepAsync();
        _closing = _owner?.Closing.UnsafeRegister(static keeper => ((LeaseKeeper)keeper!).EndInBackground(), this) ?? default;
    }

    private async Task KeepAsync()
    {
        bool? isThere = true;
        while (!_isLost)
        {
            var pause = isThere is null ? RetryPause : _lease / 3 < PauseMax ? _lease / 3 : PauseMax;
            await Task.Delay(pause, Time, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_end.IsCancellationRequested)
            {
                return;
            }

            isThere = await RenewAsync().ConfigureAwait(false);
            if (isThere == false)
            {
                // Not awaited: a callback may give the lease back at once, and that waits for the end of this loop.
                _ = MarkLostAsync();
            }
        }
    }

    private async Task<bool?> RenewAsync()
    {
        var askedAt = Time.GetTimestamp();
        var isThere = await RenewAsync(new CallOptions { Timeout = _lease / 3 < AnswerMax ? _lease / 3 : AnswerMax }).ConfigureAwait(false);
        if (isThere == true)
        {
            SetEnd(askedAt);
        }

        return isThere;
    }

    private void SetEnd(long askedAt)
    {
        if (IsExclusive && !_isLost)
        {
            var left = (_lease * LeaseKept) - Time.GetElapsedTime(askedAt);
            _leaseEnd.Change(left > TimeSpan.Zero ? left : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    private Task MarkLostAsync()
    {
        _isLost = true;
        _leaseEnd.Dispose();
        return _lost.TryGetTarget(out var source) ? source.CancelAsync() : Task.CompletedTask;
    }

    private void MarkLost() => _ = MarkLostAsync();

    /// <summary>The program has no reference to the lease any more and did not give it back.</summary>
    private void Abandon()
    {
        if (!_isLost && !_end.IsCancellationRequested)
        {
            _closing.Unregister();
            _ = _end.CancelAsync();
            _leaseEnd.Dispose();
            if (_isKept)
            {
                _owner?.ReportAbandoned(Key, LeaseSeconds);
            }
        }
    }

    /// <summary>The result of a call.</summary>
    /// <param name="IsKnown">Whether there is an answer.</param>
    /// <param name="MayBeDone">Whether it may have been executed.</param>
    /// <param name="Answer">The answer.</param>
    protected readonly record struct CallOutcome<T>(bool IsKnown, bool MayBeDone, T? Answer);

    /// <summary>The source of <see cref="KeptLease.Lost"/>. It lives as long as the handle or a token from it.</summary>
    private sealed class LostSource(LeaseKeeper keeper) : CancellationTokenSource
    {
#pragma warning disable MA0055 // Only the finalizer shows that a program has lost its last reference to a lease.
        ~LostSource() => ThreadPool.UnsafeQueueUserWorkItem(static keeper => keeper.Abandon(), keeper, preferLocal: false);
#pragma warning restore MA0055
    }
}
