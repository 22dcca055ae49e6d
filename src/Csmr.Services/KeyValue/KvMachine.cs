using System.Buffers;
using Csmr.Changes;
using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Machines.Rows;

namespace Csmr.Services.KeyValue;

/// <summary>The <c>kv</c> machine: a key-value store with versions and conditional writes.</summary>
public sealed class KvMachineType : IStateMachineType, IRowStore
{
    /// <inheritdoc/>
    public MachineDefinition Definition => KvOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new KvMachine(settings[KvOperations.ValueBytesMax].AsLong());

    IEnumerable<RowColumn>? IRowStore.Columns => null;

    IEnumerable<Row> IRowStore.ReadRows(IEnumerable<StateItem> items, long atMs) => KvRows.Read(items, atMs);

    string? IRowStore.TryMakeUpdate(Row row, bool replaces, MachineSettings settings, out Invocation? update) =>
        KvRows.TryMakeUpdate(row, replaces, settings, out update);
}

internal sealed partial class KvMachine(long valueBytesMax)
    : IDivisibleStateMachine, IFollowableStore, IStoredStateMachine, ISizedStateMachine, INumberingStateMachine
{
    private KvState _state = new();
    private int _version = MachineDefinition.FirstVersion;

    public List<Change>? Changes { get; set; }

    public long ValueBytesMax => valueBytesMax;

    /// <summary>A scan of keys reads their values too, and the group executes nothing else meanwhile.</summary>
    public long ScanBytesMax => _version >= Levels.BoundsScans ? KvOperations.ScanBytesMax : long.MaxValue;

    public StoredMap Map => _state.Entries.Map;

    public long ChangedBytes => Map.ChangedBytes + Expiries.Rows.ChangedBytes;

    public long RowBytes => Map.Bytes + Expiries.Rows.RowBytes;

    public long DataBytes => Expiries.Rows.AreStored ? 0 : Expiries.Rows.HeldBytes;

    public long LargestRowBytes => Map.LargestBytes;

    /// <summary>The last assigned version. It never goes back.</summary>
    public long Revision
    {
        get => _state.Revision;
        set => _state.RaiseRevision(value);
    }

    // E3. The store keeps no time of its own, so an earlier one does it no harm.
    public Outcome Apply(Invocation invocation, in ApplyContext context) =>
        KvOperations.Table.Apply(this, invocation, context.StepsAtMs > 0 ? context with { TimeMs = context.StepsAtMs } : context);

    public Footprint FootprintOf(Invocation invocation) => KvOperations.Table.FootprintOf(invocation);

    public void Snapshot(IBufferWriter<byte> output) => KvCodec.Write(_state, output);

    public IStateView Capture() => new StateView<KvState>(_state.Copy(), KvCodec.Write);

    public IStateView CaptureHead()
    {
        Map.Freeze();
        Expiries.Rows.Freeze();
        return Capture();
    }

    public void ListColdRows(string key, List<(IRowsOnDisk Rows, byte[] Key)> into)
    {
        var encoded = TextKeys.Encode(key);
        Map.AddIfCold(encoded, into);
        Expiries.Rows.AddIfCold(encoded, into);
    }

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader) => _state = KvCodec.Read(ref reader, _version);

    public void Raise(int version)
    {
        _version = version;
        _state.Raise(version);
    }

    public IEnumerable<StateItem> CaptureItems() => KvCodec.Items(_state.Copy());

    public void Take(StateItem item) => KvCodec.Take(item, _state, _version);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => KvCodec.Items(_state, from, to);

    public void Forget(string key) => _state.Remove(key, out _);

    public IFollowableStore Copy() => new KvMachine(valueBytesMax) { _state = _state.Copy(), _version = _version };

    /// <summary>Copies the keys and values in constant time. Any thread may read the copy.</summary>
    public KvPages CopyEntries() => _state.Entries.Copy();

    /// <summary>Sets the observer of the values, until <see cref="Restore(ref WireReader)"/> replaces them all.</summary>
    public void Observe(IKvObserver? observer) => _state.Entries.Observer = observer;

    public IEnumerable<Change> ReadFrom(string key) => _state.From(key).Select(static entry => new Change(ChangeKind.Put, entry.Key, entry.Version, entry.ValueToKeep));

    public void SkipNumbers(long last)
    {
        // The new version of all keys must not be one that a lost cluster has given to another value.
        if (_state.Restored > 0)
        {
            _state.Replace(last);
        }
        else
        {
            _state.RaiseRevision(last);
        }
    }

    public void Succeed(IStateMachine former)
    {
        var revision = ((KvMachine)former)._state.Revision;

        // If no version was ever assigned, no client can confuse an old version with a new one.
        if (_version >= Replay.RestoredKeysAreNew && revision > 0)
        {
            _state.Replace(revision);
        }
        else
        {
            _state.RaiseRevision(revision);
        }
    }

    public long Write(string key, byte[] value, KvExpiry? expiry, long nowMs)
    {
        if (HasEnded(key, nowMs))
        {
            // Followers hear of each expiry.
            Remove(key, ChangeKind.Expire, out _);
        }

        var version = _state.Put(key, value, expiry);
        Changes?.Add(new Change(ChangeKind.Put, key, version, value));
        return version;
    }

    public bool Remove(string key, ChangeKind kind, out long version)
    {
        var isThere = _state.Remove(key, out version);
        if (isThere)
        {
            Changes?.Add(new Change(kind, key, version));
        }

        return isThere;
    }

    public bool Delete(string key, long nowMs, out long version)
    {
        version = 0;
        return !HasEnded(key, nowMs) && Remove(key, ChangeKind.Delete, out version);
    }
}
