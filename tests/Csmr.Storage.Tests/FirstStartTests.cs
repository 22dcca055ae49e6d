using Csmr.Replication.Ports;
using Csmr.Storage.Recovery;
using Csmr.Storage.Tests.Disks;

namespace Csmr.Storage.Tests;

/// <summary>A directory is new until its silo agrees to a level, or an older program may need it (V11).</summary>
public sealed class FirstStartTests
{
    private static readonly JournalOptions Marking = Journals.Small with { MarksFirstStart = true };
    private static readonly SiloLevel Newest = SiloLevel.First with { Level = Levels.Newest };

    [Fact]
    public void PowerLoss_AtAnyMomentOfTheFirstStart_LeavesANewDirectoryOrARaisedOne()
    {
        var outcomes = new HashSet<(bool IsNew, int Level)>();
        var isDone = false;
        for (var point = 1; !isDone; point++)
        {
            var disk = new SimulatedDisk(point) { PowerLossAt = point };
            isDone = Record.Exception(() => Open(disk).Raise(Newest)) is null;
            disk.LosePower();

            var level = Open(disk);
            outcomes.Add((level.IsNew, level.Current.Level));
            Assert.Equal(level.IsNew, HasMark(disk));
        }

        Assert.Equal([(false, Levels.Newest), (true, Levels.First)], outcomes.Order());
    }

    [Fact]
    public void Directory_StaysNewOverManyStarts_AndLosesItsMarkWithTheAgreement()
    {
        var disk = new SimulatedDisk();
        Open(disk);
        Restart(disk);
        var level = Restart(disk);
        Assert.True(level.IsNew);

        level.Raise(Newest);

        Assert.False(HasMark(disk));
        Assert.False(Restart(disk).IsNew);
    }

    [Fact]
    public void Directory_InAnOldCluster_IsNotNew()
    {
        var disk = new SimulatedDisk();
        var level = Open(disk);

        level.NoteOldCluster();

        Assert.False(level.IsNew);
        Assert.False(Restart(disk).IsNew);
    }

    /// <summary>Each release deletes all files that end with <c>.tmp</c> when it opens a directory.</summary>
    [Fact]
    public void Directory_ThatAnOlderProgramHasOpened_IsNotNew()
    {
        var disk = new SimulatedDisk();
        Open(disk);

        var left = disk.ReadAll().Where(static file => !file.Key.EndsWith(".tmp", StringComparison.Ordinal));

        Assert.False(Open(new SimulatedDisk(left.ToDictionary())).IsNew);
    }

    private static ISiloLevel Open(SimulatedDisk disk) => Journals.OpenByHand(disk, Marking).Level;

    private static ISiloLevel Restart(SimulatedDisk disk)
    {
        disk.LosePower();
        return Open(disk);
    }

    private static bool HasMark(SimulatedDisk disk) => disk.ReadAll().ContainsKey(FirstStartMark.Name);
}
