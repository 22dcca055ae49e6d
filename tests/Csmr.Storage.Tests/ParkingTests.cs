using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Storage.Parking;
using Csmr.Storage.Tests.Disks;

namespace Csmr.Storage.Tests;

/// <summary>J5: a group that does not run holds no segment, and gets all its records back.</summary>
public sealed class ParkingTests
{
    private static readonly GroupId Gone = new("coupons");
    private static readonly GroupId Busy = new("store");

    // Several segments. An entry above the base is older than the base, and the last promise comes behind all entries.
    private static readonly JournalRecord[] Kept =
    [
        Make(JournalRecordKind.Base, 3),
        .. Enumerable.Range(4, 8).Select(static slot => Make(JournalRecordKind.Accepted, slot)),
        Make(JournalRecordKind.Chosen, 9),
        Make(JournalRecordKind.Promised, 0),
    ];

    [Fact]
    public void ParkedGroup_HoldsNoSegment_AlsoAfterARestart()
    {
        var disk = Prepare(seed: 0);
        for (var life = 0; life < 2; life++)
        {
            var (journal, parked) = Open(disk);
            parked.Park(Gone);
            Work(journal, rounds: 40);

            Assert.Equal(0, journal.HeldBytes(Gone));
            Assert.InRange(disk.ListFiles("/data").Count(static name => name.EndsWith(".segment", StringComparison.Ordinal)), 1, 3);
            Assert.Equal([Gone], parked.List());
            disk.LosePower();
        }

        RequireAllBack(disk, "after two restarts");
    }

    [Fact]
    public void LastGroup_ThatLeaves_TakesAllOldSegmentsWithIt()
    {
        var disk = Prepare(seed: 0);
        var (journal, parked) = Open(disk);
        Assert.Contains(ListHolders(), static name => name.EndsWith(".segment", StringComparison.Ordinal));

        parked.Park(Gone);
        Finish(journal, Task.CompletedTask);

        Assert.EndsWith(".parked", Assert.Single(ListHolders()), StringComparison.Ordinal);
        disk.LosePower();
        RequireAllBack(disk, "after a restart");

        IEnumerable<string> ListHolders() =>
            disk.ReadAll().Where(static file => file.Value.AsSpan().IndexOf(Kept[^1].Payload.Span) >= 0).Select(static file => file.Key);
    }

    [Fact]
    public void GroupThatIsBack_HoldsItsSegmentsAgain()
    {
        var disk = Prepare(seed: 0);
        Open(disk).Parked.Park(Gone);
        disk.LosePower();
        var (journal, parked) = Open(disk);
        parked.BringBack(Gone);
        journal.Recover(Gone);
        Append(journal, Gone, Make(JournalRecordKind.Accepted, 12));
        Work(journal, rounds: 20);
        disk.LosePower();

        (journal, parked) = Open(disk);
        parked.BringBack(Gone);

        Journals.RequireEqual(journal.Recover(Gone), [.. Kept, Make(JournalRecordKind.Accepted, 12)]);
    }

    [Fact]
    public void Crash_InAnyCallOfParkingAndComingBack_LosesNoRecord()
    {
        var points = 0;
        for (var isOver = false; !isOver; points++)
        {
            for (var variant = 0; variant < 4; variant++)
            {
                var disk = Prepare(seed: (points * 4) + variant);
                var lossAt = disk.OperationCount + 1 + points;
                disk.PowerLossAt = lossAt;
                if (Live(disk, parks: true))
                {
                    disk.KillProcess();
                    disk.PowerLossAt = lossAt;
                    isOver = Live(disk, parks: false);
                }

                Restart(disk, kills: variant % 2 == 0);

                // The operator may have changed the manifest again, and the second crash comes early.
                disk.PowerLossAt = variant < 2 ? int.MaxValue : disk.OperationCount + 1 + (points % 31);
                Live(disk, parks: variant != 2);
                disk.LosePower();
                disk.PowerLossAt = int.MaxValue;
                RequireAllBack(disk, $"point {points}, variant {variant}");
            }
        }

        Assert.InRange(points, 60, 1000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void DroppedGroup_HasNoRecords_AndItsNameCanBeUsedAgain(bool wasParked)
    {
        var disk = Prepare(seed: 0);
        var (journal, parked) = Open(disk);
        if (wasParked)
        {
            parked.Park(Gone);
        }

        parked.Drop(Gone);
        disk.LosePower();
        (journal, parked) = Open(disk);
        parked.BringBack(Gone);
        Assert.Empty(journal.Recover(Gone));
        Append(journal, Gone, Make(JournalRecordKind.Identity, 0));
        disk.LosePower();

        Journals.RequireEqual(Open(disk).Journal.Recover(Gone), [Make(JournalRecordKind.Identity, 0)]);
    }

    [Fact]
    public void DamagedFile_IsRefused()
    {
        var disk = Prepare(seed: 0);
        Open(disk).Parked.Park(Gone);
        var files = disk.ReadAll();
        var name = files.Keys.Single(static one => one.EndsWith(".parked", StringComparison.Ordinal));
        var whole = files[name];
        for (var at = 0; at < whole.Length; at += 37)
        {
            byte[] flipped = [.. whole];
            flipped[at] ^= 0x40;
            foreach (var damaged in new[] { flipped, whole[..at] })
            {
                files[name] = damaged;
                Assert.Throws<JournalCorruptException>(() => Open(new SimulatedDisk(files)).Parked.BringBack(Gone));
            }
        }
    }

    private static JournalRecord Make(JournalRecordKind kind, int slot) =>
        Journals.Record(slot + (int)kind, payloadBytes: 700) with { Kind = kind, Slot = new Slot(slot) };

    private static SimulatedDisk Prepare(int seed)
    {
        var disk = new SimulatedDisk(seed);
        var journal = Journals.OpenByHand(disk);
        journal.Recover(Gone);
        Append(journal, Gone, Make(JournalRecordKind.Identity, 0), Make(JournalRecordKind.Accepted, 3), Kept[1], Kept[0]);
        Append(journal, Gone, Kept[2..]);
        disk.LosePower();
        return disk;
    }

    private static (SegmentedJournal Journal, ParkedGroups Parked) Open(SimulatedDisk disk)
    {
        var journal = Journals.OpenByHand(disk);
        return (journal, new ParkedGroups(journal, "/data", disk, append => Finish(journal, append)));
    }

    private static void Finish(SegmentedJournal journal, Task append)
    {
        while (journal.WriteQueued())
        {
        }

        append.GetAwaiter().GetResult();
    }

    private static void Append(SegmentedJournal journal, GroupId group, params JournalRecord[] records) =>
        Finish(journal, journal.AppendAsync(group, records));

    private static void Work(SegmentedJournal journal, int rounds)
    {
        journal.Recover(Busy);
        for (var round = 0; round < rounds; round++)
        {
            Append(journal, Busy, new JournalRecord(JournalRecordKind.Base, Ballot.None, new Slot(1), new byte[1500]));
        }
    }

    /// <summary>Returns whether the power has stayed on.</summary>
    private static bool Live(SimulatedDisk disk, bool parks)
    {
        try
        {
            var (journal, parked) = Open(disk);
            Action<GroupId> move = parks ? parked.Park : parked.BringBack;
            move(Gone);
            Work(journal, rounds: 4);
            return true;
        }
        catch (Exception cause) when (cause is PowerLostException or JournalFailedException)
        {
            return false;
        }
    }

    private static void Restart(SimulatedDisk disk, bool kills)
    {
        Action end = kills ? disk.KillProcess : disk.LosePower;
        end();
    }

    private static void RequireAllBack(SimulatedDisk disk, string where)
    {
        var (journal, parked) = Open(disk);
        parked.BringBack(Gone);
        Journals.RequireEqual(journal.Recover(Gone), Kept, where);
        disk.LosePower();
        Journals.RequireEqual(Journals.OpenByHand(disk).Recover(Gone), Kept, where);
    }
}
