using System.Runtime.InteropServices;
using Csmr.Machines.Maps;
using Csmr.Machines.Messages;

namespace Csmr.Machines.RowMachines;

/// <summary>
/// The state of a <see cref="RowMachine{TState}"/>: a few numbers, which are its <em>header</em>, and rows. A subclass gives their form.
/// </summary>
/// <remarks>
/// The key of a row is a <see cref="SortKey"/>. It begins with the key of the calls that change the row, its <em>owner</em>, such as the id
/// of a workflow. The other parts are its <em>place</em>, such as "event 7 of the history". So the rows of an owner are neighbours, and a
/// move of keys takes them together. The value is bytes, because the row may be on disk. Each change passes <see cref="Set"/>, which keeps
/// the index, and records the former row while a call may still be rolled back.
/// </remarks>
public abstract class RowState
{
    private const int RemovedAtOnce = 1000;

    private readonly List<IndexEntry> _before = [];
    private readonly List<IndexEntry> _after = [];
    private long _changes;

    /// <summary>The level of its group, which decides the forms that it reads.</summary>
    public int Level { get; internal set; }

    /// <summary>The last number that it has drawn. It never goes back.</summary>
    public long LastNumber { get; protected internal set; }

    public Outbox Outbox { get; private set; } = new();

    public RowIndex Index { get; internal set; } = new(new StoredMap());

    internal StoredMap Rows { get; set; } = new();

    /// <summary>Null unless the running update may be rolled back.</summary>
    internal RowUndo? Undo { get; set; }

    /// <summary>Whether its snapshots, items and images have the outbox. Otherwise that stays empty.</summary>
    protected internal virtual bool SendsMessages => false;

    /// <summary>Begins the key of a row.</summary>
    public static SortKey BeginKey(string owner) => SortKey.Begin().Text(owner);

    /// <summary>Draws a number.</summary>
    public long DrawNumber() => ++LastNumber;

    /// <summary>Raises the last number to a given one, unless it is higher.</summary>
    public void RaiseNumber(long last) => LastNumber = Math.Max(LastNumber, last);

    /// <summary>Removes all rows of an owner. Its messages stay.</summary>
    public void RemoveAll(string owner)
    {
        var parts = BeginKey(owner).Finish();
        var from = parts;
        while (List(parts, from).Take(RemovedAtOnce).Select(static row => row.Key.ToArray()).ToList() is [.., var last] keys)
        {
            keys.ForEach(key => Set(key, null));
            from = last;
        }
    }

    /// <summary>Throws if the index does not follow from the rows. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public virtual void CheckIndexes()
    {
        var entries = new List<IndexEntry>();
        foreach (var row in Rows.List([]))
        {
            AddEntries(row.Key, row.Value, entries);
        }

        Index.RequireExactly(entries);
    }

    /// <summary>Copies it, but none of its rows. The copy is only for reading, and another thread needs a lease for that (TB9).</summary>
    internal RowState Copy()
    {
        var copy = (RowState)MemberwiseClone();
        copy.Rows = Rows.Copy();
        copy.Index = Index.Copy();
        copy.Outbox = Outbox.Copy();
        copy.Undo = null;
        return copy;
    }

    /// <summary>Replaces the entries of a row in the index.</summary>
    internal void Reindex(byte[] key, ReadOnlyMemory<byte>? before, byte[]? after)
    {
        _before.Clear();
        _after.Clear();
        if (before is { } former)
        {
            AddEntries(key, former, _before);
        }

        if (after is not null)
        {
            AddEntries(key, after, _after);
        }

        Index.Replace(CollectionsMarshal.AsSpan(_before), CollectionsMarshal.AsSpan(_after));
    }

    /// <summary>Says why an item is refused whose row is there already. A refusal is kept as an answer, so the text must stay.</summary>
    protected internal abstract string DescribeSecondRow(string owner);

    protected internal abstract void WriteHeader(WireWriter writer);

    /// <summary>Joins a header with the own one: of each counter, the larger value stays.</summary>
    protected internal abstract void TakeHeader(ref WireReader reader);

    /// <summary>Writes the part of the header that calls without a key change, for their rollback.</summary>
    protected internal virtual void SaveSettings(WireWriter writer)
    {
    }

    protected internal virtual void PutBackSettings(ref WireReader reader)
    {
    }

    /// <summary>Follows a change of <see cref="Level"/>.</summary>
    protected internal virtual void OnRaised(int former)
    {
    }

    /// <summary>Writes the place of a row as snapshots have it. Any thread may call it.</summary>
    protected internal abstract void WritePlace(SortKeyReader place, WireWriter writer);

    /// <summary>Reads the place of a row, and returns its key.</summary>
    protected internal abstract byte[] ReadKey(string owner, ref WireReader reader);

    /// <summary>Reads and checks a value. Snapshots do not have its length.</summary>
    protected internal abstract byte[] ReadValue(byte[] key, ref WireReader reader);

    /// <summary>Writes a row; null removes it.</summary>
    protected internal void Set(byte[] key, byte[]? value)
    {
        var found = Rows.Find(key);
        var before = found.Row.IsDeleted ? default(ReadOnlyMemory<byte>?) : found.Row.Value;
        Undo?.Record(key, before);
        _changes++;
        Reindex(key, before, value);
        if (value is null)
        {
            Rows.Remove(key);
        }
        else
        {
            Rows.Set(found, MapRow.Plain, value);
        }
    }

    /// <summary>Builds the index again, because the rows add other entries from now on.</summary>
    protected void RebuildIndex()
    {
        Index = new RowIndex(new StoredMap());
        foreach (var row in Rows.List([]))
        {
            Reindex(row.Key.ToArray(), before: null, row.Value.ToArray());
        }
    }

    /// <summary>Adds the entries that the index has for a row.</summary>
    protected abstract void AddEntries(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, List<IndexEntry> entries);

    /// <summary>Finds a row. Its memory is valid until the next change.</summary>
    protected bool TryGet(byte[] key, out MapRow row) => Rows.TryGet(key, out row);

    /// <summary>Finds the key of the last row that begins with some parts; null if there is none.</summary>
    protected byte[]? FindLastKey(byte[] parts) =>
        Rows.List(parts, SortKey.EndOf(parts), isDescending: true).Select(static row => row.Key.ToArray()).FirstOrDefault();

    /// <summary>Lists the rows whose keys begin with some parts. No row may change meanwhile.</summary>
    /// <param name="parts">The first parts.</param>
    /// <param name="from">The first key, if the list is to begin later.</param>
    protected IEnumerable<MapRow> List(byte[] parts, byte[]? from = null)
    {
        var changes = _changes;
        foreach (var row in Rows.List(from ?? parts, SortKey.EndOf(parts)))
        {
            yield return row;
            if (changes != _changes)
            {
                throw new InvalidOperationException("A row has changed while the rows were listed.");
            }
        }
    }
}
