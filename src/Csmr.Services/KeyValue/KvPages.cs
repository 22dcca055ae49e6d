using Csmr.Machines.Maps;

namespace Csmr.Services.KeyValue;

/// <summary>Sorted keys with their versions and values. A copy shares all data until one of the two changes.</summary>
/// <remarks>Only one thread at a time may change a store. Other threads may read its copies meanwhile.</remarks>
internal sealed class KvPages(StoredMap map)
{
    public KvPages()
        : this(new StoredMap())
    {
    }

    public StoredMap Map => map;

    /// <summary>The number of keys.</summary>
    public long Count => map.Count;

    /// <summary>Null for none. A copy of the store has none.</summary>
    public IKvObserver? Observer { get; set; }

    /// <summary>Copies the store in constant time.</summary>
    public KvPages Copy() => new(map.Copy());

    public bool TryGet(string key, out KvEntry entry)
    {
        var isThere = map.TryGet(TextKeys.Encode(key), out var row);
        entry = isThere ? ToEntry(row) : default;
        return isThere;
    }

    /// <summary>Adds or replaces an entry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">The version, which must be positive.</param>
    /// <param name="value">The value as JSON text. The array must not change afterwards.</param>
    /// <returns>Whether the key is new.</returns>
    public bool Set(string key, long version, byte[] value)
    {
        var found = map.Find(TextKeys.Encode(key));
        Observer?.Replace(key, found.Row.Value.Span, value);
        map.Set(found, version, value);
        return found.Row.IsDeleted;
    }

    /// <summary>Removes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">Its version.</param>
    /// <returns>Whether the key existed.</returns>
    public bool Remove(string key, out long version)
    {
        var encoded = TextKeys.Encode(key);
        if (Observer is not null && map.TryGet(encoded, out var before))
        {
            Observer.Replace(key, before.Value.Span, []);
        }

        var removed = map.Remove(encoded);
        version = removed ?? 0;
        return removed is not null;
    }

    /// <summary>Returns the entries from a key on, sorted by key. The store must not change meanwhile, but its copies may.</summary>
    public IEnumerable<KvEntry> From(string key) => map.List(TextKeys.Encode(key)).Select(ToEntry);

    private static KvEntry ToEntry(MapRow row) => new(TextKeys.ToUtf8(row.Key), row.Version, row.Value);
}
