using Csmr.Harness;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Storage.Backups;
using Csmr.Storage.Checkpoints;
using Csmr.Storage.Tests.Disks;

namespace Csmr.Storage.Tests;

/// <summary>R8: an incremental backup gives the checkpoint that it was made from, or an error. R6: its base stays.</summary>
public sealed class IncrementalBackupTests
{
    private const string Cluster = "aaaaaaaaaaaa";
    private const int ItemsInPart = 7;

    private static readonly DateTimeOffset Start = new(2026, 11, 24, 0, 0, 0, TimeSpan.Zero);

    private readonly SortedDictionary<string, byte[]> _files = new(StringComparer.Ordinal);
    private readonly BackupStore _store;

    public IncrementalBackupTests() => _store = new BackupStore(new SteppedFolder(_files, new Random(1)) { Waits = false });

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Backups_OfAStateThatChangesALittle_AreSmall_AndOneADayIsWhole()
    {
        var random = new Random(1);
        var rows = Enumerable.Range(0, 1000).ToDictionary(static number => $"k{number}", static _ => 0);
        for (var hour = 0; hour <= 25; hour++)
        {
            rows[$"k{random.Next(2000)}"] = hour;
            rows.Remove($"k{random.Next(2000)}");

            // The log is truncated and grows. Some keys of the first group are stored behind it, as after a move.
            var items = rows.OrderBy(static row => row.Key, StringComparer.Ordinal).Select(static row => Item(row.Key, row.Value)).ToArray();
            var log = Enumerable.Range(hour, 500).Select(static number => Item("log", number));
            CheckpointPart[] parts = [.. Pack(0, hour, items[300..]), .. Pack(1, hour, log), .. Pack(0, hour, items[..300])];
            var id = await MakeAsync(_store, "n1", hour, parts, keep: 3);

            AssertSame(parts, await ReadAsync(_store, id));
            var backup = (await _store.ListAsync(Cancellation))[0];
            Assert.Equal(hour % 24 == 0, backup.Base is null);
            Assert.True(backup.Base is null || backup.Bytes < parts.Sum(static part => part.Bytes.Length) / 8, $"{backup}");
        }

        // The backup of hour 23 still needs the first one.
        Assert.Equal([25, 24, 23, 0], (await _store.ListAsync(Cancellation)).Select(static one => (one.DueAt - Start).TotalHours));
    }

    [Fact]
    public async Task Base_BehindTheTwoNewestWholeBackups_StaysWhileAKeptOneNeedsIt()
    {
        CheckpointPart[] parts = [.. Pack(0, 1, Enumerable.Range(0, 1000).Select(static number => Item($"k{number:d4}", 0)))];
        for (var hour = 0; hour <= 48; hour += 12)
        {
            await MakeAsync(_store, "n1", hour, parts, keep: 4);
        }

        Assert.Equal([48, 36, 24, 12, 0], (await _store.ListAsync(Cancellation)).Select(static one => (one.DueAt - Start).TotalHours));
    }

    [Fact]
    public async Task Backup_OfAnyTwoStates_ComesBackAsItWas()
    {
        for (var seed = 1; seed <= 200; seed++)
        {
            var random = new Random(seed);
            _files.Clear();
            await MakeAsync(_store, "n1", hour: 0, Invent(random));
            var parts = Invent(random);

            AssertSame(parts, await ReadAsync(_store, await MakeAsync(_store, "n1", hour: 1, parts)));
            Assert.NotNull((await _store.ListAsync(Cancellation))[0].Base);
        }
    }

    [Fact]
    public async Task Backup_AfterHalfOfTheStateHasChanged_IsWhole()
    {
        for (var hour = 0; hour < 3; hour++)
        {
            await MakeAsync(_store, "n1", hour, [.. Pack(0, hour, Enumerable.Range(100, 100).Select(key => Item($"{key}", hour)))]);
        }

        Assert.Equal([true, false, true], (await _store.ListAsync(Cancellation)).Select(static backup => backup.Base is null));
    }

    [Fact]
    public async Task Backup_WithAnotherFileAsItsBase_NeverComesToItsEnd()
    {
        var basis = await MakeAsync(_store, "n1", hour: 0, Small(1));
        var first = _files[basis + BackupStore.Extension];
        _files.Clear();
        await MakeAsync(_store, "n1", hour: 0, Small(2));
        var id = await MakeAsync(_store, "n1", hour: 1, Small(2));
        _files[basis + BackupStore.Extension] = first;

        var refusal = await Assert.ThrowsAsync<CheckpointException>(() => ReadAsync(_store, id));
        Assert.Contains($"does not fit the file of its base {basis}", refusal.Message);
    }

    [Fact]
    public async Task Backup_OnADamagedBase_Fails_AndTheNextTryIsWhole()
    {
        var basis = await MakeAsync(_store, "n1", hour: 0, Small(1));
        _files[basis + BackupStore.Extension][^1] ^= 1;

        var failure = await Assert.ThrowsAsync<CheckpointException>(() => MakeAsync(_store, "n1", hour: 1, Small(1)));
        Assert.Contains("the next one is whole", failure.Message, StringComparison.Ordinal);
        AssertSame(Small(1), await ReadAsync(_store, await MakeAsync(_store, "n1", hour: 1, Small(1))));
        Assert.Null((await _store.ListAsync(Cancellation))[0].Base);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(600)]
    public async Task DamagedBase_AndItsBackups_CountForNoServer_AndAnotherWholeOneIsLeft(int flipped)
    {
        var ids = new List<string>();
        for (var hour = 0; hour < 5; hour++)
        {
            ids.Add(await BackUpAsync(hour));
        }

        Assert.Equal([ids[1], ids[1], ids[1], null, null], (await _store.ListAsync(Cancellation)).Select(static backup => backup.Base));
        _files[ids[1] + BackupStore.Extension][flipped] ^= 1;

        await Assert.ThrowsAsync<CheckpointException>(() => BackUpAsync(hour: 5));

        Assert.Equal(ids[0], Assert.Single(await _store.ListAsync(Cancellation)).Id);
        AssertSame(Small(1), await ReadAsync(_store, ids[0]));
        Assert.Equal($"needs backup {ids[1]}, which is damaged", (await _store.ListBrokenAsync(Cancellation))[0].Flaw);
        var next = await BackUpAsync(hour: 5);
        Assert.Equal([(next, null), (ids[0], null)], (await _store.ListAsync(Cancellation)).Select(static one => (one.Id, one.Base)));
        Assert.Equal(4, _files.Count);

        // Each backup is made after a restart.
        Task<string> BackUpAsync(int hour) => MakeAsync(
            new BackupStore(new SteppedFolder(_files, new Random(1)) { Waits = false }), "n1", hour, Small(1), keep: 3,
            BackupRules.CountWholeMin(keep: 3));
    }

    [Fact]
    public async Task Backup_ThatIsWrittenWrongly_DoesNotBlameItsBase()
    {
        var basis = await MakeAsync(_store, "n1", hour: 0, Small(1));
        var faulty = new BackupStore(new SteppedFolder(_files, new Random(1)) { Waits = false, WritesWrongly = true });

        await Assert.ThrowsAsync<CheckpointException>(() => MakeAsync(faulty, "n1", hour: 1, Small(1)));

        Assert.Equal(basis, Assert.Single(await _store.ListAsync(Cancellation)).Id);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(97)]
    [InlineData(1000)]
    public async Task Backups_LargerThanAVolume_ComeBackAsTheyWere_AndArePrunedWhole(int volumeBytes)
    {
        var store = Divide(volumeBytes);
        var basis = await MakeAsync(store, "n1", hour: 0, Small(1));
        var changes = await MakeAsync(store, "n1", hour: 1, Small(2));

        Assert.All(_files.Where(static file => !file.Key.EndsWith(".verified")), file => Assert.InRange(file.Value.Length, 1, volumeBytes));
        Assert.Equal([basis, null], (await _store.ListAsync(Cancellation)).Select(static backup => backup.Base));
        AssertSame(Small(1), await ReadAsync(_store, basis));
        AssertSame(Small(2), await ReadAsync(_store, changes));
        await MakeAsync(_store, "n1", hour: 30, Small(1), keep: 1);
        Assert.Equal(2, _files.Count);
    }

    [Fact]
    public async Task Backup_ThatLacksAnyVolume_IsNotListed_AndNeverComesToItsEnd()
    {
        var id = await MakeAsync(Divide(volumeBytes: 300), "n1", hour: 0, Small(1));
        var volumes = _files.Where(static file => file.Key.Contains(".vol")).ToArray();
        Assert.True(volumes.Length > 2);
        foreach (var (at, volume) in volumes.Index())
        {
            _files.Remove(volume.Key);
            Assert.Empty(await _store.ListAsync(Cancellation));
            Assert.Equal($"lacks its volume {at + 2}", Assert.Single(await _store.ListBrokenAsync(Cancellation)).Flaw);
            await Assert.ThrowsAsync<CheckpointException>(() => ReadAsync(_store, id));
            _files.Add(volume.Key, volume.Value);
        }
    }

    [Fact]
    public async Task Volumes_PassSha256sum_AndTheirConcatenationIsACheckpoint()
    {
        using var directory = new TemporaryDirectory();
        var id = await MakeAsync(Divide(volumeBytes: 100), "n1", hour: 0, Small(1));
        foreach (var (name, bytes) in _files)
        {
            await File.WriteAllBytesAsync(directory.Sub(name), bytes, Cancellation);
        }

        await Tool.RunAsync("env", "-C", directory.Path, "sh", "-c", $"sha256sum --check {id}.verified && cat {id}.checkpoint* > whole");

        Assert.Equal(Small(1).Length, CheckpointFile.Read(directory.Sub("whole")).Count());
    }

    [Fact]
    public async Task NewestBackups_WhoseBaseIsGone_AreListedAsBroken()
    {
        var older = await MakeAsync(_store, "n1", hour: 0, Small(1));
        var basis = await MakeAsync(_store, "n1", hour: 24, Small(1));
        var newest = await MakeAsync(_store, "n1", hour: 25, Small(1));
        Assert.Empty(await _store.ListBrokenAsync(Cancellation));

        _files.Remove(basis + BackupStore.Extension);

        BrokenBackup[] broken = [new(newest, $"needs backup {basis}, which lacks its file"), new(basis, "lacks its file")];
        Assert.Equal(broken, await _store.ListBrokenAsync(Cancellation));
        Assert.Equal(older, Assert.Single(await _store.ListAsync(Cancellation)).Id);
    }

    [Fact]
    public void Servers_InAnyOrder_NeverDeleteTheBaseOfTheNewestBackup()
    {
        // Without a context, each step of a server runs on this thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            var made = Enumerable.Range(1, 60).Sum(Walk);
            Assert.True(made > 100, $"only {made} incremental backups were made");
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private static StateItem Item(string? key, int value) => new(key, (byte[])[.. BitConverter.GetBytes(value), .. new byte[100]]);

    private static CheckpointPart[] Small(int value) => [.. Pack(0, 0, Enumerable.Range(0, 12).Select(key => Item($"{key:D2}", value)))];

    // Keys in no order, equal items, groups without parts, and requests that begin as the parts of an incremental backup do.
    private static CheckpointPart[] Invent(Random random) =>
    [
        .. Enumerable.Range(0, random.Next(4)).SelectMany(_ =>
            Pack(random.Next(2), random.Next(2), Enumerable.Range(0, random.Next(20)).Select(_ => Item($"{random.Next(4)}", random.Next(2))))),
        .. Enumerable.Range(0, random.Next(3)).Select(_ => new CheckpointPart(2, new[] { (byte)random.Next(2) })),
        .. Enumerable.Range(0, random.Next(3)).Select(_ => new CheckpointPart(random.Next(3), new[] { (byte)random.Next(4) }, true)),
        .. Pack(1, 0, Enumerable.Range(0, random.Next(3)).Select(_ => Item("last", random.Next(2)))),
    ];

    private static IEnumerable<CheckpointPart> Pack(int group, int counter, IEnumerable<StateItem> items) =>
        items.Prepend(Item(null, counter)).Chunk(ItemsInPart).Select(chunk =>
        {
            var writer = new WireWriter();
            Array.ForEach(chunk, item => StateCut.Write(writer, item));
            return new CheckpointPart(group, writer.ToArray());
        });

    private static void AssertSame(IEnumerable<CheckpointPart> expected, IEnumerable<CheckpointPart> parts) =>
        Assert.Equal(expected.Select(Describe), parts.Select(Describe));

    private static string Describe(CheckpointPart part) => $"{part.Group} {part.IsRequests} {Convert.ToBase64String(part.Bytes.Span)}";

    private static async Task<string> MakeAsync(
        BackupStore store, string server, int hour, CheckpointPart[] parts, int keep = 0, int wholeMin = 1)
    {
        var id = await store.BeginAsync(Cluster, server, Start.AddHours(hour), Cancellation).ConfigureAwait(false);
        CheckpointGroup[] groups =
        [
            new("rows", "rows", "kv", IsItemized: true, new Slot(1)),
            new("log", "log", "log", IsItemized: true, new Slot(1)),
            new("own", "own", "counter", IsItemized: false, new Slot(1)),
        ];
        var head = new CheckpointHead { Id = id, Composition = "c", ManifestVersion = 1, CreatedAtMs = 1, Groups = groups };
        head = head with { HasRequests = Array.Exists(parts, static part => part.IsRequests) };
        var rules = new BackupRules { BaseBytesMin = 1, WholeMin = wholeMin, MayDivide = true };
        await store.WriteAsync(new CheckpointContent(head, parts.ToAsyncEnumerable()), rules, Cancellation).ConfigureAwait(false);
        await store.PruneAsync(Cluster, keep, Start.AddYears(1), Cancellation).ConfigureAwait(false);
        return id;
    }

    private static async Task<CheckpointPart[]> ReadAsync(BackupStore store, string id) =>
        await (await store.OpenAsync(id, Cancellation)).Parts
            .Select(static part => part with { Bytes = part.Bytes.ToArray() }).ToArrayAsync(Cancellation);

#pragma warning disable VSTHRD002 // A folder that does not wait has completed its tasks.
    private static T Done<T>(Task<T> task) => task.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002

    private BackupStore Divide(int volumeBytes) =>
        new(new SteppedFolder(_files, new Random(1)) { Waits = false, VolumeBytes = volumeBytes });

    // The clocks differ by hours, so one server makes a whole backup while another builds on the old one.
    private int Walk(int seed)
    {
        _files.Clear();
        var random = new Random(seed);
        var servers = new (SteppedFolder Folder, Task Work)?[3];
        var hour = 0;
        var newest = DateTimeOffset.MinValue;
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var step = 0; step < 600; step++)
        {
            var server = random.Next(servers.Length);
            if (servers[server] is { Work.IsCompleted: false } running && random.Next(100) > 0)
            {
                running.Folder.Step();
                Assert.True(
                    running.Work.Exception?.InnerException is null or IOException or CheckpointException, $"{running.Work.Exception}");
            }
            else
            {
                hour += random.Next(6);
                var folder = new SteppedFolder(_files, random) { Faults = 0.005, VolumeBytes = seed % 2 == 0 ? 1000 : long.MaxValue };
                servers[server] = (folder, MakeAsync(new BackupStore(folder), $"n{server}", hour + random.Next(8), Small(1), keep: 1));
            }

            var good = Done(_store.ListAsync(Cancellation));
            var first = good.Count > 0 ? good[0].DueAt : DateTimeOffset.MinValue;
            Assert.True(first >= newest, $"R6: seed {seed} has lost the backup for {newest}");
            newest = first;
            foreach (var backup in good.Where(backup => backup.Base is not null && seen.Add(backup.Id)))
            {
                AssertSame(Small(1), Done(ReadAsync(_store, backup.Id)));
            }
        }

        return seen.Count;
    }
}
