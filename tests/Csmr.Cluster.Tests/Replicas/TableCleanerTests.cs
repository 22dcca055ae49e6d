using System.Collections.Concurrent;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Grains.Replicas.Tables;
using Csmr.Harness;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Tables;
using Csmr.Services;
using Csmr.Storage.Tables;
using Csmr.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>ER2 and TB9 on real tables, and what an erasure takes for progress.</summary>
public sealed class TableCleanerTests
{
    private const string Secret = "Qx7Zr2Vk9Wm4Jp";

    private static readonly GroupId Group = new("store");

    private readonly FakeTimeProvider _clock = new();
    private readonly ConcurrentQueue<Exception> _reports = new();

    [Fact]
    public async Task Erasure_AwaitsTheHolderOfOldRows_NamesIt_AndSeesItsProgress()
    {
        using var place = new TemporaryDirectory();
        using var store = new TableStore(place.Path, cacheBytes: 1 << 20, static _ => { });
        var views = new ViewLeases(static _ => { });
        var tables = new ReplicaTables(store.GetFolder(Group).Open(), new RowCache(bytesMax: 0), views);
        var cleaner = new TableCleaner(views, _clock, _reports.Enqueue);
        var type = ShippedMachines.Catalog.Find("kv")!;
        var machine = new ReplicatedMachine(type, MachineSettings.Defaults(type.Definition));
        Save(machine, tables, "put", Value.Of(Secret), Value.OfJson("1"u8.ToArray()));
        var backup = machine.Capture();
        var lease = views.Lease("a backup");
        Save(machine, tables, "delete", Value.Of(Secret));

        Assert.True(cleaner.EraseBefore(tables, machine.AppliedUpTo));
        Assert.Equal(["a backup"], cleaner.ListHolders());
        Assert.False(cleaner.HasProgressed());
        backup.Digest();
        Assert.True(cleaner.HasProgressed());
        await AwaitAsync(HasReportedLater);
        Assert.Contains("for a backup to release old rows", Assert.Single(_reports).Message, StringComparison.Ordinal);
        Assert.NotEmpty(FileSearch.Find(place.Path, Secret));

        lease.Dispose();

        await AwaitAsync(() => !cleaner.EraseBefore(tables, machine.AppliedUpTo));
        Assert.Empty(FileSearch.Find(place.Path, Secret));
    }

    [Fact]
    public void Snapshots_OfABusyServer_AreProgressOnlyAtFirst()
    {
        var snapshots = new SiloSnapshots();
        Assert.Equal([true, true, true, false], Take(erased: 5));
        Assert.Equal([false, false, false, false], Take(erased: 5));
        Assert.Equal([true, true, true, false], Take(erased: 9));

        List<bool> Take(long erased)
        {
            snapshots.NoteErased(Group, new Slot(erased));
            var seen = new List<bool>();
            while (seen.Count < 4 && snapshots.TryBegin(Group))
            {
                seen.Add(snapshots.IsBusyForErasure);
                snapshots.End();
            }

            return seen;
        }
    }

    private static void Save(ReplicatedMachine machine, ReplicaTables tables, string call, params Value[] arguments)
    {
        var id = new RequestId(new SessionId(7, 7), machine.AppliedUpTo.Number + 1, 0);
        var batch = new WireWriter();
        CommandBatch.Write([new Command(id, 1000, id.Sequence, false, TransferOperations.Pack(call, arguments))], batch);
        machine.Apply(machine.AppliedUpTo.Next, new Entry(0, [batch.ToArray()]), replies: null);
        tables.Save(machine.CaptureHead(), tables.Mark);
    }

    private static async Task AwaitAsync(Func<bool> condition) => Assert.True(
        await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(condition()), TestContext.Current.CancellationToken));

    private bool HasReportedLater()
    {
        _clock.Advance(TimeSpan.FromMinutes(10));
        return !_reports.IsEmpty;
    }
}
