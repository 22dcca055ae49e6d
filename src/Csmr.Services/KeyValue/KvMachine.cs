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

    public Outcome Apply(Invocation invocation, in ApplyContext context) => invocation.Operation.Name switch
    {
        KvOperations.Put => Put(invocation[0].AsString(), invocation[1].AsJson(), ToExpiry(invocation[2], context.TimeMs)),
        KvOperations.Get => Get(invocation[0].AsString()),
        KvOperations.Delete => Delete(invocation[0].AsString()),
        KvOperations.Cas => Cas(invocation[0].AsString(), invocation[1].AsJson(), invocation[2], invocation[3], invocation[4], context.TimeMs),
        KvOperations.Add => Add(invocation[0].AsString(), invocation[1].AsLong(), invocation[2], invocation[3], ToExpiry(invocation[4], context.TimeMs)),
        KvOperations.Range => Range(ReadRange(invocation[0], invocation[1], invocation[3]), invocation[2], withValues: true),
        KvOperations.Keys => Range(ReadRange(invocation[0], invocation[1], invocation[3]), invocation[2], withValues: false),
        KvOperations.Count => Count(ReadRange(invocation[0], invocation[1], invocation[2])),
        KvOperations.DeleteAll => DeleteAll(ReadRange(Value.Null, Value.Null, invocation[0])),
        KvOperations.GetMany => GetMany(ReadKeys(invocation[0])),
        KvOperations.PutMany => PutMany(ReadItems(invocation[0]), ToExpiry(invocation[1], context.TimeMs)),
        KvOperations.DeleteMany => DeleteMany(ReadKeys(invocation[0])),
        KvOperations.Touch => Touch(invocation[0].AsString(), invocation[1], context.TimeMs),
        KvOperations.Expiry => GetExpiry(invocation[0].AsString()),
        KvOperations.Expire => Expire(invocation[0].AsString(), context.TimeMs),
        var other => throw new ArgumentException($"The store has no operation '{other}'.", nameof(invocation)),
    };

    public Footprint FootprintOf(Invocation invocation) => invocation.Operation.Name switch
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

    private long Write(string key, byte[] value, KvExpiry? expiry)
    {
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

    private Outcome Put(string key, byte[] value, KvExpiry? expiry) => value.Length > valueBytesMax
        ? TooLarge(value)
        : Outcome.Done(Value.Of(true), Value.Of(Write(key, value, expiry)));

    private Outcome Get(string key) => _state.TryGet(key, out var entry)
        ? Outcome.Done(Value.OfJson(entry.ValueToKeep), Value.Of(entry.Version))
        : Outcome.Done(Value.Null, Value.Null);

    private Outcome Delete(string key) => Remove(key, ChangeKind.Delete, out var version)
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

        var exists = _state.TryGet(key, out var entry);
        var current = exists ? entry.Version : 0;
        var holds = expectedValue.IsNull
            ? expectedVersion.AsLong() == current
            : exists && entry.Value.Span.SequenceEqual(expectedValue.AsJson());
        return Outcome.Done(Value.Of(holds), Value.Of(holds ? Write(key, value, ttlSeconds.IsNull ? _state.Expiries.Find(key) : ToExpiry(ttlSeconds, nowMs)) : current));
    }

    private Outcome Add(string key, long amount, Value minimum, Value maximum, KvExpiry? expiry)
    {
        var old = 0L;
        if (_state.TryGet(key, out var entry) && !(Utf8Parser.TryParse(entry.Value.Span, out old, out var read) && read == entry.Value.Length))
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

        return Outcome.Done(Value.Of((long)sum), Value.Of(Write(key, new JsonBuilder(32).Number((long)sum).ToUtf8(), _state.Expiries.Find(key) ?? expiry)));
    }

    private Outcome Range(KeyRange keys, Value limit, bool withValues)
    {
        var itemsMax = limit.IsNull ? KvOperations.LimitDefault : Math.Clamp(limit.AsLong(), 1, KvOperations.LimitMax);
        var items = new JsonBuilder().BeginList();
        var next = Value.Null;
        var count = 0;
        foreach (var entry in _state.From(keys.First))
        {
            var key = entry.Key;
            if (!keys.Reaches(key))
            {
                break;
            }

            if (count == itemsMax || (count > 0 && items.Length + (withValues ? entry.Value.Length : 0) > KvOperations.AnswerBytesMax))
            {
                next = Value.Of(key);
                break;
            }

            _ = withValues ? WriteItem(items, key, entry) : items.Text(key);
            count++;
        }

        return Outcome.Done(items.EndList().ToValue(), next);
    }

    private Outcome Count(KeyRange keys)
    {
        var count = 0;
        foreach (var entry in _state.From(keys.First))
        {
            if (!keys.Reaches(entry.Key))
            {
                break;
            }

            if (count == KvOperations.CountMax)
            {
                return Outcome.Done(Value.Of(count), Value.Of(entry.Key));
            }

            count++;
        }

        return Outcome.Done(Value.Of(count), Value.Null);
    }

    private Outcome DeleteAll(KeyRange keys)
    {
        string[] found = [.. _state.From(keys.First).Select(static entry => entry.Key).TakeWhile(keys.Reaches).Take(KvOperations.DeleteMax + 1)];
        foreach (var key in found.Take(KvOperations.DeleteMax))
        {
            Delete(key);
        }

        return Outcome.Done(Value.Of(Math.Min(found.Length, KvOperations.DeleteMax)), Value.Of(found.Length <= KvOperations.DeleteMax));
    }

    private Outcome TooLarge(byte[] value) => Outcome.Refused(
        KvOperations.ValueTooLarge,
        $"The value has {value.Length} bytes; at most {valueBytesMax} are allowed.");

    private static JsonBuilder WriteItem(JsonBuilder items, string key, in KvEntry entry) =>
        items.BeginObject().Member("key").Text(key).Member("value").Raw(entry.Value.Span).Member("version").Number(entry.Version).EndObject();

    private static KeyRange ReadRange(Value from, Value to, Value prefix) => new(GetText(from) ?? "", GetText(to), GetText(prefix) ?? "");

    private static string? GetText(Value value) => value.IsNull ? null : value.AsString();
}
