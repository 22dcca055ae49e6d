using Csmr.Machines;

namespace Csmr.Services.KeyValue;

/// <summary>The time to live of a key.</summary>
/// <param name="AtMs">The first millisecond at which the key is missing.</param>
/// <param name="Seconds">The requested length.</param>
internal readonly record struct KvExpiry(long AtMs, long Seconds);

/// <summary>The keys that expire. They are stored apart, so that other keys take no more memory.</summary>
internal sealed class KvExpiries
{
    private const int OtherBytes = 112;

    private OrderedMap<OrdinalKey, KvExpiry> _byKey = new();
    private OrderedMap<(long AtMs, OrdinalKey Key), bool> _byTime = new();

    public int Count => _byKey.Count;

    /// <summary>About their memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>The earliest expiry; <see cref="long.MaxValue"/> if there is none.</summary>
    public long FirstAtMs => _byTime.TryFirst(out var first, out _) ? first.AtMs : long.MaxValue;

    /// <summary>All of them, sorted by key.</summary>
    public IEnumerable<KeyValuePair<OrdinalKey, KvExpiry>> All => _byKey.All();

    /// <summary>Copies them in constant time.</summary>
    public KvExpiries Copy() => new() { _byKey = _byKey.Copy(), _byTime = _byTime.Copy(), Bytes = Bytes };

    public KvExpiry? Find(string key) => _byKey.TryGet(key, out var expiry) ? expiry : null;

    /// <summary>Returns the keys whose time is over, the earliest first.</summary>
    public IEnumerable<string> FindOver(long nowMs) => _byTime.All().TakeWhile(pair => pair.Key.AtMs <= nowMs).Select(static pair => pair.Key.Key.Text);

    /// <summary>Sets the expiry of a key; null if the key stays.</summary>
    public void Set(string key, KvExpiry? expiry)
    {
        if (_byKey.Count > 0 && _byKey.Remove(key, out var former))
        {
            _byTime.Remove((former.AtMs, key));
            Bytes -= OtherBytes + TextBytes.Of(key);
        }

        if (expiry is { } given)
        {
            _byKey.Set(key, given);
            _byTime.Set((given.AtMs, key), true);
            Bytes += OtherBytes + TextBytes.Of(key);
        }
    }
}
