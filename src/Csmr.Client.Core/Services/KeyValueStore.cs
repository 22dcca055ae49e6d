using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Csmr.Client;

/// <inheritdoc cref="IKeyValueStore"/>
internal sealed class KeyValueStore(ServiceCaller caller) : IKeyValueStore
{
    private const long PageItems = 1000;

    private const string TooManyKeys = "kv.too-many-keys";
    private const long CountedMax = 100_000;
    private const long DeletedMax = 10_000;

    async Task<long> IKeyValueStore.PutAsync<T>(string key, T value, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.InvokeAsync("put", options, cancellationToken, ("key", key), ("value", caller.ToValue(value)))
            .ConfigureAwait(false);
        return answer.Field("version").GetInt64();
    }

    async Task<VersionedValue?> IKeyValueStore.GetAsync(string key, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("get", options, cancellationToken, ("key", key)).ConfigureAwait(false);
        return answer.Field("version").AsLong() is { } version
            ? new VersionedValue(answer.Result, version) { Format = answer.Format }
            : null;
    }

    async Task<long> IKeyValueStore.PutKeepingTtlAsync<T>(string key, T value, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.InvokeAsync(
            "put", options, cancellationToken, ("key", key), ("value", caller.ToValue(value)), ("keepTtl", true)).ConfigureAwait(false);
        return answer.Field("version").GetInt64();
    }

    async Task<bool> IKeyValueStore.CompareAndDeleteAsync(
        string key, long expectedVersion, CallOptions? options, CancellationToken cancellationToken)
    {
        try
        {
            await caller.InvokeAsync("delete", options, cancellationToken, ("key", key), ("expectedVersion", expectedVersion))
                .ConfigureAwait(false);
            return true;
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == "kv.other-version")
        {
            return false;
        }
    }

    async Task<long?> IKeyValueStore.DeleteAsync(string key, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.InvokeAsync("delete", options, cancellationToken, ("key", key)).ConfigureAwait(false);
        return answer.Field("version").AsLong();
    }

    async Task<ConditionalWrite> IKeyValueStore.CompareAndSetAsync<T>(
        string key, T value, long expectedVersion, CallOptions? options, CancellationToken cancellationToken) => ParseWrite(await caller.InvokeAsync(
            "cas", options, cancellationToken, ("key", key), ("value", caller.ToValue(value)), ("expectedVersion", expectedVersion))
            .ConfigureAwait(false));

    async Task<ConditionalWrite> IKeyValueStore.CompareValueAndSetAsync<T>(
        string key, T value, T expectedValue, CallOptions? options, CancellationToken cancellationToken) => ParseWrite(await caller.InvokeAsync(
            "cas", options, cancellationToken, ("key", key), ("value", caller.ToValue(value)),
            ("expectedValue", caller.ToValue(expectedValue))).ConfigureAwait(false));

    async Task<KeyRange> IKeyValueStore.RangeAsync(string? from, string? to, long? limit, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync(
            "range", options, cancellationToken, ("from", Omitted.Read(from, "")), ("to", Omitted.Read(to)), ("limit", limit))
            .ConfigureAwait(false);
        return new KeyRange([.. answer.Result.EnumerateArray().Select(ParseItem)], answer.Field("next").GetString());
    }

    async Task<long> IKeyValueStore.PutExpiringAsync<T>(string key, T value, long ttlSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.InvokeAsync(
            "put", options, cancellationToken, ("key", key), ("value", caller.ToValue(value)), ("ttlSeconds", ttlSeconds))
            .ConfigureAwait(false);
        return answer.Field("version").GetInt64();
    }

    async Task<bool> IKeyValueStore.TouchAsync(string key, long? ttlSeconds, CallOptions? options, CancellationToken cancellationToken) =>
        (await caller.InvokeAsync("touch", options, cancellationToken, ("key", key), ("ttlSeconds", ttlSeconds)).ConfigureAwait(false)).Result.GetBoolean();

    IAsyncEnumerable<KeyRangeItem> IKeyValueStore.ListAsync(string prefix, CallOptions? options, CancellationToken cancellationToken) =>
        ReadPagesAsync("range", prefix, PageItems, options, cancellationToken).SelectMany(page => page.EnumerateArray().Select(ParseItem));

    IAsyncEnumerable<string> IKeyValueStore.ListKeysAsync(string prefix, CallOptions? options, CancellationToken cancellationToken) =>
        ReadPagesAsync("keys", prefix, PageItems, options, cancellationToken).SelectMany(static page => page.EnumerateArray().Select(static key => key.GetString()!));

    async Task<long> IKeyValueStore.CountAsync(string prefix, CallOptions? options, CancellationToken cancellationToken)
    {
        try
        {
            return await CountAsync(limit: null).ConfigureAwait(false);
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == TooManyKeys)
        {
            return await CountAsync(CountedMax).ConfigureAwait(false);
        }

        ValueTask<long> CountAsync(long? limit) => ReadPagesAsync("count", prefix, limit, options, cancellationToken).Select(static page => page.GetInt64()).SumAsync(cancellationToken);
    }

    async Task<long> IKeyValueStore.DeleteAllAsync(string prefix, CallOptions? options, CancellationToken cancellationToken)
    {
        long? limit = null;
        for (long call = 1, count = 0; ; call++)
        {
            try
            {
                var answer = await caller.InvokeAsync("delete-all", ServiceCaller.ForPart(options, call), cancellationToken, ("prefix", prefix), ("limit", limit)).ConfigureAwait(false);
                count += answer.Result.GetInt64();
                if (answer.Field("isWhole").GetBoolean())
                {
                    return count;
                }
            }
            catch (CsmrRefusedException refusal) when (refusal.Code == TooManyKeys && limit is null)
            {
                limit = DeletedMax;
            }
        }
    }

    async Task<IReadOnlyList<KeyRangeItem>> IKeyValueStore.GetManyAsync(IReadOnlyCollection<string> keys, CallOptions? options, CancellationToken cancellationToken) =>
        [.. (await caller.ReadAsync("get-many", options, cancellationToken, ("keys", keys)).ConfigureAwait(false)).Result.EnumerateArray().Select(ParseItem)];

    async Task<IReadOnlyDictionary<string, long>> IKeyValueStore.PutManyAsync<T>(IReadOnlyDictionary<string, T> values, long? ttlSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        var items = values.Select(pair => new { key = pair.Key, value = caller.ToValue(pair.Value) }).ToArray();
        var answer = await caller.InvokeAsync("put-many", options, cancellationToken, ("items", items), ("ttlSeconds", ttlSeconds)).ConfigureAwait(false);
        return answer.Result.EnumerateArray().ToDictionary(static item => item.GetProperty("key").GetString()!, static item => item.GetProperty("version").GetInt64(), StringComparer.Ordinal);
    }

    async Task<long> IKeyValueStore.DeleteManyAsync(IReadOnlyCollection<string> keys, CallOptions? options, CancellationToken cancellationToken) =>
        (await caller.InvokeAsync("delete-many", options, cancellationToken, ("keys", keys)).ConfigureAwait(false)).Result.GetInt64();

    async Task<long> IKeyValueStore.AddAsync(
        string key, long amount, long? minimum, long? maximum, long? ttlSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.InvokeAsync(
            "add",
            options,
            cancellationToken,
            ("key", key),
            ("amount", amount),
            ("minimum", Omitted.Read(minimum, long.MinValue)),
            ("maximum", Omitted.Read(maximum, long.MaxValue)),
            ("ttlSeconds", ttlSeconds))
            .ConfigureAwait(false);
        return answer.Result.GetInt64();
    }

    async Task<KeyExpiry> IKeyValueStore.GetExpiryAsync(string key, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("expiry", options, cancellationToken, ("key", key)).ConfigureAwait(false);
        return new KeyExpiry(answer.Result.GetBoolean(), answer.Field("expiresAtMs").AsTime());
    }

    private async IAsyncEnumerable<JsonElement> ReadPagesAsync(string operation, string prefix, long? limit, CallOptions? options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        for (var from = ""; from is not null;)
        {
            var page = await caller.ReadAsync(operation, options, cancellationToken, ("from", from), ("prefix", prefix), ("limit", limit)).ConfigureAwait(false);
            from = page.Field("next").GetString();
            yield return page.Result;
        }
    }

    private static ConditionalWrite ParseWrite(CallResult answer) => new(answer.Result.GetBoolean(), answer.Field("version").GetInt64());

    private KeyRangeItem ParseItem(JsonElement item) =>
        new(item.GetProperty("key").GetString()!, item.GetProperty("value"), item.GetProperty("version").GetInt64())
        {
            Format = caller.Format,
        };
}
