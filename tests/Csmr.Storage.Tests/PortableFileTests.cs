using System.Buffers;
using Csmr.Replication.Ports;
using Csmr.Storage.Files;
using Csmr.Storage.Recovery;
using Csmr.Storage.Snapshots;

namespace Csmr.Storage.Tests;

/// <summary>The layer for Windows and macOS, beside the one for Linux.</summary>
public sealed class PortableFileTests : IDisposable
{
    private static readonly GroupId Group = new("events");
    private static readonly RealFileSystem Linux = new LinuxFileSystem();
    private static readonly RealFileSystem Portable = new PortableFileSystem();

    private readonly string _root = Directory.CreateTempSubdirectory("csmr-storage-").FullName;

    private JournalOptions Options => Journals.Small with { Directory = Path.Combine(_root, "new", "data") };

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Directory_WrittenByBothLayersInTurn_HasAllRecordsAndTheLastSnapshot(bool isPortableFirst)
    {
        List<JournalRecord> written = [];
        for (var start = 1; start <= 3; start++)
        {
            var files = int.IsOddInteger(start) == isPortableFirst ? Portable : Linux;
            await using var journal = SegmentedJournal.Open(Options, files, isThreaded: true);
            var options = new SnapshotStoreOptions { Directory = Options.Directory, Cluster = "demo" };
            await using var snapshots = SnapshotStore.Open(options, files, isThreaded: true);
            DiskHistory.Open(files, Options.Directory, static warning => Assert.Fail(warning));
            Journals.RequireEqual(journal.Recover(Group), written);
            Assert.Equal(start - 1, snapshots.Find(Group)?.Slot.Number ?? 0);

            // Each append must wake the writer. Together they fill several segments.
            for (var i = 0; i < 20; i++)
            {
                written.Add(Journals.Record(written.Count, 500));
                await journal.AppendAsync(Group, [written[^1]]);
            }

            await snapshots.SaveAsync(Group, new Slot(start), static output => output.Write(new byte[3000]));
        }
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Directory_ThatOneLayerHolds_IsRefusedUntilItIsReleased(bool isHolderPortable, bool isOtherPortable)
    {
        var other = isOtherPortable ? Portable : Linux;
        using (DataDirectory.Take(isHolderPortable ? Portable : Linux, Options.Directory))
        {
            // The second try shows that the first one has not released the lock.
            Assert.Equal(DataDirectoryProblem.InUse, Refusal(other, Options.Directory));
            Assert.Equal(DataDirectoryProblem.InUse, Refusal(other, Options.Directory));
        }

        DataDirectory.Take(other, Options.Directory).Dispose();
    }

    [Fact]
    public void Directory_ThatCannotBeMade_IsRefused()
    {
        var file = Path.Combine(_root, "file");
        File.WriteAllText(file, "");

        Assert.Equal(DataDirectoryProblem.NotADirectory, Refusal(Portable, Path.Combine(file, "below")));
        Assert.Equal(DataDirectoryProblem.NotWritable, Refusal(Portable, "/proc/csmr"));
    }

    [Fact]
    public void DurableFile_IsReplaced_AndLeavesNoOtherFile()
    {
        var path = Path.Combine(_root, "groups.json");

        DurableFile.Replace(Portable, path, static file => file.Write("the longer, old text"u8));
        DurableFile.Replace(Portable, path, static file => file.Write("new"u8));

        Assert.Equal("new", File.ReadAllText(Assert.Single(Directory.GetFiles(_root))));
    }

    private static DataDirectoryProblem Refusal(IFileSystem files, string path) =>
        Assert.Throws<DataDirectoryException>(() => DataDirectory.Take(files, path)).Problem;
}
