using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Workflows.Events;

namespace Csmr.Workflows.State;

/// <summary>The rows of all instances, and their messages.</summary>
internal sealed class WorkflowState
{
    private const int NumberBitsPerMs = 10;

    // The objects of a row, and its places in the indexes.
    private const int OtherBytes = 240;

    private OrderedMap<RowKey, Row> _rows = new();

    public RowIndexes Indexes { get; private init; } = new();

    public Outbox Outbox { get; init; } = new();

    public long LastNumber { get; set; }

    public ChosenSettings Chosen { get; set; }

    /// <summary>If this is set, it gets each row that is replaced; null for a row key that had none.</summary>
    public List<(RowKey RowKey, Row? Row)>? Replaced { get; set; }

    public int Count => _rows.Count;

    /// <summary>About the memory of all rows.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns about the time at which a number was drawn.</summary>
    public static long ToTimeMs(long number) => number >> NumberBitsPerMs;

    /// <summary>
    /// Numbers follow the time. So a cluster that starts from a backup repeats no token that a worker still has, and the numbers of
    /// moved keys sort with the others.
    /// </summary>
    public long NextNumber(long nowMs) => LastNumber = Math.Max(LastNumber + 1, nowMs << NumberBitsPerMs);

    /// <summary>Copies it in constant time.</summary>
    public WorkflowState Copy() => new()
    {
        _rows = _rows.Copy(),
        Indexes = Indexes.Copy(),
        Outbox = Outbox.Copy(),
        LastNumber = LastNumber,
        Chosen = Chosen,
        Bytes = Bytes,
    };

    public Row? Find(RowKey rowKey) => _rows.TryGet(rowKey, out var row) ? row : null;

    public InstanceRow? FindInstance(string key) => (InstanceRow?)Find(new RowKey(key, Table.Instance, 0));

    public IEnumerable<KeyValuePair<RowKey, Row>> ListFrom(string key) => _rows.From(new RowKey(key, Table.Instance, 0));

    /// <summary>Lists the rows of one table of an instance.</summary>
    public IEnumerable<(long Number, TRow Row)> List<TRow>(string key, Table table, long from = 0)
        where TRow : Row =>
        _rows.From(new RowKey(key, table, from))
            .TakeWhile(pair => pair.Key.Table == table && pair.Key.Key == key)
            .Select(static pair => (pair.Key.Number, (TRow)pair.Value));

    /// <summary>Writes a row; null removes it.</summary>
    public void Set(RowKey rowKey, Row? row)
    {
        Row? before;
        _ = row is null ? _rows.Remove(rowKey, out before) : _rows.Set(rowKey, row, out before);
        Indexes.Change(rowKey, before, row);
        Bytes += Measure(rowKey, row) - Measure(rowKey, before);
        Replaced?.Add((rowKey, before));
    }

    /// <summary>Removes the rows of an instance. Its messages stay.</summary>
    public void Remove(string key, Func<RowKey, Row, bool>? isMeant = null)
    {
        foreach (var (rowKey, row) in ListFrom(key).TakeWhile(pair => pair.Key.Key == key).ToList())
        {
            if (isMeant?.Invoke(rowKey, row) ?? true)
            {
                Set(rowKey, null);
            }
        }
    }

    /// <summary>Removes rows of one table of an instance.</summary>
    public void Remove(string key, Table table, Func<Row, bool>? isMeant = null)
    {
        foreach (var (number, _) in List<Row>(key, table).Where(one => isMeant?.Invoke(one.Row) ?? true).ToList())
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

    private static int Measure(RowKey rowKey, Row? row) => row is null ? 0 : OtherBytes + TextBytes.Of(rowKey.Key) + row switch
    {
        EventRow happened => happened.Json.Length,
        WorkRow work => work.Event.Length + TextBytes.Of(work.Failed?.Reason),
        InstanceRow instance => TextBytes.Of(instance.Name) + TextBytes.Of(instance.CustomStatus) + TextBytes.Of(instance.Span),
        _ => 0,
    };
}
