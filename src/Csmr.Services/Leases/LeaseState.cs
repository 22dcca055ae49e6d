using Csmr.Machines;

namespace Csmr.Services.Leases;

/// <summary>A leased key.</summary>
/// <typeparam name="TContent">The content of the key in addition to its lease.</typeparam>
/// <param name="Content">The content.</param>
/// <param name="Token">The fencing token, which is higher than all earlier ones of the key.</param>
/// <param name="ExpiresAtMs">The first millisecond after the lease; null if it never expires.</param>
internal sealed record Leased<TContent>(TContent Content, long Token, long? ExpiresAtMs)
{
    /// <summary>The requested length in seconds; null if the lease never expires, or if an older machine version created it, which did not store the length.</summary>
    public long? Seconds { get; init; }

    /// <summary>Whether the lease has expired.</summary>
    public bool IsOver(long nowMs) => nowMs >= ExpiresAtMs;
}

/// <summary>
/// The leased keys and the last token. An expired lease is not a part of the state: no operation shows whether it was removed already.
/// <see cref="Advance"/> removes a few of them at a time.
/// </summary>
/// <typeparam name="TContent">The content of a key in addition to its lease.</typeparam>
internal sealed class LeaseState<TContent>
{
    // More than one at a time, so that keys are removed at least as fast as they are added.
    private const int ForgottenMax = 4;
    private const int OtherBytes = 160;

    private readonly Func<TContent, int> _measure;

    private OrderedMap<OrdinalKey, Leased<TContent>> _held = new();
    private OrderedMap<(long ExpiresAtMs, OrdinalKey Key), bool> _byExpiry = new();

    /// <summary>Creates a state without leases.</summary>
    /// <param name="measure">Estimates the memory of a key's content.</param>
    /// <param name="lastToken">The last assigned token.</param>
    /// <param name="keepsSeconds">See <see cref="KeepsSeconds"/>.</param>
    public LeaseState(Func<TContent, int> measure, long lastToken = 0, bool keepsSeconds = false) =>
        (_measure, LastToken, KeepsSeconds) = (measure, lastToken, keepsSeconds);

    /// <summary>About the memory of all leases.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether the state stores the length of leases (<see cref="Replay.LeasesKeepLength"/>).</summary>
    public bool KeepsSeconds { get; private set; }

    /// <summary>The last assigned token of all keys. It never decreases, so that no token is assigned twice.</summary>
    public long LastToken { get; private set; }

    /// <summary>The time of the last operation. Leases that have expired by then are not a part of the state. The time is stored, because items are read and written between operations too.</summary>
    public long NowMs { get; private set; }

    /// <summary>The number of keys in memory, including expired ones.</summary>
    public int InMemory => _held.Count;

    /// <summary>The leased keys, in sorted order.</summary>
    public IEnumerable<KeyValuePair<OrdinalKey, Leased<TContent>>> Held => HeldFrom("");

    /// <summary>Returns the leased keys from a key on.</summary>
    public IEnumerable<KeyValuePair<OrdinalKey, Leased<TContent>>> HeldFrom(string key) => _held.From(key).Where(pair => !pair.Value.IsOver(NowMs));

    /// <summary>Returns the leased keys with a prefix, in sorted order, starting after a given key.</summary>
    public IEnumerable<KeyValuePair<OrdinalKey, Leased<TContent>>> HeldWith(string prefix, string after) =>
        HeldFrom(string.CompareOrdinal(prefix, after) < 0 ? after : prefix)
            .SkipWhile(pair => string.Equals(pair.Key.Text, after, StringComparison.Ordinal))
            .TakeWhile(pair => pair.Key.Text.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Copies the state in constant time.</summary>
    public LeaseState<TContent> Copy() =>
        new(_measure, LastToken, KeepsSeconds) { NowMs = NowMs, Bytes = Bytes, _held = _held.Copy(), _byExpiry = _byExpiry.Copy() };

    /// <summary>Changes the machine's version.</summary>
    public void Raise(int version) => KeepsSeconds = version >= Replay.LeasesKeepLength;

    /// <summary>Starts a new lease.</summary>
    /// <param name="held">The key's content.</param>
    /// <param name="seconds">The requested length; null for none.</param>
    /// <param name="secondsDefault">The length if none is requested and the old one is unknown; 0 if the lease never expires.</param>
    /// <returns>The content with the new lease.</returns>
    public Leased<T> Lease<T>(Leased<T> held, Value seconds, long secondsDefault)
    {
        var length = !seconds.IsNull ? Math.Max(seconds.AsLong(), 1) : held.Seconds ?? secondsDefault;
        return held with { ExpiresAtMs = length == 0 ? null : LeaseTime.After(length, NowMs), Seconds = KeepsSeconds && length > 0 ? length : null };
    }

    /// <summary>Sets the time, and removes a few of the expired leases, the oldest first.</summary>
    public void Advance(long nowMs)
    {
        NowMs = Math.Max(NowMs, nowMs);
        for (var i = 0; i < ForgottenMax && _byExpiry.TryFirst(out var first, out _) && first.ExpiresAtMs <= NowMs; i++)
        {
            Remove(first.Key.Text);
        }
    }

    /// <summary>Returns a leased key; null if it is not leased.</summary>
    public Leased<TContent>? Find(string key) => _held.TryGet(key, out var held) && !held.IsOver(NowMs) ? held : null;

    /// <summary>Assigns the next token.</summary>
    public long NextToken() => ++LastToken;

    /// <summary>Raises the last token to a number, unless it is already higher.</summary>
    public void RaiseToken(long lastToken) => LastToken = Math.Max(LastToken, lastToken);

    /// <summary>Adds or changes a leased key.</summary>
    public void Set(string key, Leased<TContent> held)
    {
        Bytes += Measure(key, held);
        if (_held.Set(key, held, out var previous))
        {
            Unindex(key, previous);
        }

        if (held.ExpiresAtMs is { } expiresAtMs)
        {
            _byExpiry.Set((expiresAtMs, key), true);
        }
    }

    /// <summary>Removes a leased key, if it exists.</summary>
    public void Remove(string key)
    {
        if (_held.Remove(key, out var held))
        {
            Unindex(key, held);
        }
    }

    /// <summary>Throws if the collections do not agree. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public void CheckIndexes()
    {
        var expiring = _held.All().Where(static pair => pair.Value.ExpiresAtMs is not null);
        var ends = expiring.Select(static pair => (pair.Value.ExpiresAtMs!.Value, pair.Key));
        Invariant.Require(_byExpiry.HasExactly(ends), "the leases with an end are sorted by it");
        Invariant.Require(_held.All().All(pair => pair.Value.Token <= LastToken), "the next token is new");
        Invariant.Require(Bytes == _held.All().Sum(pair => Measure(pair.Key.Text, pair.Value)), "the memory is counted");
    }

    private long Measure(string key, Leased<TContent> held) => OtherBytes + TextBytes.Of(key) + _measure(held.Content);

    private void Unindex(string key, Leased<TContent> held)
    {
        Bytes -= Measure(key, held);
        if (held.ExpiresAtMs is { } expiresAtMs)
        {
            _byExpiry.Remove((expiresAtMs, key));
        }
    }
}
