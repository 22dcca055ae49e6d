using Csmr.Machines;
using Csmr.Workflows.Events;

namespace Csmr.Workflows.State;

/// <summary>Finds instances by their status, and work by its type or its time. All of it follows from the rows.</summary>
internal sealed class RowIndexes
{
    private OrderedMap<(WorkflowStatus Status, OrdinalKey Key), bool> _byStatus = new();
    private OrderedMap<(long DueAtMs, RowKey RowKey), bool> _due = new();
    private OrderedMap<(long DueAtMs, RowKey RowKey), bool> _expiries = new();
    private OrderedMap<(long OfferedAtMs, RowKey RowKey), bool> _stuck = new();
    private OrderedMap<(OrdinalKey Key, long DueAtMs, long Number), bool> _dueByKey = new();
    private OrderedMap<(WorkType Type, long Since, RowKey RowKey), bool> _ready = new();
    private OrderedMap<WorkType, long> _readyCounts = new();
    private long[] _statusCounts = new long[WorkflowStatuses.All.Count];

    public int StuckCount => _stuck.Count;

    /// <summary>The work that needs a person, the oldest first.</summary>
    public IEnumerable<RowKey> Stuck => _stuck.All().Select(static pair => pair.Key.RowKey);

    /// <summary>The types that have ready work, with its number.</summary>
    public IEnumerable<KeyValuePair<WorkType, long>> ReadyTypes => _readyCounts.All();

    public RowIndexes Copy() => new()
    {
        _byStatus = _byStatus.Copy(),
        _due = _due.Copy(),
        _expiries = _expiries.Copy(),
        _stuck = _stuck.Copy(),
        _dueByKey = _dueByKey.Copy(),
        _ready = _ready.Copy(),
        _readyCounts = _readyCounts.Copy(),
        _statusCounts = [.. _statusCounts],
    };

    public long Count(WorkflowStatus status) => _statusCounts[(int)status];

    public IEnumerable<string> ListKeys(WorkflowStatus status, string from) =>
        _byStatus.From((status, from)).TakeWhile(pair => pair.Key.Status == status).Select(static pair => pair.Key.Key.Text);

    /// <summary>Lists the ready work of a type, the oldest first.</summary>
    public IEnumerable<(long Since, RowKey RowKey)> ListReady(WorkType type) => _ready.From((type, 0, new RowKey("", default, 0)))
        .TakeWhile(pair => pair.Key.Type == type)
        .Select(static pair => (pair.Key.Since, pair.Key.RowKey));

    /// <summary>Finds the earliest time at which work is due; <see cref="long.MaxValue"/> if none waits.</summary>
    /// <param name="expiryDelayMs">By how much an expiry comes later than its row says.</param>
    public long FindDueTime(long expiryDelayMs) => Math.Min(
        _due.TryFirst(out var work, out _) ? work.DueAtMs : long.MaxValue,
        _expiries.TryFirst(out var expiry, out _) ? expiry.DueAtMs + expiryDelayMs : long.MaxValue);

    /// <summary>Lists the instances with due work. Expiries come last, so that a shorter time for keeping delays no timer.</summary>
    /// <inheritdoc cref="FindDueTime" path="/param"/>
    public IEnumerable<string> ListDueKeys(long nowMs, long expiryDelayMs) => _due.All().TakeWhile(pair => pair.Key.DueAtMs <= nowMs)
        .Concat(_expiries.All().TakeWhile(pair => pair.Key.DueAtMs + expiryDelayMs <= nowMs))
        .Select(static pair => pair.Key.RowKey.Key)
        .Distinct();

    /// <summary>Lists the numbers of an instance's work that is due, the earliest first.</summary>
    public IEnumerable<long> ListDue(string key, long nowMs) => _dueByKey.From((key, 0, 0))
        .TakeWhile(pair => pair.Key.Key.Text == key && pair.Key.DueAtMs <= nowMs)
        .Select(static pair => pair.Key.Number);

    public void Change(RowKey rowKey, Row? before, Row? after)
    {
        if (before is not InstanceRow old || after is not InstanceRow row || old.Status != row.Status)
        {
            Note(rowKey, before, isThere: false);
            Note(rowKey, after, isThere: true);
        }
    }

    /// <summary>Throws if the collections do not agree with the rows. Only tests call it (<see cref="IndexChecks"/>).</summary>
    public void CheckIndexes(IEnumerable<KeyValuePair<RowKey, Row>> rows)
    {
        var instances = Choose<InstanceRow>(rows).ConvertAll(static one => (one.Row.Status, (OrdinalKey)one.RowKey.Key));
        var counts = _statusCounts.Select((_, status) => instances.LongCount(one => (int)one.Status == status));
        Invariant.Require(_byStatus.HasExactly(instances), "the instances are sorted by status");
        Invariant.Require(_statusCounts.SequenceEqual(counts), "the instances of each status are counted");

        var work = Choose<WorkRow>(rows);
        var ready = work.Where(static one => one.Row.IsReady).Select(static one => (one.Row.Type, one.Row.Since, one.RowKey)).ToList();
        var types = ready.GroupBy(static one => one.Type).Select(static type => (type.Key, type.LongCount()));
        Invariant.Require(_ready.HasExactly(ready), "the ready work is sorted by type and age");
        Invariant.Require(_readyCounts.HasExactly(types), "the ready work of each type is counted");

        var waiting = work.FindAll(static one => !one.Row.IsReady);
        var due = waiting.ToLookup(static one => one.Row.Type.Kind == WorkKind.Expiry, static one => (one.Row.DueAtMs, one.RowKey));
        var dueByKey = waiting.Select(static one => ((OrdinalKey)one.RowKey.Key, one.Row.DueAtMs, one.RowKey.Number));
        Invariant.Require(_due.HasExactly(due[false]) && _expiries.HasExactly(due[true]), "all other work is sorted by time");
        Invariant.Require(_dueByKey.HasExactly(dueByKey), "all other work is also sorted by instance");

        var stuck = work.Where(static one => one.Row.Failed is { IsStuck: true }).Select(static one => (one.Row.OfferedAtMs, one.RowKey));
        Invariant.Require(_stuck.HasExactly(stuck), "the stuck work is sorted by age");
    }

    private static List<(RowKey RowKey, TRow Row)> Choose<TRow>(IEnumerable<KeyValuePair<RowKey, Row>> rows)
        where TRow : Row => [.. rows.Where(static pair => pair.Value is TRow).Select(static pair => (pair.Key, (TRow)pair.Value))];

    private static void Note<TKey>(OrderedMap<TKey, bool> index, TKey key, bool isThere)
        where TKey : struct, IComparable<TKey>
    {
        if (isThere)
        {
            index.Set(key, true);
        }
        else
        {
            index.Remove(key);
        }
    }

    private void Note(RowKey rowKey, Row? row, bool isThere)
    {
        if (row is WorkRow { Failed.IsStuck: true } stuck)
        {
            Note(_stuck, (stuck.OfferedAtMs, rowKey), isThere);
        }

        switch (row)
        {
            case InstanceRow instance:
                Note(_byStatus, (instance.Status, rowKey.Key), isThere);
                _statusCounts[(int)instance.Status] += isThere ? 1 : -1;
                break;
            case WorkRow { IsReady: true } work:
                Note(_ready, (work.Type, work.Since, rowKey), isThere);
                CountReady(work.Type, isThere ? 1 : -1);
                break;
            case WorkRow work:
                Note(work.Type.Kind == WorkKind.Expiry ? _expiries : _due, (work.DueAtMs, rowKey), isThere);
                Note(_dueByKey, (rowKey.Key, work.DueAtMs, rowKey.Number), isThere);
                break;
        }
    }

    private void CountReady(WorkType type, int change)
    {
        _readyCounts.TryGet(type, out var count);
        if (count + change > 0)
        {
            _readyCounts.Set(type, count + change);
        }
        else
        {
            _readyCounts.Remove(type);
        }
    }
}
