using System.Globalization;
using System.IO.Compression;
using Csmr.Harness;
using Csmr.Replication.Ports;
using Csmr.Storage.Tables;
using Csmr.Storage.Tests.Processes;
using Csmr.TestKit;
using static Csmr.Storage.Tests.Tables.TestTables;

namespace Csmr.Storage.Tests.Tables;

/// <summary>RocksDB on real files: kills, flipped bits and a full disk.</summary>
public sealed class RocksTablesTests : IDisposable
{
    private const string Secret = "Vanishing Lane 7";
    private const int FilesThatStartACompaction = 4;

    private readonly TestTables _real = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _real.Dispose();

    [Fact]
    public async Task KilledProcess_LeavesAWholeBatch_AndAtLeastTheLastThatItReported()
    {
        foreach (var batches in (int[])[1, 5, 12, 30])
        {
            using var child = JournalChild.Start(TablesChild.Verb, _real.Directory, []);
            var reported = 0;
            for (var left = batches; await child.StandardOutput.ReadLineAsync(Cancellation) is { } line; left--)
            {
                reported = int.Parse(line, CultureInfo.InvariantCulture);
                if (left == 1)
                {
                    child.Kill();
                }
            }

            await child.WaitForExitAsync(Cancellation);
            var tables = _real.Folder.Open();
            var number = TablesChild.ReadNumber(tables);
            Assert.InRange(number, Math.Max(1, reported), reported + 1);
            Assert.Equal(TablesChild.Rows, Read(tables.View()).Count(row => row.EndsWith($"={number}", StringComparison.Ordinal)));
            _real.Restart();
        }
    }

    [Fact]
    public async Task Tables_OnAFileSystemWithoutHardLinks_TakeBatches()
    {
        Assert.SkipWhen(Tool.WhyNot("gcc") is not null, "needs gcc");
        var faults = await Tool.CompileAsync(Path.Combine("Processes", "faults.c"), Path.Combine(_real.Directory, "faults.so"));
        using var child = JournalChild.Start(TablesChild.Verb, _real.Directory, [("LD_PRELOAD", faults), ("FAULT_NO_LINKS", "1")]);

        var first = await child.StandardOutput.ReadLineAsync(Cancellation);
        child.Kill();
        await child.WaitForExitAsync(Cancellation);

        Assert.Equal("1", first);
        Assert.Equal(TablesChild.Rows, Read(_real.Folder.Open().View()).Length);
    }

    [Fact]
    public void Reserve_DoesNotCompress()
    {
        _real.Folder.Open();
        var files = Directory.GetFiles(_real.Directory, "reserve*", SearchOption.AllDirectories);
        byte[] reserve = [.. files.SelectMany(File.ReadAllBytes)];

        Assert.True(BrotliEncoder.TryCompress(reserve, new byte[2 * reserve.Length], out var compressedBytes, quality: 1, window: 22));
        Assert.InRange(compressedBytes, 1 << 20, int.MaxValue);
    }

    [Fact]
    public async Task Compactions_HaveAThreadForEachProcessor_AndTwoAtLeast()
    {
        _real.Folder.Open();

        Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(HasThreads()), Cancellation));

        static bool HasThreads() =>
            Directory.GetDirectories("/proc/self/task").Count(IsForCompactions) >= Math.Max(2, Environment.ProcessorCount);

        static bool IsForCompactions(string thread)
        {
            try
            {
                return File.ReadAllText(Path.Combine(thread, "comm")).StartsWith("rocksdb:low", StringComparison.Ordinal);
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    [Fact]
    public void NewTables_AreRefused_IfTheirFilesWouldPassTheLimitOfTheProcess()
    {
        using var store = new TableStore(_real.Directory, cacheBytes: 1 << 20, _real.Warnings.Add) { FileLimit = new(400, servers: 1) };
        GroupId[] groups = [new("a"), new("b"), new("c")];
        Assert.Null(store.CheckOpenFiles(groups, static _ => true));
        Assert.Contains("they need 18 open files", Assert.Single(_real.Warnings), StringComparison.Ordinal);
        Write(store.GetFolder(groups[0]).Open(), ("key", "value"));
        Write(store.GetFolder(groups[1]).Open(), ("key", "value"));

        var refusal = Assert.Throws<TablesException>(store.GetFolder(groups[2]).Open);

        Assert.Contains("ulimit -n", refusal.Message, StringComparison.Ordinal);
        Assert.False(store.GetFolder(groups[2]).HasTables());
    }

    [Theory]
    [InlineData("*.sst", "scan")]
    [InlineData("*.sst", "find")]
    [InlineData("*.sst", "compact")]
    [InlineData("MANIFEST-*", "scan")]
    public void FlippedBit_IsNeverAnAnswer_AndTheNextStartSetsTheTablesAside(string files, string use)
    {
        var rows = MakeRows(2000, seed: 1).ToList();
        Write(_real.Folder.Open(), rows);
        _real.Restart();
        var path = Directory.GetFiles(_real.Directory, files, SearchOption.AllDirectories).Single();
        var bytes = File.ReadAllBytes(path);
        bytes[bytes.Length / 2] ^= 4;
        File.WriteAllBytes(path, bytes);

        Assert.Throws<TablesException>(() => Use(_real.Folder.Open()));

        _real.Restart();
        Assert.False(_real.Folder.HasTables());
        Assert.Contains("are damaged", Assert.Single(_real.Warnings), StringComparison.Ordinal);
        Assert.Empty(Read(_real.Folder.Open().View()));

        void Use(ITables tables)
        {
            switch (use)
            {
                case "scan":
                    Read(tables.View());
                    break;
                case "find":
                    rows.ForEach(row => Assert.Equal(Bytes(row.Value!), tables.View().Find(Bytes(row.Key))));
                    break;
                default:
                    tables.Compact();
                    break;
            }
        }
    }

    [Theory]
    [InlineData("MANIFEST-*")]
    [InlineData("CURRENT", "*.log")]
    public void Tables_WithoutTheirManifest_AreSetAsideWithTheirRows(params string[] lost)
    {
        Write(_real.Folder.Open(), MakeRows(10, seed: 1));
        _real.Restart();
        Assert.True(_real.Folder.HasTables());
        Array.ForEach([.. lost.SelectMany(FindFiles)], File.Delete);

        Assert.False(_real.Folder.HasTables());
        Assert.Contains("are damaged", Assert.Single(_real.Warnings), StringComparison.Ordinal);
        Assert.Contains("damaged", Assert.Single(FindFiles("*.sst")), StringComparison.Ordinal);

        string[] FindFiles(string pattern) => Directory.GetFiles(_real.Directory, pattern, SearchOption.AllDirectories);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Scans_ThatKeepPassingDeletedRows_LeadToACompaction_AfterWhichTheyPassNone(bool isDescending)
    {
        const int Deleted = 50_000;
        const int Scans = 21;
        var tables = _real.Folder.Open();
        string[] keys = [.. Enumerable.Range(0, Deleted + 2).Select(row => $"{(isDescending ? Deleted + 1 - row : row):d6}")];
        Write(tables, keys.Order(StringComparer.Ordinal).Select(static key => (key, (string?)"v")));
        Write(tables, keys[..Deleted].Order(StringComparer.Ordinal).Select(static key => (key, (string?)null)));
        var view = tables.View();

        Scan(1);
        Assert.False(tables.HasSlowRange);
        Scan(Scans);
        Assert.True(tables.HasSlowRange);
        tables.CompactSlowRange();
        Scan(Scans);
        Assert.False(tables.HasSlowRange);

        void Scan(int times)
        {
            for (var left = times; left > 0; left--)
            {
                var rows = new List<TableRow>();
                view.Read(Bytes("0"), Bytes("~"), isDescending, bytes: 1, rows);
                Assert.Equal(Bytes(keys[Deleted]), Assert.Single(rows).Key.ToArray());
            }
        }
    }

    [Fact]
    public void Compaction_AfterTheLastViewIsReleased_LeavesADeletedRowInNoFile()
    {
        var tables = _real.Folder.Open();
        Write(tables, (Secret, Secret), ("kept", "yes"));
        var view = tables.View();
        Write(tables, (Secret, null));

        tables.Compact();
        Assert.Equal(Bytes(Secret), view.Find(Bytes(Secret)));
        Assert.NotEmpty(FileSearch.Find(_real.Directory, Secret));
        view.Dispose();
        tables.Compact();

        Assert.Empty(FileSearch.Find(_real.Directory, Secret));
        Assert.Empty(Directory.GetFiles(_real.Directory, "LOG*", SearchOption.AllDirectories));
        Assert.Equal(["kept=yes"], Read(tables.View()));
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Compaction_WhileOneRunsThatKnewAnOlderView_LeavesADeletedRowInNoFile()
    {
        // The running compaction writes three files, and the last one gets the row.
        const string LastKey = $"z{Secret}";
        var tables = _real.Folder.Open();
        Write(tables, MakeRows(150_000, seed: 1));
        Write(tables, (LastKey, Secret));
        var view = tables.View();
        for (var batch = 0; batch < FilesThatStartACompaction; batch++)
        {
            // Smaller files would only be merged with each other.
            Write(tables, MakeRows(4000, seed: 2 + batch).Append((LastKey, null)));
        }

        using var live = tables.View();
        var files = ListFiles();
        Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(ListFiles().Except(files).Any()), Cancellation));
        view.Dispose();
        tables.Compact();

        Assert.Empty(FileSearch.Find(_real.Directory, Secret));

        string[] ListFiles() => Directory.GetFiles(_real.Directory, "*.sst", SearchOption.AllDirectories);
    }

    [Fact]
    public void ReleasedView_ThatIsRead_FailsTheTables()
    {
        var tables = _real.Folder.Open();
        var view = tables.View();

        view.Dispose();

        Assert.Throws<TablesException>(() => view.Find("a"u8));
        Assert.NotNull(tables.Failure);
    }

    [Fact]
    public void DeletedTables_FailTheirViews_AndTheNextOnesAreEmpty()
    {
        var tables = _real.Folder.Open();
        Write(tables, ("a", "1"));
        var view = tables.View();

        _real.Folder.Delete();

        Assert.Throws<TablesException>(() => view.Find("a"u8));
        Assert.Throws<TablesException>(() => Write(tables, ("b", "2")));
        Assert.False(_real.Folder.HasTables());
        Assert.Empty(Read(_real.Folder.Open().View()));
    }

    [Fact]
    [Trait("Long", "surroundings")]
    public async Task FullDisk_FailsBatchesButNoReadAndNoStart_AndTakesBatchesWhenThereIsRoom()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting needs root");
        await Tool.RunAsync("mount", "-t", "tmpfs", "-o", "size=24m", "csmr", _real.Directory);
        try
        {
            await FillAndFreeAsync(restarts: false);
            await FillAndFreeAsync(restarts: true);
        }
        finally
        {
            _real.Restart();
            await Tool.RunAsync("umount", "--lazy", _real.Directory);
        }
    }

    private async Task FillAndFreeAsync(bool restarts)
    {
        var tables = _real.Folder.Open();
        Write(tables, MakeRows(2000, seed: 1));
        Write(tables, MakeRows(2000, seed: 2));
        var expected = Read(tables.View());
        var filler = Path.Combine(_real.Directory, "filler");
        await Assert.ThrowsAsync<IOException>(() => FillAsync(filler));

        Assert.Throws<TablesException>(() => Write(tables, MakeRows(2000, seed: 3)));
        Assert.Throws<TablesException>(tables.Compact);
        if (restarts)
        {
            _real.Restart();
            tables = _real.Folder.Open();
        }

        Assert.Equal(expected, Read(tables.View()));
        Assert.Null(tables.Failure);
        File.Delete(filler);
        Assert.True(await Wait.SparinglyAsync(TimeSpan.FromMinutes(1), () => Task.FromResult(TryWrite()), Cancellation));
        Assert.Equal(expected.Length + 1, Read(tables.View()).Length);
        _real.Folder.Delete();

        bool TryWrite() => Record.Exception(() => Write(tables, ("again", "yes"))) is null;
    }

    private static async Task FillAsync(string path)
    {
        await using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        for (var page = new byte[4096]; ;)
        {
            await file.WriteAsync(page, Cancellation);
        }
    }
}
