using Csmr.Changes;
using Csmr.Services.Leases;

namespace Csmr.Services.KeyValue;

/// <content>
/// Values that expire. A key exists for all operations until the leader's update <c>expire</c> has deleted it. So reads need no time and no log entry, and a key that was seen to be gone
/// never comes back.
/// </content>
internal sealed partial class KvMachine : ITimedStateMachine
{
    public long DueAtMs => _state.Expiries.FirstAtMs;

    public IEnumerable<Invocation> FindDue(long nowMs) =>
        _state.Expiries.FindOver(nowMs).Select(static key => new Invocation(KvOperations.Machine.Find(KvOperations.Expire)!, [Value.Of(key)]));

    private static KvExpiry? ToExpiry(Value ttlSeconds, long nowMs) =>
        ttlSeconds.IsNull || ttlSeconds.AsLong() <= 0 ? null : new KvExpiry(LeaseTime.After(ttlSeconds.AsLong(), nowMs), ttlSeconds.AsLong());

    private Outcome Touch(string key, Value ttlSeconds, long nowMs)
    {
        if (_state.TryGet(key, out _))
        {
            _state.Expiries.Set(key, ToExpiry(ttlSeconds.IsNull ? Value.Of(_state.Expiries.Find(key)?.Seconds ?? 0) : ttlSeconds, nowMs));
        }

        return GetExpiry(key);
    }

    private Outcome GetExpiry(string key) => Outcome.Done(Value.Of(_state.TryGet(key, out _)), _state.Expiries.Find(key) is { } expiry ? Value.Of(expiry.AtMs) : Value.Null);

    // A client may have written or touched the key since the leader found it.
    private Outcome Expire(string key, long nowMs) => Outcome.Done(Value.Of(_state.Expiries.Find(key)?.AtMs <= nowMs && Remove(key, ChangeKind.Expire, out _)));
}
