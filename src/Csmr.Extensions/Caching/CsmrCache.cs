using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Client;
using Microsoft.Extensions.Caching.Distributed;

namespace Csmr.Extensions;

/// <summary>The options of the cache.</summary>
public sealed class CsmrCacheOptions
{
    /// <summary>The exposed store. The default is <c>cache</c>.</summary>
    public string Service { get; set; } = "cache";

    /// <summary>A text before each key, such as <c>shop/</c>. It keeps the entries of applications apart.</summary>
    public string Prefix { get; set; } = "";
}

/// <summary>
/// Keeps each entry under a key with a time to live. The store counts whole seconds, so readers check an absolute end too.
/// </summary>
internal sealed class CsmrCache(ICsmrCaller client, CsmrCacheOptions settings, TimeProvider time) : IDistributedCache
{
    private static readonly TimeSpan LifeMax = TimeSpan.FromDays(365);

    // Stored data must not depend on the format that the application gives its client.
    private static readonly JsonSerializerOptions Format =
        new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    private readonly IKeyValueStore _store = client.Service<IKeyValueStore>(settings.Service);

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        var stored = await _store.GetAsync(KeyOf(key), cancellationToken: token).ConfigureAwait(false);
        if (stored?.Value.Deserialize<Entry>(Format) is not { } entry || entry.EndsAt <= time.GetUtcNow())
        {
            return null;
        }

        if (entry.Sliding is not null)
        {
            // The store knows the length. Another caller may have replaced the entry by one with another length.
            await _store.TouchAsync(KeyOf(key), cancellationToken: token).ConfigureAwait(false);
        }

        return entry.Bytes;
    }

    public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        var now = time.GetUtcNow();
        var end = options.AbsoluteExpirationRelativeToNow is { } life
            ? now + (life < LifeMax ? life : LifeMax)
            : options.AbsoluteExpiration;
        if (end <= now)
        {
            await RemoveAsync(key, token).ConfigureAwait(false);
            return;
        }

        var entry = new Entry(value, end, options.SlidingExpiration);
        try
        {
            await _store.PutExpiringAsync(
                KeyOf(key), JsonSerializer.SerializeToElement(entry, Format), entry.GetSecondsToLive(now), cancellationToken: token)
                .ConfigureAwait(false);
        }
        catch (CsmrException cause) when (cause is { Status: CallStatus.TooLarge } or { Code: "kv.value-too-large" })
        {
            throw new ArgumentException(
                $"The entry has {value.Length} bytes, and a third more in base64. {cause.Message}", nameof(value), cause);
        }
    }

    public Task RefreshAsync(string key, CancellationToken token = default) => GetAsync(key, token);

    public Task RemoveAsync(string key, CancellationToken token = default) => _store.DeleteAsync(KeyOf(key), cancellationToken: token);

    public byte[]? Get(string key) => Blocking.Run(() => GetAsync(key, CancellationToken.None));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Blocking.Run(() => SetAsync(key, value, options, CancellationToken.None));

    public void Refresh(string key) => Get(key);

    public void Remove(string key) => Blocking.Run(() => RemoveAsync(key, CancellationToken.None));

    private string KeyOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return KeyText.Fit(settings.Prefix + key);
    }

    private sealed record Entry(byte[] Bytes, DateTimeOffset? EndsAt, TimeSpan? Sliding)
    {
        /// <summary>Returns the time to live from now, rounded up; 0 for no end.</summary>
        public long GetSecondsToLive(DateTimeOffset now) =>
            new[] { EndsAt - now, Sliding }.Min() is { } life ? (long)Math.Ceiling(Math.Min(life.TotalSeconds, LifeMax.TotalSeconds)) : 0;
    }
}
