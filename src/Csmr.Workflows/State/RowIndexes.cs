using Csmr.Machines.RowMachines;
using Csmr.Workflows.Events;

namespace Csmr.Workflows.State;

/// <summary>Finds instances by their status, and work by its type or its time.</summary>
internal readonly struct RowIndexes(RowIndex index)
{
    // The first part of each list, and its other parts. Tables store them.
    private static readonly byte[] ByStatus = [1]; // status, key of the row
    private static readonly byte[] StatusCounts = [2]; // status
    private static readonly byte[] Due = [3]; // time, key of the row
    private static readonly byte[] Expiries = [4]; // time, key of the row
    private static readonly byte[] DueByKey = [5]; // instance, time, number
    private static readonly byte[] Ready = [6]; // type, since, key of the row
    private static readonly byte[] ReadyCounts = [7]; // type
    private static readonly byte[] StuckWork = [8]; // first offer, key of the row
    private static readonly byte[] StuckCounts = [9];

    public long StuckCount => index.GetSum(StuckCounts);

    /// <summary>The work that needs a person, the oldest first.</summary>
    public IEnumerable<RowKey> Stuck => ListTimed(StuckWork).Select(static one => one.RowKey);

    /// <summary>The types that have ready work, with its number.</summary>
    public IEnumerable<(WorkType Type, long Count)> ReadyTypes => index.List(ReadyCounts)
        .Select(static one => (new WorkType((WorkKind)one.Others.Byte(), one.Others.Text(), one.Others.Text()), one.Count));

    public static void AddEntries(ReadOnlySpan<byte> key, Row row, List<IndexEntry> entries)
    {
        switch (row)
        {
            case InstanceRow instance:
                entries.Add(new IndexEntry(Begin(ByStatus, instance.Status).Parts(key).Finish()));
                entries.Add(new IndexEntry(Begin(StatusCounts, instance.Status).Finish()) { Summand = 1 });
                break;
            case WorkRow { IsReady: true } work:
                entries.Add(IndexEntry.InLine(Pack(Ready, work.Type), work.Since, key));
                entries.Add(new IndexEntry(Pack(ReadyCounts, work.Type)) { Summand = 1 });
                break;
            case WorkRow work:
                var byKey = SortKey.Begin(DueByKey).Parts(key[..^RowKey.PlaceBytes]).Number(work.DueAtMs).Parts(key[^sizeof(long)..]);
                entries.Add(new IndexEntry(byKey.Finish()));
                entries.Add(IndexEntry.InLine(work.Type.Kind == WorkKind.Expiry ? Expiries : Due, work.DueAtMs, key));
                break;
        }

        if (row is WorkRow { Failed.IsStuck: true } stuck)
        {
            entries.Add(IndexEntry.InLine(StuckWork, stuck.OfferedAtMs, key));
            entries.Add(new IndexEntry(StuckCounts) { Summand = 1 });
        }
    }

    public long Count(WorkflowStatus status) => index.GetSum(Begin(StatusCounts, status).Finish());

    public IEnumerable<string> ListKeys(WorkflowStatus status, string from) =>
        index.List(Begin(ByStatus, status).Finish(), Begin(ByStatus, status).Text(from).Finish()).Select(static one => one.Others.Text());

    /// <summary>Lists the ready work of a type, the oldest first.</summary>
    public IEnumerable<(long Since, RowKey RowKey)> ListReady(WorkType type) => ListTimed(Pack(Ready, type));

    /// <summary>Finds the earliest time at which work is due; <see cref="long.MaxValue"/> if none waits.</summary>
    /// <param name="expiryDelayMs">By how much an expiry comes later than its row says.</param>
    public long FindDueTime(long expiryDelayMs) => Math.Min(
        index.FindFirst(Due).Number,
        index.ListLine(Expiries).Select(entry => entry.Number() + expiryDelayMs).FirstOrDefault(long.MaxValue));

    /// <summary>Lists the instances with due work. Expiries come last, so that a shorter time for keeping delays no timer.</summary>
    /// <inheritdoc cref="FindDueTime" path="/param"/>
    public IEnumerable<string> ListDueKeys(long nowMs, long expiryDelayMs) => ListTimed(Due).TakeWhile(one => one.At <= nowMs)
        .Concat(ListTimed(Expiries).TakeWhile(one => one.At + expiryDelayMs <= nowMs))
        .Select(static one => one.RowKey.Key)
        .Distinct();

    /// <summary>Lists the numbers of an instance's work that is due, the earliest first.</summary>
    public IEnumerable<long> ListDue(string key, long nowMs) => index.List(SortKey.Begin(DueByKey).Text(key).Finish())
        .Select(static one => (AtMs: one.Others.Number(), Number: one.Others.Number()))
        .TakeWhile(one => one.AtMs <= nowMs)
        .Select(static one => one.Number);

    private static SortKey Begin(byte[] list, WorkflowStatus status) => SortKey.Begin(list).Byte((byte)status);

    private static byte[] Pack(byte[] list, WorkType type) =>
        SortKey.Begin(list).Byte((byte)type.Kind).Text(type.Name).Text(type.Version).Finish();

    private IEnumerable<(long At, RowKey RowKey)> ListTimed(byte[] line) =>
        index.ListLine(line).Select(static entry => (entry.Number(), new RowKey(entry.Text(), (Table)entry.Byte(), entry.Number())));
}
