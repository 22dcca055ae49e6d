namespace Csmr.Client;

/// <summary>Claims a lock, and renews the claim's lease while it waits and while it holds the lock.</summary>
internal sealed class ClaimKeeper : LeaseKeeper
{
    private static readonly CallOptions UntilHeld = new() { WaitWhile = AnswerTag.None };

    private readonly ILockService _locks;
    private readonly LockMode _mode;
    private readonly string _owner = Guid.NewGuid().ToString("N");
    private LockGrant? _first;

    private ClaimKeeper(ILockService locks, string key, LockMode mode, TimeSpan lease, out CancellationTokenSource lost)
        : base(key, lease, TimeProvider.System, (locks as LockService)?.Owner, out lost) => (_locks, _mode) = (locks, mode);

    /// <inheritdoc/>
    protected override bool IsExclusive => true;

    /// <summary>Waits until a claim holds the lock. If the claim's lease ends during an outage, it claims the lock again.</summary>
    public static async Task<HeldLock> TakeAsync(ILockService locks, string key, LockMode mode, TimeSpan lease, CancellationToken cancellationToken)
    {
        while (true)
        {
            var keeper = new ClaimKeeper(locks, key, mode, lease, out var lost);
            var isHeld = false;
            try
            {
                isHeld = await keeper.WaitAsync(lost, cancellationToken).ConfigureAwait(false);
                if (isHeld)
                {
                    return new HeldLock(keeper, lost, keeper._first!.Token!.Value);
                }
            }
            finally
            {
                if (!isHeld)
                {
                    keeper.EndInBackground();
                }
            }
        }
    }

    /// <inheritdoc/>
    protected override async Task<bool?> RenewAsync(CallOptions options)
    {
        var claimed = await TryAsync(() => _locks.ClaimAsync(Key, _owner, _mode, LeaseSeconds, options)).ConfigureAwait(false);

        // With a new token, the lease had ended.
        return claimed.Answer is { } claim ? claim.Token == (_first ??= claim).Token : null;
    }

    /// <inheritdoc/>
    protected override Task ReleaseAsync() => _locks.ReleaseAsync(Key, _owner);

    private async Task<bool> WaitAsync(CancellationTokenSource lost, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        while (!await StartRenewalsAsync().ConfigureAwait(false))
        {
            await Task.Delay(RetryPause, Time, cancellationToken).ConfigureAwait(false);
        }

        using var over = CancellationTokenSource.CreateLinkedTokenSource(lost.Token, cancellationToken);
        while (!_first!.IsHeld && !lost.IsCancellationRequested && !(await TryAsync(() => _locks.CheckAsync(Key, _first.Token!.Value, UntilHeld, over.Token)).ConfigureAwait(false)).Answer)
        {
            await Task.Delay(RetryPause, Time, cancellationToken).ConfigureAwait(false);
        }

        return !lost.IsCancellationRequested;
    }
}
