using System.Buffers;
using System.Buffers.Text;
using Csmr.Changes;

namespace Csmr.Services.KeyValue;

/// <summary>The <c>kv</c> machine: a key-value store with versions and conditional writes.</summary>
public sealed class KvMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => KvOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new KvMachine(settings[KvOperations.ValueBytesMax].AsLong());
}

internal sealed partial class KvMachine(long valueBytesMax) : IDivisibleStateMachine, IFollowableStore
{
    private KvState _state = new();
    private int _version = MachineDefinition.FirstVersion;

    public List<Change>? Changes { get; set; }

    public Outcome Apply(Invocation invocation, in ApplyContext context) => Apply(invocation, context.TimeMs);

    public Footprint FootprintOf(Invocation invocation) => invocation.Operation.OfferedName switch
    {
        KvOperations.Get or KvOperations.Expiry => Footprint.Read(invocation[0].AsString()),
        KvOperations.Range or KvOperations.Keys => ReadRange(invocation[0], invocation[1], invocation[3]).ToFootprint(isWrite: false),
        KvOperations.Count => ReadRange(invocation[0], invocation[1], invocation[2]).ToFootprint(isWrite: false),
        KvOperations.DeleteAll => ReadRange(Value.Null, Value.Null, invocation[0]).ToFootprint(isWrite: true),
        KvOperations.GetMany => ToFootprint(ReadKeys(invocation[0]), isWrite: false),
        KvOperations.PutMany => ToFootprint(ReadItems(invocation[0]).Select(static item => item.Key), isWrite: true),
        KvOperations.DeleteMany => ToFootprint(ReadKeys(invocation[0]), isWrite: true),
        _ => Footprint.Write(invocation[0].AsString()),
    };

    public void Snapshot(IBufferWriter<byte> output) => KvCodec.Write(_state, output);

    public IStateView Capture() => new StateView<KvState>(_state.Copy(), KvCodec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => _state = KvCodec.Read(snapshot, _version);

    public void Raise(int version) => _version = version;

    public IEnumerable<StateItem> CaptureItems() => KvCodec.Items(_state.Copy());

    public void Take(StateItem item) => KvCodec.Take(item, _state, _version);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => KvCodec.Items(_state, from, to);

    public void Forget(string key) => _state.Remove(key, out _);

    public IFollowableStore Copy() => new KvMachine(valueBytesMax) { _state = _state.Copy(), _version = _version };

    public IEnumerable<Change> ReadFrom(string key) => _state.From(key).Select(static entry => new Change(ChangeKind.Put, entry.Key, entry.Version, entry.ValueToKeep));

    public void Succeed(IStateMachine former)
    {
        var revision = ((KvMachine)former)._state.Revision;

        // If no version was ever assigned, no client can confuse an old version with a new one.
        if (_version >= Levels.RestoredKeysAreNew && revision > 0)
        {
            _state.Replace(revision);
        }
        else
        {
            _state.RaiseRevision(revision);
        }
    }

    private Outcome Apply(Invocation invocation, long nowMs) => invocation.Operation.OfferedName switch
    {
        KvOperations.Put => Put(invocation[0].AsString(), invocation[1].AsJson(), ToExpiry(invocation[2], nowMs), nowMs),
        KvOperations.Get => Get(invocation[0].AsString(), nowMs),
        KvOperations.Delete => Delete(invocation[0].AsString(), nowMs),
        KvOperations.Cas => Cas(invocation[0].AsString(), invocation[1].AsJson(), invocation[2], invocation[3], invocation[4], nowMs),
        KvOperations.Add => Add(invocation[0].AsString(), invocation[1].AsLong(), invocation[2], invocation[3], ToExpiry(invocation[4], nowMs), nowMs),
        KvOperations.Range => Range(ListKeys(ReadRange(invocation[0], invocation[1], invocation[3]), nowMs), invocation[2], withValues: true),
        KvOperations.Keys => Range(ListKeys(ReadRange(invocation[0], invocation[1], invocation[3]), nowMs), invocation[2], withValues: false),
        KvOperations.Count => Count(ListKeys(ReadRange(invocation[0], invocation[1], invocation[2]), nowMs), ReadLimit(invocation, KvOperations.CountMax)),
        KvOperations.DeleteAll => DeleteAll(ListKeys(ReadRange(Value.Null, Value.Null, invocation[0]), nowMs), ReadLimit(invocation, KvOperations.DeleteMax)),
        KvOperations.GetMany => GetMany(ReadKeys(invocation[0]), nowMs),
        KvOperations.PutMany => PutMany(ReadItems(invocation[0]), ToExpiry(invocation[1], nowMs), nowMs),
        KvOperations.DeleteMany => DeleteMany(ReadKeys(invocation[0]), nowMs),
        KvOperations.Touch => Touch(invocation[0].AsString(), invocation[1], nowMs),
        KvOperations.Expiry => GetExpiry(invocation[0].AsString(), nowMs),
        KvOperations.Expire => Expire(invocation[0].AsString(), nowMs),
        var other => throw new ArgumentException($"The store has no operation '{other}'.", nameof(invocation)),
    };

    private long Write(string key, byte[] value, KvExpiry? expiry, long nowMs)
    {
        if (HasEnded(key, nowMs))
        {
            // Followers hear of each expiry.
            Remove(key, ChangeKind.Expire, out _);
        }

        _state.Expiries.Set(key, expiry);
        var version = _state.Put(key, value);
        Changes?.Add(new Change(ChangeKind.Put, key, version, value));
        return version;
    }

    private bool Remove(string key, ChangeKind kind, out long version)
    {
        var isThere = _state.Remove(key, out version);
        if (isThere)
        {
            Changes?.Add(new Change(kind, key, version));
        }

        return isThere;
    }

    private Outcome Put(string key, byte[] value, KvExpiry? expiry, long nowMs) => value.Length > valueBytesMax
        ? TooLarge(value)
        : Outcome.Done(Value.Of(true), Value.Of(Write(key, value, expiry, nowMs)));

    private Outcome Get(string key, long nowMs) => TryGet(key, nowMs, out var entry)
        ? Outcome.Done(Value.OfJson(entry.ValueToKeep), Value.Of(entry.Version))
        : Outcome.Done(Value.Null, Value.Null);

    private Outcome Delete(string key, long nowMs) => !HasEnded(key, nowMs) && Remove(key, ChangeKind.Delete, out var version)
        ? Outcome.Done(Value.Of(true), Value.Of(version))
        : Outcome.Done(Value.Of(false), Value.Null);

    private Outcome Cas(string key, byte[] value, Value expectedVersion, Value expectedValue, Value ttlSeconds, long nowMs)
    {
        if (expectedVersion.IsNull == expectedValue.IsNull)
        {
            return expectedVersion.IsNull
                ? Outcome.Refused(KvOperations.NoExpectation, "Give expectedVersion (0: the key must not exist) or expectedValue.")
                : Outcome.Refused(KvOperations.TwoExpectations, "Give expectedVersion or expectedValue, not both.");
        }

        if (value.Length > valueBytesMax)
        {
            return TooLarge(value);
        }

        var exists = TryGet(key, nowMs, out var entry);
        var current = exists ? entry.Version : 0;
        var holds = expectedValue.IsNull
            ? expectedVersion.AsLong() == current
            : exists && entry.Value.Span.SequenceEqual(expectedValue.AsJson());
        return Outcome.Done(Value.Of(holds), Value.Of(holds ? Write(key, value, ttlSeconds.IsNull ? FindExpiry(key, nowMs) : ToExpiry(ttlSeconds, nowMs), nowMs) : current));
    }

    private Outcome Add(string key, long amount, Value minimum, Value maximum, KvExpiry? expiry, long nowMs)
    {
        var old = 0L;
        if (TryGet(key, nowMs, out var entry) && !(Utf8Parser.TryParse(entry.Value.Span, out old, out var read) && read == entry.Value.Length))
        {
            return Outcome.Refused(KvOperations.NotAnInteger, "The value under the key is no integer of 64 bits.");
        }

        // 128 bits are enough for the sum of any two 64-bit integers.
        var sum = (Int128)old + amount;
        var least = minimum.IsNull ? long.MinValue : minimum.AsLong();
        var most = maximum.IsNull ? long.MaxValue : maximum.AsLong();
        if (sum < least || sum > most)
        {
            return Outcome.Refused(KvOperations.OutOfBounds, $"The sum would be {sum}, which is not from {least} to {most}.");
        }

        return Outcome.Done(Value.Of((long)sum), Value.Of(Write(key, new JsonBuilder(32).Number((long)sum).ToUtf8(), FindExpiry(key, nowMs) ?? expiry, nowMs)));
    }

    private Outcome TooLarge(byte[] value) => Outcome.Refused(
        KvOperations.ValueTooLarge,
        $"The value has {value.Length} bytes; at most {valueBytesMax} are allowed.");

    private static JsonBuilder WriteItem(JsonBuilder items, string key, in KvEntry entry) =>
        items.BeginObject().Member("key").Text(key).Member("value").Raw(entry.Value.Span).Member("version").Number(entry.Version).EndObject();

    private static KeyRange ReadRange(Value from, Value to, Value prefix) => new(GetText(from) ?? "", GetText(to), GetText(prefix) ?? "");

    private static string? GetText(Value value) => value.IsNull ? null : value.AsString();
}
