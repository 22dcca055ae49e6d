using Csmr.Client;
using Medallion.Threading;

namespace Csmr.Extensions;

/// <summary>
/// A lock with one holder at a time. It is not reentrant. If the cluster does not answer, its methods throw a <see cref="CsmrException"/>
/// after their time-out. So a null handle always means that another caller had the lock.
/// </summary>
public sealed class CsmrLock : IDistributedLock
{
    private readonly ILockService _locks;
    private readonly TimeSpan _lease;

    internal CsmrLock(ILockService locks, string name, TimeSpan lease) => (_locks, Name, _lease) = (locks, name, lease);

    /// <inheritdoc/>
    public string Name { get; }

    /// <inheritdoc cref="IDistributedLock.TryAcquireAsync"/>
    public ValueTask<CsmrLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        new(TakeAsync(ToWait(timeout), cancellationToken));

    /// <inheritdoc cref="IDistributedLock.AcquireAsync"/>
    public ValueTask<CsmrLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        new(RequireAsync(ToWait(timeout), cancellationToken));

    /// <inheritdoc cref="IDistributedLock.TryAcquire"/>
    public CsmrLockHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => TakeAsync(ToWait(timeout), cancellationToken));

    /// <inheritdoc cref="IDistributedLock.Acquire"/>
    public CsmrLockHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => RequireAsync(ToWait(timeout), cancellationToken));

    /// <inheritdoc/>
    ValueTask<IDistributedSynchronizationHandle?> IDistributedLock.TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        AsInterfaceAsync(TryAcquireAsync(timeout, cancellationToken));

    /// <inheritdoc/>
    ValueTask<IDistributedSynchronizationHandle> IDistributedLock.AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        AsInterfaceAsync(AcquireAsync(timeout, cancellationToken)!)!;

    /// <inheritdoc/>
    IDistributedSynchronizationHandle? IDistributedLock.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquire(timeout, cancellationToken);

    /// <inheritdoc/>
    IDistributedSynchronizationHandle IDistributedLock.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Acquire(timeout, cancellationToken);

    private static async ValueTask<IDistributedSynchronizationHandle?> AsInterfaceAsync(ValueTask<CsmrLockHandle?> taking) =>
        await taking.ConfigureAwait(false);

    // DistributedLock has these bounds for all its providers.
    private static TimeSpan? ToWait(TimeSpan? timeout) =>
        timeout is null || timeout == Timeout.InfiniteTimeSpan ? null
        : timeout >= TimeSpan.Zero && timeout.Value.TotalMilliseconds <= int.MaxValue ? timeout
        : throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The time-out must be from 0 to 24 days, or infinite.");

    private async Task<CsmrLockHandle> RequireAsync(TimeSpan? wait, CancellationToken cancellationToken) =>
        await TakeAsync(wait, cancellationToken).ConfigureAwait(false)
        ?? throw new TimeoutException($"The lock '{Name}' was not free within {wait}.");

    private async Task<CsmrLockHandle?> TakeAsync(TimeSpan? wait, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var held = await LockKeeper.TakeAsync(
            _locks, KeyText.Fit(Name), _lease, wait, TimeProvider.System, needsAnswer: true, cancellationToken).ConfigureAwait(false);
        return held is null ? null : new CsmrLockHandle(held);
    }
}
