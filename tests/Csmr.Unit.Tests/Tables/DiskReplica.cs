using Csmr.Machines.Maps;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;

namespace Csmr.Unit.Tests.Tables;

/// <summary>
/// A replica that moves to a simulated disk, beside one in memory that gives the right answers. Its snapshots are written late, or fail. It
/// spills in the middle of calls, it crashes, and its reads fail. It keeps only the log behind its last snapshot, as a server does.
/// </summary>
/// <param name="create">Makes a machine in its first state.</param>
internal sealed class DiskReplica(Func<ReplicatedMachine> create, int seed)
{
    private readonly Random _random = new(seed);
    private readonly RowCache _cache = new(bytesMax: 64 << 10);
    private readonly List<(Slot Slot, Entry Entry, List<byte[]> Replies)> _log = [];
    private ViewLeases _views = IgnoreLeaks();
    private MemoryTables _disk = new();
    private ReplicaTables? _tables;
    private (MachineView Head, long Mark, long RowBytes)? _captured;

    // A copy that outlives snapshots, as that of a backup does, and the digest that it must have.
    private (MachineView View, ViewLease Lease, ulong Digest)? _held;

    // A peer's snapshot that the tables do not cover yet.
    private (Slot Slot, byte[] Bytes)? _received;

    public ReplicatedMachine Machine { get => field ??= create(); private set; }

    /// <summary>The cases that it has met.</summary>
    public HashSet<string> Seen { get; } = [];

    public MemoryTables Disk => _disk;

    private ReplicaTables Tables => _tables ??= new ReplicaTables(_disk, _cache, _views);

    /// <summary>A crash, or a test that fails, disposes no lease.</summary>
    public static ViewLeases IgnoreLeaks() => new(static _ => { });

    /// <summary>Executes the entry that the replica in memory has just executed, and then meets a trouble or none.</summary>
    public void Follow(ReplicatedMachine inMemory, Entry entry, List<byte[]> replies)
    {
        _log.Add((inMemory.AppliedUpTo, entry, replies));
        Survive(Execute);
        Survive(MeetTrouble);
        if (_random.Next(8) == 0)
        {
            RequireSameDue(inMemory);
            HoldOrRelease(inMemory);
        }

        if (_random.Next(16) == 0)
        {
            RequireSame(inMemory);
        }
    }

    /// <summary>TB4.</summary>
    public void RequireSame(ReplicatedMachine inMemory)
    {
        _disk.ReadsLeft = long.MaxValue;
        Assert.True(inMemory.Digest() == Machine.Digest(), $"TB4: the replicas differ at slot {inMemory.AppliedUpTo}");
    }

    /// <summary>TB7: goes on from the whole snapshot of a peer.</summary>
    public void Receive(ReplicatedMachine peer)
    {
        var file = new WireWriter();
        peer.Capture().Write(file);
        _received = (peer.AppliedUpTo, file.ToArray());
        _log.Clear();
        Restart();
        Seen.Add("received");
    }

    /// <summary>TB4, TB12: indexes are in no digest, so the work that is due is compared too.</summary>
    private void RequireSameDue(ReplicatedMachine inMemory)
    {
        var readsLeft = _disk.ReadsLeft;
        _disk.ReadsLeft = long.MaxValue;
        Assert.Equal(DescribeMessages(inMemory), DescribeMessages(Machine));

        // Each replica has its own place in a migration, and its own list of failures.
        if ((inMemory.Executor.Due.MeasureMigration() ?? Machine.Executor.Due.MeasureMigration()) is null)
        {
            Assert.Equal(inMemory.FindDueTime(), Machine.FindDueTime());
            Assert.Equal(inMemory.PackDue(long.MaxValue / 2, 4), Machine.PackDue(long.MaxValue / 2, 4));
        }

        _disk.ReadsLeft = readsLeft;
    }

    private static string[] DescribeMessages(ReplicatedMachine machine)
    {
        var outboxes = GroupOutboxes.Capture(machine);
        return
        [
            $"{GroupOutboxes.FindDueTime(machine)} {outboxes.Measure(machine.TimeMs)} {outboxes.FailingCalls}",
            .. outboxes.ListDue(machine.TimeMs).Select(static due => $"{due with { Messages = [] }} {string.Join(' ', due.Messages)}"),
        ];
    }

    /// <summary>TB9.</summary>
    private void HoldOrRelease(ReplicatedMachine inMemory)
    {
        if (_held is not var (view, lease, digest))
        {
            _held = (Machine.Capture(), _views.Lease("a backup"), inMemory.Digest());
            return;
        }

        var readsLeft = _disk.ReadsLeft;
        _disk.ReadsLeft = long.MaxValue;
        Assert.True(digest == view.Digest(), $"TB9: the copy of slot {view.Slot} has changed");
        _disk.ReadsLeft = readsLeft;
        lease.Dispose();
        _held = null;
    }

    private void Survive(Action work)
    {
        try
        {
            work();
            Tables.RequireIntact();
        }
        catch (TablesException) when (_disk.Failure is not null)
        {
            Seen.Add("failed read");
            Restart();
        }
    }

    private void Execute()
    {
        foreach (var (slot, entry, expected) in _log.Where(one => one.Slot > Machine.AppliedUpTo).ToList())
        {
            var replies = new List<byte[]>();
            Machine.FindColdRows([new Delivery(slot, entry, [])], [], _views).Read();
            using (MapRoom.Enter(new ScarceRoom(Tables, _random, Seen)))
            {
                Machine.Apply(slot, entry, replies);
            }

            Machine.TakeCuts();
            Tables.RequireIntact();
            Assert.True(expected.Select(Convert.ToHexString).SequenceEqual(replies.Select(Convert.ToHexString)), $"TB4, TB5: slot {slot}");
        }
    }

    private void MeetTrouble()
    {
        switch (_random.Next(100))
        {
            case < 20 when _captured is null:
                Capture();
                break;
            case < 30 when _captured is not null:
                Write(MemoryTables.BatchFault.None);
                break;
            case < 36 when _captured is not null:
                Write(_random.Next(2) == 0 ? MemoryTables.BatchFault.Lost : MemoryTables.BatchFault.KeptAndFailed);
                break;
            case 97:
                _disk.ReadsLeft = _random.Next(6);
                break;
            case 98:
                Seen.Add("crashed");
                Restart();
                break;
            case 99:
                // An index that is being built may meet it.
                _disk.NextBatch = MemoryTables.BatchFault.Lost;
                break;
        }
    }

    private void Capture()
    {
        var mark = Tables.Mark;
        _captured = (Machine.CaptureHead(), mark, Machine.MeasureRows());
    }

    private void Write(MemoryTables.BatchFault fault)
    {
        var (head, mark, rowBytes) = _captured!.Value;
        _captured = null;
        _disk.NextBatch = fault;
        try
        {
            // If the tables had rows that the replica does not measure, a snapshot would always be due.
            Assert.Equal(rowBytes, Tables.Save(head, mark).RowBytes);
        }
        catch (TablesException) when (_disk.Failure is null)
        {
            Seen.Add("failed snapshot");
            return;
        }

        _log.RemoveAll(one => one.Slot <= head.Slot);
        _received = null;
        Seen.Add("saved");
    }

    private void Restart()
    {
        _disk = _disk.Crash();
        _tables = null;
        _captured = null;
        _held = null;
        _views = IgnoreLeaks();
        Machine = create();
        if (_received is var (slot, bytes) && !(Tables.Catalog?.Slot >= slot))
        {
            _disk = new MemoryTables();
            _tables = null;
            using var file = new MemoryStream(bytes);
            using var room = MapRoom.Enter(new ScarceRoom(Tables, _random, Seen));
            Tables.Load(Machine, file);
        }
        else if (Tables.Catalog is not null)
        {
            Tables.Load(Machine);
        }

        Assert.True(_log.Count == 0 || _log[0].Slot <= Machine.AppliedUpTo.Next, "TB2: the tables end before the log begins");
        Execute();
    }
}
