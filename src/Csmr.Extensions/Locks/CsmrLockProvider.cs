using Csmr.Client;
using Medallion.Threading;

namespace Csmr.Extensions;

/// <summary>The options of locks.</summary>
public sealed class CsmrLockOptions
{
    internal const string LeaseRule = $"The {nameof(Lease)} of locks must be from 2 seconds to a day.";

    /// <summary>The exposed lock service. The default is <c>locks</c>.</summary>
    public string Service { get; set; } = "locks";

    /// <summary>The time after which a lock is free if its process dies: from 2 s to a day, and 30 s by default.</summary>
    public TimeSpan Lease { get; set; } = LeaseKeeper.LeaseDefault;

    internal bool HasValidLease => Lease >= LeaseKeeper.LeaseMin && Lease <= LeaseKeeper.LeaseMax;
}

/// <summary>Creates the locks of a cluster by their names.</summary>
public sealed class CsmrLockProvider : IDistributedLockProvider
{
    private readonly ILockService _locks;
    private readonly TimeSpan _lease;

    /// <summary>Creates a provider.</summary>
    /// <param name="client">A client. The caller disposes of it.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <exception cref="ArgumentException">The lease is too short or too long.</exception>
    public CsmrLockProvider(ICsmrCaller client, CsmrLockOptions? options = null)
    {
        options ??= new CsmrLockOptions();
        _locks = client.Service<ILockService>(options.Service);
        _lease = options.HasValidLease ? options.Lease : throw new ArgumentException(CsmrLockOptions.LeaseRule, nameof(options));
    }

    /// <summary>Creates a lock without taking it.</summary>
    /// <param name="name">Any text. Names that differ only by case are different locks.</param>
    /// <returns>The lock.</returns>
    public CsmrLock CreateLock(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return new CsmrLock(_locks, name, _lease);
    }

    /// <inheritdoc/>
    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);
}
