using System.Text;
using Csmr.Replication.Ports;
using Csmr.Storage.Format;
using Csmr.Storage.Tests.Disks;

namespace Csmr.Storage.Tests;

/// <summary>What a silo has agreed to stands in the identity of its directory, before anybody hears of it.</summary>
public sealed class SiloLevelTests
{
    private static readonly SiloLevel Next = new(Levels.Newest, new SortedDictionary<string, int>(StringComparer.Ordinal) { ["orders"] = 2, ["stock"] = 5 });

    [Fact]
    public void NewDirectory_HasTheFormatOfTheFirstLevel_UntilItsSiloAgreesToMore()
    {
        var disk = new SimulatedDisk();
        var journal = Journals.OpenByHand(disk);
        Assert.True(journal.Level.IsNew);
        Assert.Equal(Levels.First, journal.Level.Current.Level);
        Assert.StartsWith("csmr-data 2\n", IdentityOf(disk), StringComparison.Ordinal);

        journal.Level.Raise(Next);
        Assert.StartsWith("csmr-data 3\ncluster demo\nnode n0\n", IdentityOf(disk), StringComparison.Ordinal);
        Assert.Contains($"\nlevel {Levels.Newest}\nmachine orders 2\nmachine stock 5\ncrc32c ", IdentityOf(disk), StringComparison.Ordinal);
    }

    [Fact]
    public void Agreement_NeverGoesDown()
    {
        var disk = new SimulatedDisk();
        var journal = Journals.OpenByHand(disk);
        journal.Level.Raise(Next);
        journal.Level.Raise(SiloLevel.First);
        journal.Level.Raise(new SiloLevel(Levels.Newest, new Dictionary<string, int>(StringComparer.Ordinal) { ["orders"] = 1, ["new"] = 3 }));
        disk.LosePower();
        var kept = Journals.OpenByHand(disk).Level;
        Assert.False(kept.IsNew);
        Assert.Equal((Levels.Newest, 2, 5, 3), (kept.Current.Level, kept.Current.GetMachineVersion("orders"), kept.Current.GetMachineVersion("stock"), kept.Current.GetMachineVersion("new")));
    }

    /// <summary>A loss of power at any moment leaves the old agreement or the new one, and a directory that opens.</summary>
    [Fact]
    public void PowerLoss_WhileASiloAgrees_LosesNothing()
    {
        var made = new SimulatedDisk();
        Journals.OpenByHand(made);
        var files = made.ReadAll();
        var (kept, lost) = (0, 0);
        for (var point = 1; ; point++)
        {
            var disk = new SimulatedDisk(files, point);
            var journal = Journals.OpenByHand(disk);
            disk.PowerLossAt = disk.OperationCount + point;
            var isDone = true;
            try
            {
                journal.Level.Raise(Next);
            }
            catch (IOException)
            {
                isDone = false;
            }

            disk.LosePower();
            var level = Journals.OpenByHand(disk).Level.Current;
            Assert.True(level.Level == Levels.First || (level.Level == Levels.Newest && level.GetMachineVersion("stock") == 5));
            _ = level.Level == Levels.First ? lost++ : kept++;
            if (isDone)
            {
                Assert.Equal(Levels.Newest, level.Level);
                break;
            }
        }

        Assert.True(lost > 0 && kept > 0, $"{lost} times the old one, {kept} times the new one");
    }

    [Fact]
    public void DirectoryOfALaterLevel_IsRefused()
    {
        var disk = new SimulatedDisk();
        Journals.OpenByHand(disk);
        var files = disk.ReadAll();
        files["identity"] = JournalIdentity.TryDecode(files["identity"])!.Raised(new SiloLevel(Levels.Newest + 1, Next.Machines)).Encode();
        var refusal = Assert.Throws<DataDirectoryException>(() => Journals.OpenByHand(new SimulatedDisk(files)));
        Assert.Equal(DataDirectoryProblem.FormatTooNew, refusal.Problem);
        Assert.Contains($"level {Levels.Newest + 1}, and this version knows {Levels.Newest}", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("level 7\nmachine orders 2\nmachine orders 3\n")]
    [InlineData("level seven\n")]
    [InlineData("machine orders 2\n")]
    [InlineData("")]
    public void IdentityWithAnotherText_IsNone(string lines)
    {
        var text = $"csmr-data 3\ncluster demo\nnode n0\njournal {new string('0', 32)}\n{lines}";
        Assert.Null(JournalIdentity.TryDecode(Encoding.UTF8.GetBytes($"{text}crc32c {Crc32C.Of(Encoding.UTF8.GetBytes(text)):x8}\n")));
    }

    private static string IdentityOf(SimulatedDisk disk) => Encoding.UTF8.GetString(disk.ReadAll()["identity"]);
}
