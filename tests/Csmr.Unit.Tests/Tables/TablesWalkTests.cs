using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;
using Csmr.Services;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Changes;
using Csmr.Unit.Tests.Replication;

namespace Csmr.Unit.Tests.Tables;

/// <summary>TB1 to TB7 for <c>kv</c> and <c>log</c>. The walks of entities have a replica on disk too (<see cref="FollowedGroup"/>).</summary>
public sealed class TablesWalkTests
{
    private static readonly Value Id = Value.Of("restore");
    private static readonly Value Large = Value.OfJson([.. Enumerable.Repeat((byte)'1', 1000)]);

    [Fact]
    public void ReplicaOnDisk_AfterEachTrouble_AnswersAsOneInMemory() => Assert.Equal(
        ["crashed", "failed read", "failed snapshot", "received", "restored", "saved", "spilled"],
        FurtherSeeds.Run(Enumerable.Range(1, 8), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void ReplicaOnDisk_WithFurtherSeeds_AnswersAsOneInMemory() =>
        Assert.All(FurtherSeeds.Run(FurtherSeeds.After(8, seeds: 60), Walk), static seen => Assert.Contains("saved", seen));

    [Fact]
    public void Snapshot_WritesOnlyTheHeadAndTheChanges_AndTakesThemOutOfMemory()
    {
        var (machine, disk, tables) = FillStore();
        var written = disk.WrittenBytes;
        Submit(machine, "put", Value.Of("key-7"), Value.OfJson("8"u8.ToArray()));
        Assert.InRange(MemoryUsage.Of(machine).Rows, 1, 100);

        var catalog = tables.Save(machine.CaptureHead(), tables.Mark);

        Assert.InRange(disk.WrittenBytes - written, catalog.HeadBytes, 2 * catalog.HeadBytes);
        Assert.InRange(catalog.StateBytes, 100_000, 120_000);
        Assert.Equal(0, MemoryUsage.Of(machine).Rows);
        disk.ReadsLeft = 0;
        Assert.Throws<TablesException>(() => Submit(machine, "get", Value.Of("key-7")));
    }

    [Theory]
    [InlineData(Levels.StoresWork - 1, true)]
    [InlineData(Levels.StoresWork, false)]
    public void ExpiryTimes_AreInTheHead_WhileThePreviousReleaseMayComeBack(int level, bool areInHead)
    {
        var machine = Create(ShippedMachines.Catalog.Find("kv")!);
        var group = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        machine.Apply(machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(1, group)), replies: null);
        for (var key = 0; key < 1000; key++)
        {
            Submit(machine, "put", Value.Of($"key-{key}"), Large);
            Submit(machine, "touch", Value.Of($"key-{key}"), Value.Of(60));
        }

        var tables = new ReplicaTables(new MemoryTables(), new RowCache(bytesMax: 0), DiskReplica.IgnoreLeaks());
        var catalog = tables.Save(machine.CaptureHead(), tables.Mark);

        Assert.Equal(areInHead, catalog.HeadBytes > 10_000);
        Assert.Equal(areInHead, MemoryUsage.Of(machine).Data > 0);
        Assert.Equal(machine.TimeMs + 60_000, machine.FindDueTime());
    }

    [Fact]
    public void FailedRead_ThatAHandlerHasCaught_StillStopsTheReplica()
    {
        var (machine, disk, tables) = FillStore();
        disk.ReadsLeft = 0;
        var reads = new WireWriter();
        CommandBatch.WriteReads([TransferOperations.UsageQuery.ToArray()], reads);

        machine.Read(reads.ToArray());

        Assert.Throws<TablesException>(tables.RequireIntact);
        Assert.Throws<TablesException>(() => tables.Save(machine.CaptureHead(), tables.Mark));
    }

    [Fact]
    public void Scans_ThatKeepPassingDeletionsInMemory_AskForOneSnapshot()
    {
        const int Deleted = 90;
        var (machine, _, tables) = Fill("kv", static (store, row) => Submit(store, "put", Value.Of($"{row:d3}"), Large));
        for (var row = 0; row < Deleted; row++)
        {
            Submit(machine, "delete", Value.Of($"{row:d3}"));
        }

        var passed = 0;
        for (; !tables.HasSlowChanges && passed < 2_000_000; passed += Deleted)
        {
            Submit(machine, "range", Value.Of("0"), Value.Of("a"), Value.Of(1));
        }

        tables.Save(machine.CaptureHead(), tables.Mark);

        Assert.InRange(passed, 900_000, 1_100_000);
        Assert.False(tables.HasSlowChanges);
    }

    [Fact]
    public void Restore_LeavesNoRowOfTheStateBefore()
    {
        var (machine, disk, tables) = FillStore();
        Submit(machine, TransferOperations.Stage, Id);
        Submit(machine, TransferOperations.Commit, Id);

        tables.Save(machine.CaptureHead(), tables.Mark);

        Assert.All(disk.Keys, static key => Assert.Equal(TableKeys.HeadMap, TableKeys.ReadMap(key)));
    }

    [Fact]
    public void Truncation_DeletesItsEntriesFromTheTables()
    {
        var (machine, disk, tables) = Fill("log", static (log, _) => Submit(log, "append", Large));
        Submit(machine, "truncate", Value.Of(91));

        tables.Save(machine.CaptureHead(), tables.Mark);

        Assert.Equal(10, disk.Keys.Count(static key => TableKeys.ReadMap(key) != TableKeys.HeadMap));
    }

    [Fact]
    public void Lease_OverManySnapshots_HoldsTwoViews_AndIsNamedUntilItsLastShareEnds()
    {
        var views = DiskReplica.IgnoreLeaks();
        var (machine, disk, tables) = FillStore(views);
        var digest = machine.Digest();
        var head = machine.CaptureHead();
        var copy = machine.Capture();
        var lease = views.Lease("a backup");
        tables.Save(head, tables.Mark);
        for (var key = 0; key < 10; key++)
        {
            Submit(machine, "delete", Value.Of($"key-{key}"));
            tables.Save(machine.CaptureHead(), tables.Mark);
        }

        var generation = tables.FindGenerationAfter(machine.AppliedUpTo)!.Value;
        var isReleased = false;
        views.NotifyWhenReleased(generation, () => isReleased = true);
        using (lease.Share())
        {
            lease.Dispose();
            Assert.Equal(digest, copy.Digest());
            Assert.Equal(["a backup"], views.ListHoldersBefore(generation));
            Assert.Equal((3, false), (disk.OpenViews, isReleased));
        }

        Assert.Equal((1, true), (disk.OpenViews, isReleased));
    }

    [Fact]
    public void Copy_WhoseViewIsRetiredBeforeItsLease_IsKeptByItsScope()
    {
        var views = DiskReplica.IgnoreLeaks();
        var (machine, disk, tables) = FillStore(views);
        var scope = views.Enter("a call");
        var copy = machine.Capture();
        tables.Save(machine.CaptureHead(), tables.Mark);
        tables.Save(machine.CaptureHead(), tables.Mark);

        var lease = views.Lease("a backup");
        scope.Dispose();

        Assert.Equal(machine.Digest(), copy.Digest());
        lease.Dispose();
        Assert.Equal(1, disk.OpenViews);
    }

    [Fact]
    public void Load_WhileASnapshotIsWritten_KeepsItsView_UntilAnotherSnapshot()
    {
        var (machine, disk, tables) = FillStore();
        var mark = tables.Mark;
        var head = machine.CaptureHead();
        var loaded = Create(ShippedMachines.Catalog.Find("kv")!);
        tables.Load(loaded);

        tables.Save(head, mark);

        Assert.Equal(machine.Digest(), loaded.Digest());
        Assert.True(tables.AwaitsSnapshot);
        tables.Save(loaded.CaptureHead(), tables.Mark);
        Assert.Equal((1, false), (disk.OpenViews, tables.AwaitsSnapshot));
    }

    [Fact]
    public void ForgottenLease_IsReported_AndKeepsItsView()
    {
        var leaks = new ConcurrentQueue<string>();
        var views = new ViewLeases(leaks.Enqueue);
        var (machine, disk, tables) = FillStore(views);
        Forget(views);
        tables.Save(machine.CaptureHead(), tables.Mark);

        GC.Collect();
        GC.WaitForPendingFinalizers();

        Assert.Equal(["a scan"], leaks);
        Assert.Equal(2, disk.OpenViews);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static void Forget(ViewLeases views) => views.Lease("a scan");
    }

    private static (ReplicatedMachine, MemoryTables, ReplicaTables) FillStore(ViewLeases? views = null) =>
        Fill("kv", static (store, key) => Submit(store, "put", Value.Of($"key-{key}"), Large), views);

    private static (ReplicatedMachine, MemoryTables, ReplicaTables) Fill(
        string type, Action<ReplicatedMachine, int> add, ViewLeases? views = null)
    {
        var machine = Create(ShippedMachines.Catalog.Find(type)!);
        for (var row = 0; row < 100; row++)
        {
            add(machine, row);
        }

        var disk = new MemoryTables();
        var tables = new ReplicaTables(disk, new RowCache(bytesMax: 0), views ?? DiskReplica.IgnoreLeaks());
        tables.Save(machine.CaptureHead(), tables.Mark);
        return (machine, disk, tables);
    }

    private static ReplicatedMachine Create(IStateMachineType type) => new(type, MachineSettings.Defaults(type.Definition));

    private static Entry Pack(ReplicatedMachine machine, string call, params Value[] arguments)
    {
        var id = new RequestId(new SessionId(7, 7), machine.AppliedUpTo.Number + 1, 0);
        var command = new Command(id, machine.TimeMs + 1000, id.Sequence, false, TransferOperations.Pack(call, arguments));
        return new Entry(machine.TimeMs, [FollowedGroup.Pack(command)]);
    }

    private static void Submit(ReplicatedMachine machine, string call, params Value[] arguments) =>
        machine.Apply(machine.AppliedUpTo.Next, Pack(machine, call, arguments), replies: null);

    private static HashSet<string> Walk(int seed)
    {
        var type = ShippedMachines.Catalog.Find(seed % 2 == 0 ? "kv" : "log")!;
        var history = new CommandHistory(type, seed);
        var inMemory = Create(type);
        var onDisk = new DiskReplica(() => Create(type), seed);
        var waiting = new Queue<(string Call, Value[] Arguments)>();
        var first = GroupConfiguration.Initial([new Member(new ReplicaId(0))]);

        // Some stores have expiry times before these can be on disk.
        var raisedAt = seed % 4 == 0 ? 300 : 0;
        Apply(Entry.Read(Entry.Pack(1, first.Raised(Levels.Floor, MachineDefinition.FirstVersion))));
        for (var step = 0; step < 600; step++)
        {
            if (step == raisedAt)
            {
                Apply(Entry.Read(Entry.Pack(inMemory.TimeMs, first.Raised(Levels.Newest, MachineDefinition.FirstVersion))));
            }

            _ = history.Learn(Apply(history.Next())).Count();
            if (history.Chance(10))
            {
                onDisk.Receive(history.Chance(500) ? inMemory : Settled(onDisk));
            }

            if (history.Chance(100))
            {
                GoOnRestoring();
            }
        }

        onDisk.RequireSame(inMemory);
        return onDisk.Seen;

        List<byte[]> Apply(Entry entry)
        {
            var replies = new List<byte[]>();
            inMemory.Apply(inMemory.AppliedUpTo.Next, entry, replies);
            onDisk.Follow(inMemory, entry, replies);
            return replies;
        }

        // The steps of a restore are far apart, so snapshots have a staged state.
        void GoOnRestoring()
        {
            if (waiting.TryDequeue(out var next))
            {
                Apply(Pack(inMemory, next.Call, next.Arguments));
                onDisk.Seen.UnionWith(waiting.Count == 0 ? ["restored"] : []);
                return;
            }

            Apply(Pack(inMemory, TransferOperations.Cut, Id));
            var parts = inMemory.TakeCuts().SelectMany(static cut => cut.Parts).ToList();
            waiting.Enqueue((TransferOperations.Stage, [Id, Value.Of(inMemory.Level)]));
            foreach (var (number, part) in parts.Index())
            {
                waiting.Enqueue((TransferOperations.Load, [Id, Value.Of(number), Value.OfJson(part)]));
            }

            waiting.Enqueue((TransferOperations.Ready, [Id, Value.Of(parts.Count)]));
            waiting.Enqueue((TransferOperations.Commit, [Id]));
        }
    }

    private static ReplicatedMachine Settled(DiskReplica replica)
    {
        replica.Disk.ReadsLeft = long.MaxValue;
        return replica.Machine;
    }
}
