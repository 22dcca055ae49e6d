using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Machines.RowMachines;
using Csmr.Workflows.Events;

namespace Csmr.Workflows.State;

/// <summary>The rows of all instances, and their messages.</summary>
/// <remarks>The header is the format and the last number. In format 2, the chosen settings follow. A place is a table and a number.</remarks>
internal sealed class WorkflowState : RowState
{
    private const int NumberBitsPerMs = 10;
    private const byte Format = 1;
    private const byte FormatWithSettings = 2;

    // The row of the instance that a call works on. The rules change it at each event, and it may have a status of a mebibyte. So only
    // its first change is stored at once, which gives it its place in an image. The others wait for EndCall.
    private (string? Key, InstanceRow? Row, int Changes) _instance;

    public RowIndexes Indexes => new(Index);

    public ChosenSettings Chosen { get; set; }

    protected override bool SendsMessages => true;

    /// <summary>Returns about the time at which a number was drawn.</summary>
    public static long ToTimeMs(long number) => number >> NumberBitsPerMs;

    /// <summary>
    /// Numbers follow the time. So a cluster that starts from a backup repeats no token that a worker still has, and the numbers of
    /// moved keys sort with the others.
    /// </summary>
    public long NextNumber(long nowMs) => LastNumber = Math.Max(LastNumber + 1, nowMs << NumberBitsPerMs);

    public Row? Find(RowKey rowKey) => TryGet(rowKey.Pack(), out var row) ? Row.Read(rowKey.Table, row.Value, Level) : null;

    public InstanceRow? FindInstance(string key)
    {
        if (_instance.Key != key)
        {
            EndCall();
            _instance = (key, (InstanceRow?)Find(new RowKey(key, Table.Instance, 0)), Changes: 0);
        }

        return _instance.Row;
    }

    public void SetInstance(string key, InstanceRow row)
    {
        FindInstance(key);
        if (_instance.Changes == 0)
        {
            Set(new RowKey(key, Table.Instance, 0), row);
        }

        _instance = (key, row, _instance.Changes + 1);
    }

    /// <summary>Stores the row of the instance, and forgets it. Each call must end with it.</summary>
    public void EndCall()
    {
        var (key, row, changes) = _instance;
        _instance = default;
        if (changes > 1)
        {
            Set(new RowKey(key!, Table.Instance, 0), row);
        }
    }

    /// <summary>Lists the rows of one table of an instance.</summary>
    public IEnumerable<(long Number, TRow Row)> List<TRow>(string key, Table table, long from = 0)
        where TRow : Row =>
        List(BeginKey(key).Byte((byte)table).Finish(), new RowKey(key, table, from).Pack())
            .Select(row => (RowKey.ReadNumber(row.Key), (TRow)Row.Read(table, row.Value, Level)));

    /// <summary>Writes a row that is no instance; null removes it.</summary>
    public void Set(RowKey rowKey, Row? row) => Set(rowKey.Pack(), row?.Pack());

    /// <summary>Removes the rows of an instance. Its messages stay.</summary>
    public void Remove(string key)
    {
        EndCall();
        RemoveAll(key);
    }

    /// <summary>Removes rows of one table of an instance.</summary>
    public void Remove(string key, Table table, Func<Row, bool>? isMeant = null)
    {
        if (table == Table.Instance)
        {
            EndCall();
        }

        var meant = List<Row>(key, table).Where(one => isMeant?.Invoke(one.Row) ?? true);
        foreach (var number in meant.Select(static one => one.Number).ToList())
        {
            Set(new RowKey(key, table, number), null);
        }
    }

    /// <summary>Stores a message, also if the outbox is full.</summary>
    public void Send(string sender, Message message, long nowMs) =>
        Outbox.Add(new StoredMessage(sender, NextNumber(nowMs), nowMs, message));

    /// <summary>Finds the event that has started an instance. It is the second one of the history, or still in the inbox.</summary>
    public WorkflowEvent GetStart(string key) => WorkflowEvent.Read(
        ((EventRow?)Find(new RowKey(key, Table.History, 1)) ?? List<EventRow>(key, Table.Inbox).First().Row).Json);

    protected override string DescribeSecondRow(string owner) => $"workflow '{owner}' has a row twice";

    protected override void WriteHeader(WireWriter writer)
    {
        var hasSettings = Chosen.Number > 0;
        writer.Byte(hasSettings ? FormatWithSettings : Format);
        writer.VarUInt((ulong)LastNumber);
        if (hasSettings)
        {
            Chosen.Write(writer);
        }
    }

    protected override void TakeHeader(ref WireReader reader)
    {
        var (lastNumber, chosen) = reader.Byte() switch
        {
            Format => (reader.Number(), default),
            FormatWithSettings when Level >= Replay.EndsWorkflows => (reader.Number(), ChosenSettings.Read(ref reader)),
            _ => throw new WireFormatException("the workflows have an unknown format"),
        };
        LastNumber = Math.Max(LastNumber, lastNumber);
        Chosen = Chosen.OrLater(chosen);
    }

    protected override void SaveSettings(WireWriter writer) => Chosen.Write(writer);

    protected override void PutBackSettings(ref WireReader reader) => Chosen = ChosenSettings.Read(ref reader);

    protected override void WritePlace(SortKeyReader place, WireWriter writer)
    {
        writer.Byte(place.Byte());
        writer.VarUInt((ulong)place.Number());
    }

    protected override byte[] ReadKey(string owner, ref WireReader reader) => new RowKey(owner, (Table)reader.Byte(), reader.Number()).Pack();

    protected override byte[] ReadValue(byte[] key, ref WireReader reader) => Row.Read(RowKey.ReadTable(key), ref reader, Level).Pack();

    protected override void AddEntries(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, List<IndexEntry> entries)
    {
        if (RowKey.ReadTable(key) is (Table.Instance or Table.Work) and var table)
        {
            RowIndexes.AddEntries(key.Span, Row.Read(table, value, Level), entries);
        }
    }
}
