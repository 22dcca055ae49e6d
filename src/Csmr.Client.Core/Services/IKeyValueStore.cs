using System.Text.Json;

namespace Csmr.Client;

/// <summary>The built-in service <c>kv</c>: a sorted key-value store with versions and conditional writes.</summary>
public interface IKeyValueStore
{
    /// <summary>Sets the value of a key. Creates the key if it does not exist.</summary>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    /// <param name="key">The key: 1 to 1,024 bytes.</param>
    /// <param name="value">The new value; not null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The key's new version.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> PutAsync<T>(string key, T value, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Reads the value of a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The value with its version; null if the key does not exist.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<VersionedValue?> GetAsync(string key, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Removes a key and its value.</summary>
    /// <param name="key">The key.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The removed version; null if the key did not exist.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long?> DeleteAsync(string key, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Sets the value of a key if the key has an expected version.</summary>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    /// <param name="key">The key.</param>
    /// <param name="value">The new value; not null.</param>
    /// <param name="expectedVersion">The version that the key must have; 0 if the key must not exist.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the value was set, and the key's current version.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<ConditionalWrite> CompareAndSetAsync<T>(
        string key, T value, long expectedVersion, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Sets the value of a key if the key has an expected value. The order of JSON members matters.</summary>
    /// <typeparam name="T">The type of the values, written as JSON.</typeparam>
    /// <param name="key">The key.</param>
    /// <param name="value">The new value; not null.</param>
    /// <param name="expectedValue">The value that the key must have; not null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the value was set, and the key's current version.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<ConditionalWrite> CompareValueAndSetAsync<T>(
        string key, T value, T expectedValue, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Lists keys and values in the order of the keys.</summary>
    /// <param name="from">The first key; not null. Leave it out for the smallest one.</param>
    /// <param name="to">The end of the range (exclusive); not null. Leave it out for no end.</param>
    /// <param name="limit">The maximum number of items; the service's default if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The items, and the start of the next page.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<KeyRange> RangeAsync(
        string? from = "", string? to = Omitted.Text, long? limit = null,
        CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Sets the value of a key, which is deleted after a time.</summary>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    /// <param name="key">The key.</param>
    /// <param name="value">The new value; not null.</param>
    /// <param name="ttlSeconds">The time to live.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The key's new version.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> PutExpiringAsync<T>(string key, T value, long ttlSeconds, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Starts a new time to live of a key. Its value and version stay.</summary>
    /// <param name="key">The key.</param>
    /// <param name="ttlSeconds">The time to live; 0 for no end, null for as long as before.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the key exists.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> TouchAsync(string key, long? ttlSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the keys with a prefix and their values, in order. It reads them a page at a time.</summary>
    /// <param name="prefix">The prefix of the keys.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The items.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    IAsyncEnumerable<KeyRangeItem> ListAsync(string prefix, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the keys with a prefix without their values, in order. It reads them a page at a time.</summary>
    /// <param name="prefix">The prefix of the keys.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The keys.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    IAsyncEnumerable<string> ListKeysAsync(string prefix, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Counts the keys with a prefix, 100,000 or 256 MiB of values at a time.</summary>
    /// <param name="prefix">The prefix of the keys.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number of keys.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> CountAsync(string prefix, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes the keys with a prefix, 10,000 or 256 MiB of values at a time. An idempotency key gets the number of each call as a suffix.
    /// </summary>
    /// <param name="prefix">The prefix of the keys; not empty.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number of removed keys.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> DeleteAllAsync(string prefix, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads several keys at one moment.</summary>
    /// <param name="keys">The keys, at most 256.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The keys that exist, in the given order.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<IReadOnlyList<KeyRangeItem>> GetManyAsync(IReadOnlyCollection<string> keys, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Sets the values of several keys, all or none.</summary>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    /// <param name="values">The values by their keys, at most 256.</param>
    /// <param name="ttlSeconds">The time to live; null for no end.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The new version of each key.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<IReadOnlyDictionary<string, long>> PutManyAsync<T>(
        IReadOnlyDictionary<string, T> values, long? ttlSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Removes several keys at one moment.</summary>
    /// <param name="keys">The keys, at most 256.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number of keys that existed.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> DeleteManyAsync(IReadOnlyCollection<string> keys, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Adds an amount to the integer under a key. A missing key counts as 0.</summary>
    /// <param name="key">The key.</param>
    /// <param name="amount">The amount; a negative one is subtracted.</param>
    /// <param name="minimum">The smallest allowed sum; not null. Leave it out for no limit.</param>
    /// <param name="maximum">The largest allowed sum; not null. Leave it out for no limit.</param>
    /// <param name="ttlSeconds">The time to live, unless the key has one already; null for no change.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The sum.</returns>
    /// <exception cref="CsmrException">
    /// The call failed. <c>kv.out-of-bounds</c>: the sum is not allowed, and the key is unchanged.
    /// </exception>
    Task<long> AddAsync(
        string key,
        long amount = 1,
        long? minimum = long.MinValue,
        long? maximum = long.MaxValue,
        long? ttlSeconds = null,
        CallOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>Reads when a key expires.</summary>
    /// <param name="key">The key.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the key exists, and its end.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<KeyExpiry> GetExpiryAsync(string key, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Sets the value of a key. If the key expires, it keeps its end.</summary>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The key's new version.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> PutKeepingTtlAsync<T>(
        string key, T value, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Deletes a key if it has an expected version.</summary>
    /// <param name="key">The key.</param>
    /// <param name="expectedVersion">The version that the key must have.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if the key has another version, or does not exist.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> CompareAndDeleteAsync(
        string key, long expectedVersion, CallOptions? options = null, CancellationToken cancellationToken = default);
}

/// <summary>A value with its version.</summary>
/// <param name="Value">The value.</param>
/// <param name="Version">The version. Each write of the key increases it.</param>
public sealed record VersionedValue(JsonElement Value, long Version)
{
    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the value as a value of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    /// <exception cref="JsonException">The value cannot be read as this type.</exception>
    public T? As<T>() => Value.Deserialize<T>(Format);
}

/// <summary>The result of a conditional write.</summary>
/// <param name="IsDone">Whether the value was set.</param>
/// <param name="Version">The key's current version; 0 if the key does not exist.</param>
public sealed record ConditionalWrite(bool IsDone, long Version);

/// <summary>One key of a range.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">Its value.</param>
/// <param name="Version">Its version.</param>
public sealed record KeyRangeItem(string Key, JsonElement Value, long Version)
{
    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the value as a value of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    /// <exception cref="JsonException">The value cannot be read as this type.</exception>
    public T? As<T>() => Value.Deserialize<T>(Format);
}

/// <summary>A page of keys.</summary>
/// <param name="Items">The items, in the order of the keys.</param>
/// <param name="Next">The first key of the next page; null if this is the last one.</param>
public sealed record KeyRange(IReadOnlyList<KeyRangeItem> Items, string? Next);

/// <summary>The end of a key.</summary>
/// <param name="Exists">Whether the key exists.</param>
/// <param name="ExpiresAt">Its end; null if it does not exist, or does not expire.</param>
public sealed record KeyExpiry(bool Exists, DateTimeOffset? ExpiresAt);
