using Csmr.Machines;

namespace Csmr.Services.KeyValue;

/// <content>
/// Values that expire. From its end on, a key is missing for every operation (<see cref="Replay.KeysEndOnTime"/>). It stays in the state until the leader's update <c>expire</c> or a
/// write removes it, because reads and negative answers change nothing.
/// </content>
internal sealed partial class KvMachine : ITimedStateMachine, IAgingStateMachine
{
    public KvExpiries Expiries => _state.Expiries;

    public long DueAtMs => _state.Expiries.Rows.FirstAtMs;

    public IEnumerable<Invocation> FindDue(long nowMs) => _state.Expiries.FindOver(nowMs).Select(KvOperations.ToExpire);

    public bool MayMeetEnded(Invocation read, long nowMs) => HasEndedKeys(nowMs);

    private bool HasEndedKeys(long nowMs) => _version >= Replay.KeysEndOnTime && _state.Expiries.Rows.FirstAtMs <= nowMs;

    private bool HasEnded(string key, long nowMs) => HasEndedKeys(nowMs) && IsOver(key, nowMs);

    public bool IsOver(string key, long nowMs) => _state.Expiries.Find(key)?.AtMs <= nowMs;

    /// <summary>Finds a key that has not ended.</summary>
    public bool TryGet(string key, long nowMs, out KvEntry entry) => _state.TryGet(key, out entry) && !HasEnded(key, nowMs);

    public long? FindVersion(string key, long nowMs) => TryGet(key, nowMs, out var entry) ? entry.Version : null;

    /// <summary>Finds the expiry of a key that has not ended.</summary>
    public KvExpiry? FindExpiry(string key, long nowMs) => HasEnded(key, nowMs) ? null : _state.Expiries.Find(key);

    /// <summary>Counts the keys of a range without a scan; null unless it has all keys, and none has ended.</summary>
    public long? CountAll(KeyRange keys, long nowMs) => keys is { First: "", To: null } && !HasEndedKeys(nowMs) ? Map.Count : null;

    /// <summary>Returns the keys of a range that have not ended.</summary>
    public IEnumerable<KvEntry> ListKeys(KeyRange keys, long nowMs)
    {
        var entries = _state.From(keys.First).TakeWhile(entry => keys.Reaches(entry.Key));
        return HasEndedKeys(nowMs) ? SkipEnded(entries, keys.First, nowMs) : entries;
    }

    // After a long stop, all keys of a store on disk may have ended. The group executes nothing else while a call passes them.
    private IEnumerable<KvEntry> SkipEnded(IEnumerable<KvEntry> entries, string from, long nowMs)
    {
        var passed = 0;
        foreach (var (entry, expiry) in Expiries.Join(entries, from))
        {
            if (!(expiry?.AtMs <= nowMs))
            {
                yield return entry;
            }
            else if (++passed > KvOperations.EndedKeysMax && _version >= Levels.BoundsScans)
            {
                yield return entry with { EndsScan = true };
                yield break;
            }
        }
    }
}
