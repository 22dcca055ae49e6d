using System.Buffers;
using Csmr.Machines.Maps;

namespace Csmr.Machines.RowMachines;

/// <summary>Rows that each have a time, such as an expiry. They are found by their keys, or the earliest first.</summary>
/// <remarks>
/// The time is the version of a row, so it must be positive. An index has all keys in one line, by their times. Below
/// <see cref="Levels.StoresWork"/>, both stay in memory and a head lists the rows, because the previous release must be able to read it.
/// </remarks>
public sealed class TimedRows
{
    private static readonly byte[] Line = [1];

    private StoredMap _byKey = new() { StaysInMemory = true };
    private RowIndex _byTime = new(new StoredMap { StaysInMemory = true });

    // It is asked for after each entry. Null if it must be looked up.
    private long? _firstAtMs;

    public long Count => _byKey.Count;

    /// <summary>Whether they go to disk with the other rows of their replica.</summary>
    public bool AreStored
    {
        get => !_byKey.StaysInMemory;
        set => _byKey.StaysInMemory = _byTime.Map.StaysInMemory = !value;
    }

    /// <summary>Their size in memory.</summary>
    public long HeldBytes => _byKey.ChangedBytes + _byTime.Map.ChangedBytes;

    /// <inheritdoc cref="IStoredStateMachine.ChangedBytes"/>
    public long ChangedBytes => AreStored ? HeldBytes : 0;

    /// <inheritdoc cref="IStoredStateMachine.RowBytes"/>
    public long RowBytes => AreStored ? _byKey.Bytes : 0;

    /// <summary>The earliest time; <see cref="long.MaxValue"/> if there is no row.</summary>
    /// <remarks>Without rows, it writes nothing. Several threads may read the store of entities at once.</remarks>
    public long FirstAtMs => Count == 0 ? long.MaxValue : _firstAtMs ??= _byTime.FindFirst(Line).Number;

    /// <summary>Copies them in constant time.</summary>
    public TimedRows Copy() => new() { _byKey = _byKey.Copy(), _byTime = _byTime.Copy() };

    /// <inheritdoc cref="StoredMap.Freeze"/>
    public void Freeze()
    {
        if (AreStored)
        {
            _byKey.Freeze();
            _byTime.Map.Freeze();
        }
    }

    public void AddIfCold(byte[] key, List<(IRowsOnDisk Rows, byte[] Key)> into) => _byKey.AddIfCold(key, into);

    public bool TryGet(byte[] key, out MapRow row) => _byKey.TryGet(key, out row);

    /// <summary>Lists the rows from a key on. No row may change meanwhile.</summary>
    public IEnumerable<MapRow> List(byte[] from) => _byKey.List(from);

    /// <summary>Lists the times and keys up to a time, the earliest first. No row may change meanwhile.</summary>
    public IEnumerable<(long AtMs, byte[] Key)> ListDue(long nowMs) => _byTime.ListLine(Line)
        .Select(static entry => (AtMs: entry.Number(), Key: entry.Rest.ToArray()))
        .TakeWhile(one => one.AtMs <= nowMs);

    /// <summary>Adds or replaces a row.</summary>
    public void Set(byte[] key, long atMs, byte[] value)
    {
        var found = _byKey.Find(key);
        _byKey.Set(found, atMs, value);
        Reindex(key, found.Row.IsDeleted ? null : found.Row.Version, atMs);
    }

    /// <summary>Adds a row unless there is one. Returns whether it has.</summary>
    public bool TryAdd(byte[] key, long atMs, byte[] value)
    {
        var found = _byKey.Find(key);
        if (found.Row.IsDeleted)
        {
            _byKey.Set(found, atMs, value);
            Reindex(key, formerMs: null, atMs);
        }

        return found.Row.IsDeleted;
    }

    /// <summary>Adds a row that is missing. It reads nothing from the disk.</summary>
    public void Add(byte[] key, long atMs, byte[] value)
    {
        _byKey.Add(key, atMs, value);
        Reindex(key, formerMs: null, atMs);
    }

    public void Remove(byte[] key)
    {
        if (Count > 0 && _byKey.Remove(key) is { } formerMs)
        {
            Reindex(key, formerMs, atMs: null);
        }
    }

    /// <summary>Removes some of the earliest rows up to a time. Their keys are scattered, so it reads none of them from the disk.</summary>
    public void RemoveDue(long nowMs, int countMax)
    {
        if (FirstAtMs > nowMs)
        {
            return;
        }

        foreach (var (atMs, key) in ListDue(nowMs).Take(countMax).ToList())
        {
            _byKey.RemoveUnread(key);
            Reindex(key, atMs, atMs: null);
        }
    }

    /// <summary>Begins to fill them from a whole snapshot, in the place of none.</summary>
    public Loader Load(ref WireReader reader) => new(this, new MapLoader(AreStored ? reader.FindTables() : null));

    /// <summary>Names the two maps in a head.</summary>
    public void WriteMaps(WireWriter writer, IBufferWriter<byte> head)
    {
        MapCodec.WriteCount(_byKey, writer, head);
        MapCodec.WriteCount(_byTime.Map, writer, head, isDerived: true);
    }

    public void ReadMaps(ref WireReader head)
    {
        _byKey = MapCodec.ReadFromHead(ref head);
        _byTime = new RowIndex(MapCodec.ReadFromHead(ref head));
    }

    private static IndexEntry[] ListEntries(byte[] key, long? atMs) => atMs is { } time ? [IndexEntry.InLine(Line, time, key)] : [];

    private void Reindex(byte[] key, long? formerMs, long? atMs)
    {
        _byTime.Replace(ListEntries(key, formerMs), ListEntries(key, atMs));
        if (formerMs <= _firstAtMs || atMs < _firstAtMs)
        {
            _firstAtMs = null;
        }
    }

    /// <summary>Takes rows in the order of their keys.</summary>
    public sealed class Loader(TimedRows rows, MapLoader map) : IDisposable
    {
        private byte[]? _previous;

        /// <summary>Takes the next row.</summary>
        /// <exception cref="WireFormatException">The key does not follow the last one.</exception>
        public void Append(byte[] key, long atMs, ReadOnlySpan<byte> value)
        {
            if (_previous?.SequenceCompareTo(key) >= 0 || atMs <= 0)
            {
                throw new WireFormatException("rows with times are not in order, or have no time");
            }

            map.Append(key, atMs, value);
            rows.Reindex(key, formerMs: null, atMs);
            _previous = key;
        }

        public void Finish()
        {
            var areStored = rows.AreStored;
            rows._byKey = map.Finish();
            rows.AreStored = areStored;
        }

        public void Dispose() => map.Dispose();
    }
}
