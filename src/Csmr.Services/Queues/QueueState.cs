using Csmr.Machines;
using Csmr.Machines.RowMachines;

namespace Csmr.Services.Queues;

/// <summary>
/// The rows of all queues (<see cref="QueueRow"/>), their index (<see cref="QueueList"/>), and the last number of a job or a token. A
/// <see cref="JobQueue"/> reads and changes the rows of one queue.
/// </summary>
internal sealed class QueueState : RowState
{
    /// <summary>The first byte of the header. Older snapshots begin with a smaller one.</summary>
    public const byte Format = 4;

    /// <summary>The earliest <see cref="QueueHead.FirstEndMs"/> of all queues.</summary>
    public long FirstEndMs => Index.FindFirst(QueueKeys.Ends).Number;

    /// <summary>Lists the queues for which the leader has work.</summary>
    public IEnumerable<string> ListDue(long nowMs) =>
        Index.ListUntil(QueueKeys.Ends, nowMs).Select(static entry => entry.Text());

    /// <summary>Lists the names of the queues that are not empty, from one on.</summary>
    public IEnumerable<string> ListNames(string first = "")
    {
        string? last = null;
        foreach (var (others, _) in Index.List([(byte)QueueList.Counts], QueueKeys.Of(first).List(QueueList.Counts)))
        {
            var name = others.Text();
            if (name != last)
            {
                yield return last = name;
            }
        }
    }

    /// <summary>Returns a reader for the value of a row; false if there is no such row.</summary>
    public bool TryRead(byte[] key, out WireReader reader)
    {
        var isThere = TryGet(key, out var row);
        reader = new WireReader(row.Value);
        return isThere;
    }

    /// <summary>Writes a row; null removes it.</summary>
    public void Write(byte[] key, byte[]? value) => Set(key, value);

    /// <summary>Lists the numbers and values of the rows of one kind, after a number. No row may change meanwhile.</summary>
    public IEnumerable<(long Number, ReadOnlyMemory<byte> Value)> ListRows(QueueKeys keys, QueueRow kind, long after) =>
        List(keys.Rows(kind), [.. keys.Row(kind, after), 0]).Select(static row => (ReadNumber(row.Key), row.Value));

    /// <summary>Removes the first jobs or results after a number from one side of a part, and returns their numbers.</summary>
    public List<long> RemoveRows(QueueKeys side, QueueParts part, long after, int countMax)
    {
        var kind = part switch { QueueParts.Alive => QueueRow.Alive, QueueParts.Dead => QueueRow.Dead, _ => QueueRow.Result };
        var rows = ListRows(side, kind, after).Take(countMax)
            .Select(row => (row.Number, OrderKey: kind == QueueRow.Alive ? Job.Unpack(row.Number, row.Value).OrderKey : null)).ToList();
        foreach (var (number, orderKey) in rows)
        {
            Set(side.Row(kind, number), null);
            if (kind != QueueRow.Result)
            {
                Set(side.Row(QueueRow.Content, number), null);
            }

            if (orderKey is not null)
            {
                Set(side.Turn(orderKey), null);
            }
        }

        return rows.ConvertAll(static row => row.Number);
    }

    /// <summary>Counts the rows of a queue. Only tests call it.</summary>
    public int CountRows(QueueKeys keys) => List(keys.Owner.ToArray()).Count();

    /// <summary>Finds the highest number among the rows of one kind; 0 if there are none.</summary>
    public long FindLastNumber(QueueKeys keys, QueueRow kind) => FindLastKey(keys.Rows(kind)) is { } key ? ReadNumber(key) : 0;

    public override void CheckIndexes()
    {
        base.CheckIndexes();
        var rows = ListNames().ToList().Sum(name => new QueueCheck(new JobQueue(this, name, QueueSettings.None), this).CheckRows());
        Invariant.Require(rows == List([]).Count(), "each row belongs to a queue that is not empty");
    }

    // What snapshots did not have may differ between replicas. So it begins anew at the level that stores it.
    protected override void OnRaised(int former)
    {
        if (former < Replay.QueuesCountDropped && Level >= Replay.QueuesCountDropped)
        {
            ChangeEachQueue(static queue => queue.Dropped = 0);
        }

        if (former < Levels.StoresWork && Level >= Levels.StoresWork)
        {
            ChangeEachQueue(static queue => queue.ReplaceDead([.. queue.Dead]));
        }
    }

    protected override string DescribeSecondRow(string owner) => $"queue '{owner}' has a row twice";

    protected override void WriteHeader(WireWriter writer) => writer.Raw(StateItems.Counter(Format, LastNumber));

    protected override void TakeHeader(ref WireReader reader)
    {
        SnapshotFormat.Require(ref reader, Format);
        RaiseNumber(reader.Number());
    }

    protected override void WritePlace(SortKeyReader place, WireWriter writer)
    {
        var first = place.Byte();
        var kind = QueueKeys.GetKind(first);
        writer.Byte(first);
        if (kind == QueueRow.Turn)
        {
            writer.String(place.Text());
        }
        else if (kind != QueueRow.Head)
        {
            writer.VarUInt((ulong)place.Number());
        }
    }

    protected override byte[] ReadKey(string owner, ref WireReader reader)
    {
        var first = reader.Byte();
        var keys = QueueKeys.Of(owner).OnSideOf(first);
        return QueueKeys.GetKind(first) switch
        {
            QueueRow.Head => keys.Rows(QueueRow.Head),
            QueueRow.Turn => keys.Turn(reader.String()),
            >= QueueRow.Alive and <= QueueRow.Content and var kind when reader.Number() is > 0 and var number && number <= LastNumber =>
                keys.Row(kind, number),
            _ => throw new WireFormatException("a row of a queue has a wrong place"),
        };
    }

    protected override byte[] ReadValue(byte[] key, ref WireReader reader)
    {
        var place = new SortKeyReader(key);
        place.PackedText();
        return QueueKeys.GetKind(place.Byte()) switch
        {
            QueueRow.Head => QueueHead.Read(ref reader).Pack(),
            QueueRow.Turn => OrderTurn.Read(ref reader).Pack(),
            QueueRow.Content => JobContent.Read(ref reader).Pack(),
            QueueRow.Result => JobResult.Read(place.Number(), ref reader).Pack(),
            var kind => Check(Job.Read(place.Number(), ref reader), isDead: kind == QueueRow.Dead).Pack(),
        };
    }

    /// <summary>Returns a job that was read, or throws if no queue can have it.</summary>
    public Job Check(Job job, bool isDead)
    {
        SnapshotFormat.Require(job.Token <= LastNumber && (job.Token == 0 || job.UntilMs > 0), "a job is held without an end");
        SnapshotFormat.Require(job.LeaseSeconds == 0 || job.Token > 0, "a job that nobody has is leased");
        SnapshotFormat.Require(isDead ? job is { Token: 0, UntilMs: 0, Death: > 0 } : job.Death == 0, "a dead job is held");
        return job;
    }

    protected override void AddEntries(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, List<IndexEntry> entries)
    {
        var place = new SortKeyReader(key);
        var owner = place.PackedText();
        var first = place.Byte();
        var keys = new QueueKeys(owner, QueueParts.None).OnSideOf(first);
        var reader = new WireReader(value);
        switch (QueueKeys.GetKind(first))
        {
            case QueueRow.Head:
                AddEntries(keys, QueueHead.Read(ref reader), entries);
                break;
            case QueueRow.Alive:
                AddEntries(keys, Job.Read(place.Number(), ref reader), entries);
                break;
            case QueueRow.Dead when Job.Read(place.Number(), ref reader) is var dead:
                entries.Add(ToCount(keys, QueueCount.Dead));
                entries.Add(keys.InLine(QueueList.Deaths, dead.Death, dead.Number));
                break;
            case QueueRow.Result when Job.Read(place.Number(), ref reader) is var done:
                entries.Add(ToCount(keys, QueueCount.Results));
                entries.Add(keys.InLine(QueueList.ResultEnds, done.UntilMs, done.Number));
                break;
            case QueueRow.Content when SnapshotFormat.TextOrNull(ref reader) is { } id:
                entries.Add(new IndexEntry(keys.Id(id)) { Summand = place.Number() });
                break;
            case QueueRow.Turn when OrderTurn.Read(ref reader) is { IsOffered: true } turn:
                entries.Add(keys.InLine(QueueList.Offered, ~turn.Priority, turn.Oldest));
                break;
        }
    }

    private static void AddEntries(QueueKeys keys, QueueHead head, List<IndexEntry> entries)
    {
        if (head.Limits is not null)
        {
            entries.Add(ToCount(keys, QueueCount.Limits));
        }

        if (head.FirstEndMs < long.MaxValue)
        {
            entries.Add(IndexEntry.InLine(QueueKeys.Ends, head.FirstEndMs, keys.Owner));
        }
    }

    private static void AddEntries(QueueKeys keys, Job alive, List<IndexEntry> entries)
    {
        entries.Add(ToCount(keys, QueueCount.Alive));
        if (alive.SinceMs > 0)
        {
            entries.Add(keys.InLine(QueueList.Ages, alive.SinceMs, alive.Number));
        }

        if (alive.OrderKey is { } orderKey)
        {
            entries.Add(new IndexEntry(keys.Ordered(orderKey).Number(alive.Number).Finish()));
        }

        if (alive.UntilMs != 0)
        {
            entries.Add(ToCount(keys, alive.Token > 0 ? QueueCount.Taken : QueueCount.Delayed));
            entries.Add(keys.InLine(alive.Token > 0 ? QueueList.Leases : QueueList.Delays, alive.UntilMs, alive.Number));
        }
        else if (alive.OrderKey is null)
        {
            entries.Add(keys.InLine(QueueList.Offered, ~alive.Priority, alive.Number));
        }
    }

    private static IndexEntry ToCount(QueueKeys keys, QueueCount count) => new(keys.Count(count)) { Summand = 1 };

    private static long ReadNumber(ReadOnlyMemory<byte> key) => new SortKeyReader(key[^sizeof(long)..]).Number();

    private void ChangeEachQueue(Action<JobQueue> change)
    {
        foreach (var queue in ListNames().ToList().Select(name => new JobQueue(this, name, QueueSettings.None)))
        {
            change(queue);
            queue.EndChange();
        }
    }
}
