using Csmr.Changes;
using Csmr.Services.Leases;

namespace Csmr.Services.KeyValue;

/// <content>
/// Values that expire. From its end on, a key is missing for every operation (<see cref="Levels.KeysEndOnTime"/>). It stays in the state until the leader's update <c>expire</c> or a
/// write removes it, because reads and negative answers change nothing.
/// </content>
internal sealed partial class KvMachine : ITimedStateMachine, IAgingStateMachine
{
    public long DueAtMs => _state.Expiries.FirstAtMs;

    public IEnumerable<Invocation> FindDue(long nowMs) =>
        _state.Expiries.FindOver(nowMs).Select(static key => new Invocation(KvOperations.Machine.Find(KvOperations.Expire)!, [Value.Of(key)]));

    public bool MayMeetEnded(Invocation read, long nowMs) => HasEndedKeys(nowMs);

    private bool HasEndedKeys(long nowMs) => _version >= Levels.KeysEndOnTime && _state.Expiries.FirstAtMs <= nowMs;

    private bool HasEnded(string key, long nowMs) => HasEndedKeys(nowMs) && IsOver(key, nowMs);

    private bool IsOver(string key, long nowMs) => _state.Expiries.Find(key)?.AtMs <= nowMs;

    /// <summary>Finds a key that has not ended.</summary>
    private bool TryGet(string key, long nowMs, out KvEntry entry) => _state.TryGet(key, out entry) && !HasEnded(key, nowMs);

    /// <summary>Finds the expiry of a key that has not ended.</summary>
    private KvExpiry? FindExpiry(string key, long nowMs) => HasEnded(key, nowMs) ? null : _state.Expiries.Find(key);

    /// <summary>Returns the keys of a range that have not ended.</summary>
    private IEnumerable<KvEntry> ListKeys(KeyRange keys, long nowMs)
    {
        var entries = _state.From(keys.First).TakeWhile(entry => keys.Reaches(entry.Key));
        return HasEndedKeys(nowMs) ? entries.Where(entry => !IsOver(entry.Key, nowMs)) : entries;
    }

    private static KvExpiry? ToExpiry(Value ttlSeconds, long nowMs) =>
        ttlSeconds.IsNull || ttlSeconds.AsLong() <= 0 ? null : new KvExpiry(LeaseTime.After(ttlSeconds.AsLong(), nowMs), ttlSeconds.AsLong());

    private Outcome Touch(string key, Value ttlSeconds, long nowMs)
    {
        if (TryGet(key, nowMs, out _))
        {
            _state.Expiries.Set(key, ToExpiry(ttlSeconds.IsNull ? Value.Of(_state.Expiries.Find(key)?.Seconds ?? 0) : ttlSeconds, nowMs));
        }

        return GetExpiry(key, nowMs);
    }

    private Outcome GetExpiry(string key, long nowMs) =>
        Outcome.Done(Value.Of(TryGet(key, nowMs, out _)), FindExpiry(key, nowMs) is { } expiry ? Value.Of(expiry.AtMs) : Value.Null);

    // A client may have written or touched the key since the leader found it.
    private Outcome Expire(string key, long nowMs) => Outcome.Done(Value.Of(IsOver(key, nowMs) && Remove(key, ChangeKind.Expire, out _)));
}
