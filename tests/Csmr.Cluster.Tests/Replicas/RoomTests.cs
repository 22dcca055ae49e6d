using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Routing;
using Csmr.Services;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>FS1 to FS3 without silos.</summary>
public sealed class RoomTests
{
    private const long Mib = 1 << 20;

    /// <summary>A new update is refused by a full server. If this fails, make sure that the update cannot add data.</summary>
    [Theory]
    [InlineData(
        "None",
        "counter.add kv.delete kv.delete-all kv.delete-all-v3 kv.delete-many kv.expire lock.release lock.renew log.truncate prng.next "
        + "queue.cancel queue.discard queue.drop-results queue.extend queue.purge queue.purge-results queue.redrive queue.redrive-all "
        + "queue.redrive-all-v3 queue.take queue.take-many registry.unregister schedule.abandon-run schedule.complete-run "
        + "schedule.extend-run schedule.pause-schedule schedule.plan-run schedule.resume-schedule schedule.run-now schedule.take-run "
        + "schedule.unschedule")]
    [InlineData("Results", "queue.abandon queue.complete queue.complete-many")]
    public void Updates_OfTheShippedMachines_ThatAFullServerExecutes_AreKnown(string need, string known)
    {
        var executed =
            from machine in ShippedMachines.Catalog.Machines.Select(static one => one.Definition)
            from operation in machine.Operations
            where operation is { Access: OperationAccess.Update, ChangesNothing: false }
            where RoomRules.FindNeed(machine, operation) == Enum.Parse<Lacks>(need)
            select $"{machine.Name}.{operation.Name}";

        Assert.Equal(known.Split(' '), executed.Distinct().Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(10_000, 1_257, null, true)]
    [InlineData(10_000, 1_256, false, true)]
    [InlineData(10_000, 1_128, true, true)]
    [InlineData(1_000_000, 50_000, null, false)]
    [InlineData(2_000, 1_900, null, false)]
    public void Disk_IsFull_IfItLacksRoomForItsSnapshotsAndAMargin(int mib, int freeMib, bool? isSevere, bool isNearlyFull)
    {
        var disk = new ServerDisk("n1");
        var space = new Space((mib - freeMib) * Mib, mib * Mib);
        disk.Note(space, new DiskNeed(800 * Mib, Growth: 100 * Mib), isWritingSnapshot: false);

        Assert.Equal((isSevere, isNearlyFull), (disk.Shortage?.IsSevere, disk.IsNearlyFull));
        Assert.Equal(isSevere is not null, disk.Fill >= 1);
        Assert.Equal(isSevere is true, disk.BytesMissingForCopy > 0);
        Assert.Equal((freeMib < 2_000, false), (disk.LacksRoomForCopy(space), disk.LacksRoomForCopy(new Space(0, 1))));
        Assert.Equal(mib <= 2_000, disk.LacksRoomForCopy(space with { UsedBytes = 0 }));
    }

    [Theory]
    [InlineData(1_500, false)]
    [InlineData(1_200, true)]
    public void Disk_WhileASnapshotIsWritten_StaysAsFullAsBefore(int freeMib, bool isFull)
    {
        var disk = new ServerDisk("n1");
        disk.Note(new Space((10_000 - freeMib) * Mib, 10_000 * Mib), new DiskNeed(1000 * Mib), isWritingSnapshot: false);
        disk.Note(new Space((10_000 - freeMib + 900) * Mib, 10_000 * Mib), new DiskNeed(1000 * Mib), isWritingSnapshot: true);

        Assert.Equal(isFull, disk.Shortage is not null);
    }

    /// <summary>The first snapshot has 100 MiB. Each MiB that the state gains stays on the disk, and the snapshot after it needs another.</summary>
    [Theory]
    [InlineData(100, 0, 1, 500)]
    [InlineData(50, 0, 1, 500)]
    [InlineData(100, 40, 1, 420)]
    [InlineData(130, 40, 1, 360)]
    [InlineData(100, 40, 3, 60)]
    public void Disk_WhileSnapshotsAreWritten_CountsWhatTheStateGains(int snapshotMib, int growthMib, int servers, int roomMib)
    {
        var disk = new ServerDisk("n1");
        var space = new Space(100 * Mib, 700 * Mib);
        disk.Note(space, new DiskNeed(100 * Mib, Growth: 0, servers), isWritingSnapshot: false);

        var need = new DiskNeed(snapshotMib * Mib, growthMib * Mib, servers);
        disk.Note(space, need, isWritingSnapshot: true);
        disk.Note(space, need, isWritingSnapshot: true);

        Assert.Equal(roomMib * Mib, disk.RoomBytes);
    }

    [Theory]
    [InlineData(400, 0)]
    [InlineData(0, 400)]
    public void Disk_WhileASnapshotIsWritten_TakesNoCopyForGrowth(int copyMibBefore, int copyMib)
    {
        var disk = new ServerDisk("n1");
        var need = new DiskNeed(400 * Mib, Copies: copyMibBefore * Mib);
        disk.Note(new Space((400 + copyMibBefore) * Mib, 1200 * Mib), need, isWritingSnapshot: false);
        Assert.Equal(400 * Mib, disk.RoomBytes);

        need = need with { Growth = 10 * Mib, Copies = copyMib * Mib };
        disk.Note(new Space((400 + copyMib) * Mib, 1200 * Mib), need, isWritingSnapshot: true);

        Assert.Equal(380 * Mib, disk.RoomBytes);
    }

    [Fact]
    public void Disk_ThatIsEnlargedDuringASnapshot_HasRoomAtOnce()
    {
        var disk = new ServerDisk("n1");
        var need = new DiskNeed(300 * Mib);
        disk.Note(new Space(300 * Mib, 700 * Mib), need, isWritingSnapshot: false);
        Assert.NotNull(disk.Shortage);

        disk.Note(new Space(400 * Mib, 2000 * Mib), need, isWritingSnapshot: true);

        Assert.Null(disk.Shortage);
        Assert.Equal(1400 * Mib, disk.RoomBytes);
    }

    /// <summary>A letter for each voter: it has room, is full, is severely full, or is down.</summary>
    [Theory]
    [InlineData("rrs", null)]
    [InlineData("rdd", null)]
    [InlineData("rfs", false)]
    [InlineData("rfd", false)]
    [InlineData("rsd", true)]
    [InlineData("fss", true)]
    [InlineData("f", false)]
    [InlineData("rrrss", null)]
    public void Group_IsFull_IfNoMajorityRunsWithRoomOnItsDisks(string voters, bool? isSevere)
    {
        var reports = voters.Select(static RoomReport? (voter) => voter switch
        {
            'r' => default(RoomReport),
            'd' => null,
            _ => new RoomReport(Memory: null, new Shortage("Full.", IsSevere: voter == 's')),
        });

        Assert.Equal(isSevere, RoomReport.JudgeDisks([.. reports])?.IsSevere);
    }

    /// <summary>Callers write 100 MiB in each second in which they may, and a snapshot takes so many seconds.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    [InlineData(300)]
    public void State_ThatGrowsWithoutEnd_StaysBelowTheLargestSnapshot(int snapshotSeconds)
    {
        var group = new GroupId("store");
        long state = 0, snapshot = 0;
        (long Bytes, int EndsAt)? writing = null;
        for (var second = 0; second < 5000; second++)
        {
            var size = new StateSize(snapshot, state - snapshot);
            var isFull = size.FindShortage(group) is not null;
            if (writing is { } taken && second >= taken.EndsAt)
            {
                snapshot = taken.Bytes;
                writing = null;
            }
            else if (writing is null && state > snapshot && (size.NeedsSnapshot || isFull))
            {
                writing = (state, second + snapshotSeconds);
            }

            state += isFull ? 0 : 100 * Mib;
        }

        Assert.InRange(state, 1792 * Mib, 2047 * Mib);
    }
}
