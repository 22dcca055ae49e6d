using System.Collections.Frozen;
using System.Text.Json;

namespace Csmr.Client;

/// <summary>Typed clients for the built-in services, and for interfaces of the application.</summary>
public static class CsmrServiceExtensions
{
    private static readonly TimeSpan LeaseDefault = LeaseKeeper.LeaseDefault;

    private static readonly FrozenDictionary<Type, Func<ServiceCaller, object>> Factories = new Dictionary<Type, Func<ServiceCaller, object>>
    {
        [typeof(IKeyValueStore)] = static caller => new KeyValueStore(caller),
        [typeof(ILockService)] = static caller => new LockService(caller),
        [typeof(IRecordLog)] = static caller => new RecordLog(caller),
        [typeof(IJobQueue)] = static caller => new JobQueue(caller),
        [typeof(IRegistry)] = static caller => new Registry(caller),
        [typeof(ISchedules)] = static caller => new Schedules(caller),
        [typeof(ICounter)] = static caller => new Counter(caller),
        [typeof(IRandomSource)] = static caller => new RandomSource(caller),
    }.ToFrozenDictionary();

    /// <summary>Creates a typed client for a service.</summary>
    /// <typeparam name="T">
    /// <see cref="IKeyValueStore"/>, <see cref="ILockService"/>, <see cref="IRecordLog"/>, <see cref="IJobQueue"/>, <see cref="IRegistry"/>, <see cref="ISchedules"/>, <see cref="ICounter"/> or <see cref="IRandomSource"/>.
    /// Or an interface of your own: its method <c>PlaceOrderAsync</c> calls the operation <c>place-order</c>, with the parameters by name.
    /// </typeparam>
    /// <param name="caller">A client or a session.</param>
    /// <param name="service">The exposed service; null if the names of its operations are unique.</param>
    /// <param name="names">
    /// The names of the machine's operations in the composition, if they differ: <c>["put"] = "store-put"</c>.
    /// </param>
    /// <returns>The typed client.</returns>
    /// <exception cref="NotSupportedException">The type is no interface, or has a member that cannot call an operation.</exception>
    public static T Service<T>(this ICsmrCaller caller, string? service = null, IReadOnlyDictionary<string, string>? names = null)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(caller);
        return Factories.TryGetValue(typeof(T), out var make)
            ? (T)make(new ServiceCaller(caller, service, names))
            : OperationProxy.Create<T>(caller, service, names);
    }

    /// <summary>
    /// Checks all methods of an interface of your own against the cluster's operations. A call checks only its own method.
    /// </summary>
    /// <typeparam name="T">The interface.</typeparam>
    /// <param name="caller">A client or a session.</param>
    /// <param name="service">The exposed service, as for <see cref="Service"/>.</param>
    /// <param name="names">The names of the operations in the composition, as for <see cref="Service"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Completes if all methods fit.</returns>
    /// <exception cref="CsmrInvalidCallException">Some methods do not fit. The message names each difference.</exception>
    /// <exception cref="CsmrUnavailableException">No gateway was reached.</exception>
    /// <exception cref="NotSupportedException">The interface is a built-in one, or the caller does not know the operations.</exception>
    public static Task CheckServiceAsync<T>(
        this ICsmrCaller caller,
        string? service = null,
        IReadOnlyDictionary<string, string>? names = null,
        CancellationToken cancellationToken = default)
        where T : class => caller.Service<T>(service, names) is OperationProxy proxy
            ? proxy.CheckAllAsync(cancellationToken)
            : throw new NotSupportedException($"{typeof(T).Name} is built in, and a composition may offer only a part of it.");

    /// <summary>Waits for a lock and holds it until you dispose of the result. The lease is renewed meanwhile.</summary>
    /// <param name="locks">The lock service of a client. Calls of a session cannot wait.</param>
    /// <param name="key">The lock's name.</param>
    /// <param name="lease">The time after which the lock is free if this process stops: from 2 s to a day; 30 s if null.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lock. Keep it in an <c>await using</c>: if the program loses its last reference to it, the renewals stop.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled. If a silo still takes the lock for this call, it is given back.</exception>
    /// <exception cref="CsmrException">The call is invalid. Calls without a leader are retried.</exception>
    public static async Task<HeldLock> HoldAsync(this ILockService locks, string key, TimeSpan? lease = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(locks);
        return (await LockKeeper.TakeAsync(
            locks, key, lease ?? LeaseDefault, wait: null, TimeProvider.System, needsAnswer: false, cancellationToken)
            .ConfigureAwait(false))!;
    }

    /// <summary>Waits for a lock for a limited time, and holds it like <see cref="HoldAsync"/>.</summary>
    /// <param name="locks">The lock service of a client. Calls of a session cannot wait.</param>
    /// <param name="key">The lock's name.</param>
    /// <param name="wait">The maximum wait; <see cref="TimeSpan.Zero"/> to try once.</param>
    /// <param name="lease">The time after which the lock is free if this process stops: from 2 s to a day; 30 s if null.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lock; null if it was not free in time.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled. If a silo still takes the lock for this call, it is given back.</exception>
    /// <exception cref="CsmrException">The call is invalid. Calls without a leader are retried until the time is over.</exception>
    public static Task<HeldLock?> TryHoldAsync(
        this ILockService locks, string key, TimeSpan wait, TimeSpan? lease = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(locks);
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        return LockKeeper.TakeAsync(locks, key, lease ?? LeaseDefault, wait, TimeProvider.System, needsAnswer: false, cancellationToken);
    }

    /// <summary>Claims a lock, waits for its turn, and holds it like <see cref="HoldAsync"/>. Callers get the lock in the order of their claims.</summary>
    /// <param name="locks">The lock service of a client. The composition must expose <c>claim</c>, <c>check</c> and <c>release</c>.</param>
    /// <param name="key">The lock's name.</param>
    /// <param name="mode">How many may hold the lock at once; <see cref="LockMode.Exclusive"/> if null.</param>
    /// <param name="lease">The time after which the claim ends if this process stops: from 2 s to a day; 30 s if null.</param>
    /// <param name="cancellationToken">Cancels the wait, and gives the claim back.</param>
    /// <returns>The lock. Keep it in an <c>await using</c>: if the program loses its last reference to it, the renewals stop.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="CsmrException">The call is invalid, or the lock has too many claims. Calls without a leader are retried.</exception>
    public static Task<HeldLock> HoldInTurnAsync(this ILockService locks, string key, LockMode? mode = null, TimeSpan? lease = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(locks);
        var taking = ClaimKeeper.TakeAsync(locks, key, mode ?? LockMode.Exclusive, lease ?? LeaseDefault, cancellationToken);
        (locks as LockService)?.Owner?.Work.Add(taking);
        return taking;
    }

    /// <summary>Registers a value and keeps it registered until you dispose of the result. The lease is renewed meanwhile.</summary>
    /// <param name="registry">The registry of a client. A session accepts no idempotency keys.</param>
    /// <param name="key">The key. If another caller registers it, this registration is lost (<see cref="KeptLease.Lost"/>).</param>
    /// <param name="value">The value, written as JSON.</param>
    /// <param name="lease">The time after which the registration ends if this process stops: from 2 s to a day; 30 s if null.</param>
    /// <param name="cancellationToken">Cancels the attempts.</param>
    /// <returns>The registration. Keep it in an <c>await using</c>: if the program loses its last reference to it, the renewals stop.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled. If the value is still registered for this call, it is given back.</exception>
    /// <exception cref="CsmrException">The call is invalid. Calls without a leader are retried.</exception>
    public static Task<KeptRegistration> KeepRegisteredAsync(
        this IRegistry registry, string key, object value, TimeSpan? lease = null, CancellationToken cancellationToken = default) =>
        KeepRegisteredAsync<object>(registry, key, value, lease, cancellationToken);

    /// <inheritdoc cref="KeepRegisteredAsync(IRegistry, string, object, TimeSpan?, CancellationToken)"/>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    public static Task<KeptRegistration> KeepRegisteredAsync<T>(
        this IRegistry registry, string key, T value, TimeSpan? lease = null, CancellationToken cancellationToken = default)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(registry);
        ArgumentNullException.ThrowIfNull(value);
        var format = (registry as Registry)?.Format ?? JsonArguments.Options;
        var json = JsonSerializer.SerializeToElement(DeclaredValue.ToArgument(value, format), JsonArguments.Options);
        return RegistrationKeeper.RegisterAsync(registry, key, json, lease ?? LeaseDefault, TimeProvider.System, cancellationToken);
    }
}
