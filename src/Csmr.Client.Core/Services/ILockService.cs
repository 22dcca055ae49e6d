namespace Csmr.Client;

/// <summary>The built-in service <c>lock</c>: named locks with owners, leases and fencing tokens.</summary>
/// <remarks>
/// If you leave the owner out, it is the caller's session. Without a session, the lock has no named owner: name the owner, or use a session. Tasks that share a
/// session or an owner's name hold a lock together. If they must exclude each other, give each task its own owner's name.
/// </remarks>
public interface ILockService
{
    /// <summary>Takes a lock if it is free. If the owner already holds it, it keeps its token and the lease is renewed.</summary>
    /// <remarks>
    /// If the call is cancelled or times out, the lock may still be taken. Without an owner, the client gives it back when the answer arrives. With an owner or in a session, another task
    /// may hold it too, so it stays until it is released or its lease ends, and the same call again returns it. <see cref="CsmrServiceExtensions.HoldAsync"/> gives it back in every case.
    /// </remarks>
    /// <param name="key">The lock's name: 1 to 1,024 bytes.</param>
    /// <param name="owner">The owner's name; not null. Leave it out for the caller's session.</param>
    /// <param name="leaseSeconds">The time after which the lock is free by itself; the service's default if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the caller holds the lock, and its token.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<LockGrant> AcquireAsync(
        string key, string? owner = Omitted.Text, long? leaseSeconds = null,
        CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Takes several locks, or none if one of them is not free. The cluster must allow transactions (<see cref="CsmrTransaction"/>).</summary>
    /// <param name="keys">The names of the locks, at most 64.</param>
    /// <param name="owner">The owner's name; not null. Leave it out for the caller's session.</param>
    /// <param name="leaseSeconds">The time after which the locks are free by themselves; the service's default if null.</param>
    /// <param name="options">Options for the call; null for the defaults. With <see cref="CallOptions.WaitWhile"/> = <see cref="AnswerTag.None"/>, it waits until all are free.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>One grant for each name, in the same order; an empty list if no lock was taken.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<IReadOnlyList<LockGrant>> AcquireAllAsync(
        IReadOnlyCollection<string> keys, string? owner = Omitted.Text, long? leaseSeconds = null,
        CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Releases a lock.</summary>
    /// <param name="key">The lock's name.</param>
    /// <param name="owner">The owner's name; not null. Leave it out for the caller's session.</param>
    /// <param name="token">The token from acquire, to release only this grant; not null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it was released; false if the lock is not held by this owner and token.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> ReleaseAsync(
        string key, string? owner = Omitted.Text, long? token = Omitted.Number,
        CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Renews the lease of a lock that the caller holds.</summary>
    /// <param name="key">The lock's name.</param>
    /// <param name="owner">The owner's name; not null. Leave it out for the caller's session.</param>
    /// <param name="leaseSeconds">
    /// The new lease; as long as the previous one if null.
    /// </param>
    /// <param name="token">The token from acquire, to renew only this grant; not null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the lease was renewed, and its end.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<LockGrant> RenewAsync(
        string key,
        string? owner = Omitted.Text,
        long? leaseSeconds = null,
        long? token = Omitted.Number,
        CallOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>Checks whether a token is the current one of a lock.</summary>
    /// <param name="key">The lock's name.</param>
    /// <param name="token">The token.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the lock is held with exactly this token.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> CheckAsync(string key, long token, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Returns the holder of a lock.</summary>
    /// <param name="key">The lock's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The holder.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<LockHolder> QueryAsync(string key, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Claims a lock, or renews the lease of a claim. Owners get the lock in the order of their claims. <see cref="CsmrServiceExtensions.HoldInTurnAsync"/> also waits and renews.</summary>
    /// <param name="key">The lock's name.</param>
    /// <param name="owner">The owner's name.</param>
    /// <param name="mode">How many may hold the lock at once.</param>
    /// <param name="leaseSeconds">The time after which the claim ends; as long as before if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The token and the lease of the claim, also if it does not hold the lock yet.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<LockGrant> ClaimAsync(
        string key, string owner, LockMode mode, long? leaseSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the held locks, a page at a time.</summary>
    /// <param name="prefix">The prefix of their names; not null. Leave it out for all.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The locks, sorted by name.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    IAsyncEnumerable<ListedLock> ListAsync(
        string? prefix = "", CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the claims of a lock.</summary>
    /// <param name="key">The lock's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The holders, and then the claims that wait.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<IReadOnlyList<LockClaim>> ListClaimsAsync(
        string key, CallOptions? options = null, CancellationToken cancellationToken = default);
}

/// <summary>The result of taking or renewing a lock.</summary>
/// <param name="IsHeld">Whether the caller holds the lock.</param>
/// <param name="Token">The fencing token. It is larger than the token of every earlier holder. Null if the lock is not held.</param>
/// <param name="ExpiresAt">The end of the lease; null if the lock is not held, or has no lease.</param>
public sealed record LockGrant(bool IsHeld, long? Token, DateTimeOffset? ExpiresAt);

/// <summary>The holder of a lock.</summary>
/// <param name="IsHeld">Whether it is held.</param>
/// <param name="Owner">The owner's name; null if the lock is not held, or has no named owner.</param>
/// <param name="Token">The holder's fencing token; null if the lock is not held.</param>
/// <param name="ExpiresAt">The end of the lease; null if the lock is not held, or has no lease.</param>
public sealed record LockHolder(bool IsHeld, string? Owner, long? Token, DateTimeOffset? ExpiresAt);

/// <summary>A held lock.</summary>
/// <param name="Key">The lock's name.</param>
/// <param name="Owner">The name of its oldest holder; null if it has no named owner.</param>
/// <param name="Token">The holder's fencing token.</param>
/// <param name="ExpiresAt">The end of the lease; null if the lock has no lease.</param>
public sealed record ListedLock(string Key, string? Owner, long Token, DateTimeOffset? ExpiresAt);

/// <summary>A claim of a lock.</summary>
/// <param name="Owner">The owner's name; null if it has none.</param>
/// <param name="Token">The claim's fencing token.</param>
/// <param name="IsHeld">Whether it holds the lock.</param>
/// <param name="Places">The most holders that it allows; null for any number.</param>
/// <param name="ExpiresAt">The end of the lease; null if the claim has no lease.</param>
public sealed record LockClaim(string? Owner, long Token, bool IsHeld, long? Places, DateTimeOffset? ExpiresAt);
