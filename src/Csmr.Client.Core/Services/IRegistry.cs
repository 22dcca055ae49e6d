using System.Text.Json;

namespace Csmr.Client;

/// <summary>The built-in service <c>registry</c>: values under keys that disappear unless they are refreshed.</summary>
public interface IRegistry
{
    /// <summary>Registers a value under a key. If another caller had registered the key, its registration is lost.</summary>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    /// <param name="key">The key: 1 to 1,024 bytes.</param>
    /// <param name="value">The value; not null.</param>
    /// <param name="leaseSeconds">The time after which the registration ends by itself; the service's default if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The token for refreshing it, and the end of the lease.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<RegistryLease> RegisterAsync<T>(string key, T value, long? leaseSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Renews the lease of a registration.</summary>
    /// <param name="key">The key.</param>
    /// <param name="token">The token from register.</param>
    /// <param name="leaseSeconds">The new lease; the service's default if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The end of the lease; null if it has ended or another caller has registered the key. Then register again.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<DateTimeOffset?> RefreshAsync(string key, long token, long? leaseSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Removes a registration.</summary>
    /// <param name="key">The key.</param>
    /// <param name="token">The token from register.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the registration still existed.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> UnregisterAsync(string key, long token, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads the registration of a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The registration; null if there is none.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<Registration?> FindAsync(string key, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists registrations in the order of the keys.</summary>
    /// <param name="prefix">Only keys with this prefix; not null. Leave it out for all.</param>
    /// <param name="after">Only keys behind this one: <see cref="RegistrationPage.Next"/> of the previous page.</param>
    /// <param name="limit">The maximum number of items; 100 if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A page.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<RegistrationPage> ListAsync(
        string? prefix = "", string? after = null, long? limit = null,
        CallOptions? options = null, CancellationToken cancellationToken = default);
}

/// <summary>The lease of a registration.</summary>
/// <param name="Token">The token for refreshing it.</param>
/// <param name="ExpiresAt">The end of the lease.</param>
public sealed record RegistryLease(long Token, DateTimeOffset ExpiresAt);

/// <summary>A registration.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Token">The token. Each register sets a new one.</param>
public sealed record Registration(string Key, JsonElement Value, long Token)
{
    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the value as a value of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    /// <exception cref="JsonException">The value cannot be read as this type.</exception>
    public T? As<T>() => Value.Deserialize<T>(Format);
}

/// <summary>A page of registrations.</summary>
/// <param name="Items">The registrations, in the order of the keys.</param>
/// <param name="Next">The last key of this page, to read the next one; null if this is the last page.</param>
public sealed record RegistrationPage(IReadOnlyList<Registration> Items, string? Next);
