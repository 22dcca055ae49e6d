using Csmr.Client;
using Medallion.Threading;

namespace Csmr.Extensions;

/// <summary>
/// A lock that is held until you dispose of this handle. If the handle becomes garbage, the lock is free after its lease.
/// </summary>
public sealed class CsmrLockHandle : IDistributedSynchronizationHandle
{
    // The client cancels its own token also at a release. Users of DistributedLock expect that only at a loss.
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenRegistration _watch;
    private HeldLock? _held;

    internal CsmrLockHandle(HeldLock held)
    {
        (_held, Key, FencingToken) = (held, held.Key, held.Token);
        _watch = held.Lost.Register(static lost => ((CancellationTokenSource)lost!).Cancel(), _lost);
    }

    /// <summary>
    /// The lock's key in the cluster. It is the name, unless that is empty, has more than 1,024 bytes, or contains <c>%#</c>.
    /// </summary>
    public string Key { get; }

    /// <summary>A number that is larger than that of every earlier holder. The operation <c>check</c> tests it with the key.</summary>
    public long FencingToken { get; }

    /// <summary>Cancelled as soon as another caller may have the lock.</summary>
    /// <exception cref="ObjectDisposedException">The handle was disposed of.</exception>
    public CancellationToken HandleLostToken => _held is null ? throw new ObjectDisposedException(nameof(CsmrLockHandle)) : _lost.Token;

    /// <summary>Releases the lock. If the cluster does not answer, the lock is free after its lease.</summary>
    /// <returns>Completes when the lock is released, or the cluster did not answer.</returns>
    public ValueTask DisposeAsync()
    {
        _watch.Unregister();
        return Interlocked.Exchange(ref _held, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>Does the same as <see cref="DisposeAsync"/>, and waits for it.</summary>
    public void Dispose() => Blocking.Run(() => DisposeAsync().AsTask());
}
