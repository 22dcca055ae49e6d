using Csmr.Changes;
using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.KeyValue;

/// <content>The operations for values that expire.</content>
internal static partial class KvOperations
{
    private const string ExpireName = "expire";

    private static Operation<KvMachine>[] OnExpiries => [Touch, Expiry, Expire];

    private static Operation<KvMachine> Touch => new(Expiry.Definition with
    {
        Name = "touch",
        Summary = "Starts a new time to live of a key. Its value and version stay.",
        Access = OperationAccess.Update,
        HoldsUntil = "expiresAtMs",
        Parameters = [Key, Ttl("By default, as long as before.")],
    })
    {
        Apply = static (store, call, at) =>
        {
            var key = call.Text("key");
            if (store.TryGet(key, at.TimeMs, out _))
            {
                store.Expiries.Set(key, ToExpiry(call.NumberOrNull("ttlSeconds") ?? store.Expiries.Find(key)?.Seconds, at.TimeMs));
            }

            return ShowExpiry(store, call, at);
        },
    };

    private static Operation<KvMachine> Expiry => new(new()
    {
        Name = "expiry",
        Summary = "Shows when a key expires.",
        Access = OperationAccess.Read,
        Since = Replay.ValuesExpire,
        Parameters = [Key],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether the key exists."),
            new FieldDefinition("expiresAtMs", ValueType.Long, "When the key expires, in milliseconds since 1970-01-01 UTC; null if it does not.", IsNullable: true),
        ],
        KeyParameters = ["key"],
        Example = """{"ok":true,"expiresAtMs":1767225600000}""",
    })
    {
        Apply = ShowExpiry,
    };

    private static Outcome ShowExpiry(KvMachine store, Invocation call, ApplyContext at) => Outcome.Done(
        Value.Of(store.TryGet(call.Text("key"), at.TimeMs, out _)),
        store.FindExpiry(call.Text("key"), at.TimeMs) is { } expiry ? Value.Of(expiry.AtMs) : Value.Null);

    private static Operation<KvMachine> Expire => new(new()
    {
        Name = ExpireName,
        Summary = "Deletes a key if its time is over.",
        Access = OperationAccess.Update,
        Since = Replay.ValuesExpire,
        IsInternal = true,
        Parameters = [Key],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Whether it was deleted.")],
        KeyParameters = ["key"],
        Example = """{"ok":true}""",
    })
    {
        Apply = static (store, call, at) => DeleteIfOver(store, call.Text("key"), at.TimeMs),
    };

    // A client may have written or touched the key since the leader found it.
    private static Outcome DeleteIfOver(KvMachine store, string key, long nowMs) =>
        Outcome.Done(Value.Of(store.IsOver(key, nowMs) && store.Remove(key, ChangeKind.Expire, out _)));

    public static Invocation ToExpire(string key) => new(Machine.Find(ExpireName)!, [Value.Of(key)]);

    private static ParameterDefinition Ttl(string rule) => new("ttlSeconds", ValueType.Long, $"The number of seconds after which the key is deleted; 0 for never. {rule}")
    {
        IsOptional = true,
        Since = Replay.ValuesExpire,
        Minimum = 0,
        Maximum = LeaseTime.SecondsMax,
    };

    private static ParameterDefinition KeepTtl =>
        new("keepTtl", ValueType.Bool, "Whether a key that expires keeps its end; false by default. ttlSeconds counts for other keys.")
        {
            IsOptional = true,
            Since = Replay.CarefulWrites,
        };

    private static KvExpiry? ChooseExpiry(KvMachine store, Invocation put, in ApplyContext at) =>
        (put["keepTtl"] == Value.Of(true) ? store.FindExpiry(put.Text("key"), at.TimeMs) : null) ?? ReadExpiry(put, at);

    private static KvExpiry? ReadExpiry(Invocation call, in ApplyContext at) => ToExpiry(call.NumberOrNull("ttlSeconds"), at.TimeMs);

    private static KvExpiry? ToExpiry(long? ttlSeconds, long nowMs) =>
        ttlSeconds is > 0 and var seconds ? new KvExpiry(LeaseTime.After(seconds, nowMs), seconds) : null;
}
