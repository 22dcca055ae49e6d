using Csmr.Machines;
using Csmr.Machines.RowMachines;
using Csmr.Services.Leases;

namespace Csmr.Services.Schedules;

/// <summary>The schedules, and the last token. The owner of a row is a queue, and its place is the name of a schedule.</summary>
internal sealed class ScheduleState : RowState
{
    public const byte Format = 1;

    // Q2: runs that are too late stay in front until the leader has planned them again. That is a write, so it wakes waiting workers.
    private const int PassedMax = 1000;

    // The lists of the index. Each key has the parts that are named here.
    private static readonly byte[] Counts = [1]; // queue
    private static readonly byte[] Problems = [2]; // queue
    private static readonly byte[] ToTake = [3]; // queue, time, name
    private static readonly byte[] ToPlan = [4]; // time, queue, name
    private static readonly byte[] ByDueTime = [5]; // queue, time, name

    /// <summary>The earliest <see cref="GetPlanTime"/>.</summary>
    public long FirstPlanAtMs => Index.FindFirst(ToPlan).Number;

    /// <summary>
    /// From when the leader has to compute a time for a schedule: it has none, or its run is too late and no worker has it.
    /// </summary>
    public long GetPlanTime(Schedule schedule)
    {
        var skipsLateAttempts = Level >= Replay.SkipsLateAttempts;
        return schedule.DueMs == 0 ? schedule.UntilMs
            : schedule.Missed != MissedRuns.Skip || (schedule.Attempts > 0 && !skipsLateAttempts) ? long.MaxValue
            : Math.Max(
                LeaseTime.After(schedule.GraceSeconds, schedule.DueMs),
                skipsLateAttempts && schedule.Token > 0 ? schedule.UntilMs : 0);
    }

    public Schedule? Find(string queue, string name) => TryGet(ToKey(queue, name), out var row) ? ScheduleCodec.Unpack(row.Value) : null;

    /// <summary>Adds or changes a schedule; null removes it.</summary>
    public void Set(string queue, string name, Schedule? schedule) =>
        Set(ToKey(queue, name), schedule is null ? null : ScheduleCodec.Pack(schedule));

    /// <summary>Lists the schedules of a queue from a name on.</summary>
    public IEnumerable<(string Name, Schedule Schedule)> ListSchedules(string queue, string first)
    {
        var parts = BeginKey(queue).Finish();
        return List(parts, ToKey(queue, first))
            .Select(row => (new SortKeyReader(row.Key[parts.Length..]).Text(), ScheduleCodec.Unpack(row.Value)));
    }

    /// <summary>Lists the queues from a name on, with the numbers of their schedules.</summary>
    public IEnumerable<(string Queue, long Count)> ListQueues(string first) =>
        Index.List(Counts, ToParts(Counts, first)).Select(static one => (one.Others.Text(), one.Count));

    /// <summary>Finds the name of the schedule whose run has been ready longest, and is not too late; null if there is none.</summary>
    public string? FindReady(string queue, long nowMs) => Index.ListUntil(ToParts(ToTake, queue), nowMs)
        .Take(Level >= Levels.StoresWork ? PassedMax : int.MaxValue)
        .Select(static entry => entry.Text())
        .FirstOrDefault(name => Find(queue, name) is { } schedule && (schedule.IsExtraNext || GetPlanTime(schedule) > nowMs));

    /// <summary>Lists the schedules for which the leader has to compute a time.</summary>
    public IEnumerable<(string Queue, string Name, Schedule Schedule)> FindUnplanned(long nowMs) => Index.ListUntil(ToPlan, nowMs)
        .Select(static entry => (Queue: entry.Text(), Name: entry.Text()))
        .Select(one => (one.Queue, one.Name, Find(one.Queue, one.Name)!));

    public IEnumerable<QueueFigures> ListFigures(long nowMs) => ListQueues("").Select(one => new QueueFigures(
        one.Count,
        Index.GetSum(ToParts(Problems, one.Queue)),
        Index.ListUntil(ToParts(ByDueTime, one.Queue), nowMs)
            .Select(entry => Find(one.Queue, entry.Text())!.GetLateMs(nowMs))
            .FirstOrDefault(static lateMs => lateMs > 0)));

    protected override void OnRaised(int former)
    {
        if (former < Replay.SkipsLateAttempts)
        {
            RebuildIndex();
        }
    }

    protected override string DescribeSecondRow(string owner) => "a schedule is there twice";

    protected override void WriteHeader(WireWriter writer) => writer.Raw(StateItems.Counter(Format, LastNumber));

    protected override void TakeHeader(ref WireReader reader)
    {
        SnapshotFormat.Require(ref reader, Format);
        RaiseNumber(SnapshotFormat.NotNegative(ref reader));
    }

    protected override void WritePlace(SortKeyReader place, WireWriter writer) => writer.String(place.Text());

    protected override byte[] ReadKey(string owner, ref WireReader reader) => ToKey(owner, reader.String());

    protected override byte[] ReadValue(byte[] key, ref WireReader reader)
    {
        var schedule = ScheduleCodec.Read(ref reader);
        var isRight = schedule is { Missed: <= MissedRuns.All, Body.Kind: ValueKind.Null or ValueKind.Json };
        SnapshotFormat.Require(isRight && schedule.Token <= LastNumber, "a schedule has a wrong member");
        return ScheduleCodec.Pack(schedule);
    }

    protected override void AddEntries(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, List<IndexEntry> entries)
    {
        var schedule = ScheduleCodec.Unpack(value);
        var queue = new SortKeyReader(key).PackedText().Span;
        var name = key.Span[queue.Length..];
        entries.Add(new IndexEntry([.. Counts, .. queue]) { Summand = 1 });
        if (schedule.Problem is not null)
        {
            entries.Add(new IndexEntry([.. Problems, .. queue]) { Summand = 1 });
        }

        if (schedule.ReadyAtMs < long.MaxValue)
        {
            entries.Add(IndexEntry.InLine([.. ToTake, .. queue], schedule.ReadyAtMs, name));
            entries.Add(IndexEntry.InLine([.. ByDueTime, .. queue], schedule.IsExtraNext ? schedule.ExtraMs : schedule.DueMs, name));
        }

        if (GetPlanTime(schedule) is < long.MaxValue and var planAtMs)
        {
            entries.Add(IndexEntry.InLine(ToPlan, planAtMs, key.Span));
        }
    }

    private static byte[] ToKey(string queue, string name) => BeginKey(queue).Text(name).Finish();

    private static byte[] ToParts(byte[] list, string queue) => SortKey.Begin(list).Text(queue).Finish();
}
