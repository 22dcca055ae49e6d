using Csmr.Harness;
using Csmr.Replication.Ports;
using Csmr.Storage.Backups;
using Csmr.Storage.Checkpoints;
using Csmr.Storage.Tests.Disks;

namespace Csmr.Storage.Tests;

/// <summary>R5 and R6: servers that share a folder write and prune at the same time, fail, and are killed between any two calls.</summary>
public sealed class BackupStoreTests
{
    private const string Own = "aaaaaaaaaaaa", Other = "bbbbbbbbbbbb";

    private static readonly DateTimeOffset Start = new(2026, 11, 24, 0, 0, 0, TimeSpan.Zero);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void Servers_InAnyOrder_ListOnlyWholeBackups_AndNeverLoseTheNewest()
    {
        // Without a context, each step of a server runs on this thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            var made = Enumerable.Range(1, 60).Sum(Walk);
            Assert.True(made > 200, $"only {made} backups were made");
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    [Fact]
    public async Task Backup_InADirectory_IsACheckpoint_AndIsReadInPieces()
    {
        using var directory = new TemporaryDirectory();
        var store = new BackupStore(new DirectoryFolder(directory.Sub("new")));
        Assert.Empty(await store.ListAsync(Cancellation));
        var id = await MakeAsync(store, Own, "n1", Start, keep: 1, parts: 9, partBytes: 1 << 20);
        var file = Path.Combine(store.Place, id + BackupStore.Extension);
        Assert.Equal(9, CheckpointFile.Read(file).Count());
        Assert.Equal(new FileInfo(file).Length, Assert.Single(await store.ListAsync(Cancellation)).Bytes);
        await Tool.RunAsync("env", "-C", store.Place, "sha256sum", "--check", $"{id}.verified");

        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        files["x.checkpoint"] = await File.ReadAllBytesAsync(file, Cancellation);
        var folder = new SteppedFolder(files, new Random(1)) { Waits = false };
        var written = CheckpointFile.Read(file).Select(static part => part.Part.ToArray());
        Assert.Equal<byte[]>(written, await ReadAsync(new BackupStore(folder), "x"), static (a, b) => a.SequenceEqual(b));
        Assert.InRange(folder.LargestRead, 1, 4 << 20);
    }

    [Fact]
    public async Task Backup_WithAnyByteFlippedOrCutOff_NeverComesToItsEnd()
    {
        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        var store = Open(files);
        var id = await MakeAsync(store, Own, "n1", Start, keep: 1);
        var whole = files[id + BackupStore.Extension];
        for (var at = 0; at < whole.Length; at++)
        {
            foreach (var damaged in new[] { whole[..at], [.. whole[..at], (byte)(whole[at] ^ 0x80), .. whole[(at + 1)..]] })
            {
                files[id + BackupStore.Extension] = damaged;
                await Assert.ThrowsAsync<CheckpointException>(() => ReadAsync(store, id));
            }
        }
    }

    [Fact]
    public async Task Backup_OfAWrongClock_DoesNotPushOthersOut()
    {
        var store = Open(new SortedDictionary<string, byte[]>(StringComparer.Ordinal));
        string[] ids = [await MakeAsync(store, Own, "n1", Start.AddYears(5), keep: 1), await MakeAsync(store, Own, "n2", Start, keep: 1)];
        Assert.Equal(ids, (await store.ListAsync(Cancellation)).Select(static backup => backup.Id));
    }

    private static int Walk(int seed)
    {
        var (random, files) = (new Random(seed), new SortedDictionary<string, byte[]>(StringComparer.Ordinal));
        var (observer, keep) = (Open(files), 1 + (seed % 3));
        Done(MakeAsync(observer, Other, "n1", Start.AddDays(-1), keep));
        string[] odd = ["notes.txt", "nightly.checkpoint", $"20200101-000000-{Other}-1-000000.checkpoint",
            $"20200101-000000-{Own}-1-000000.checkpoint.copy"];
        Array.ForEach(odd, name => files[name] = [1]);
        var foreign = files.ToArray();
        var servers = new (SteppedFolder Folder, Task Work)?[3];
        var (due, newest, seen) = (Start, DateTimeOffset.MinValue, new HashSet<string>(StringComparer.Ordinal));
        for (var step = 0; step < 200; step++)
        {
            var server = random.Next(servers.Length);
            due = random.Next(25) == 0 ? due.AddHours(1) : due;
            if (servers[server] is { Work.IsCompleted: false } running && random.Next(30) > 0)
            {
                running.Folder.Step();
                Assert.True(
                    running.Work.Exception?.InnerException is null or IOException or CheckpointException, $"{running.Work.Exception}");
            }
            else
            {
                // A server that was at work is killed: its call never goes on.
                var folder = new SteppedFolder(files, random) { Faults = 0.03 };
                servers[server] = (folder, MakeAsync(new BackupStore(folder), Own, $"n{server}", due, keep));
            }

            StoredBackup[] good = [.. Done(observer.ListAsync(Cancellation)).Where(static backup => backup.Identity == Own)];
            Assert.All(good.Where(backup => seen.Add(backup.Id)), backup => Assert.Equal(2, Done(ReadAsync(observer, backup.Id)).Length));
            var first = good.FirstOrDefault()?.DueAt ?? DateTimeOffset.MinValue;
            Assert.True(first >= newest, $"R6: seed {seed} has lost the backup for {newest}");
            newest = first;
        }

        // The next backup leaves no unfinished file, and one backup for each time.
        var last = Done(MakeAsync(observer, Own, "n0", due, keep));
        StoredBackup[] left = [.. Done(observer.ListAsync(Cancellation)).Where(static backup => backup.Identity == Own)];
        Assert.Equal(last, left[0].Id);
        Assert.InRange(left.Length, 1, keep);
        Assert.Distinct(left.Select(static backup => backup.DueAt));
        Assert.Equal(foreign.Length + (2 * left.Length), files.Count);
        Assert.All(foreign, file => Assert.Same(file.Value, files[file.Key]));
        return seen.Count;
    }

    private static BackupStore Open(SortedDictionary<string, byte[]> files) =>
        new(new SteppedFolder(files, new Random(1)) { Waits = false });

    private static async Task<string> MakeAsync(
        BackupStore store, string identity, string server, DateTimeOffset due, int keep, int parts = 2, int partBytes = 20)
    {
        var id = await store.BeginAsync(identity, server, due, Cancellation).ConfigureAwait(false);
        CheckpointGroup[] groups = [new("g", "g", "kv", IsItemized: true, new Slot(1))];
        var head = new CheckpointHead { Id = id, Composition = "c", ManifestVersion = 1, CreatedAtMs = 1, Groups = groups };
        var content = Enumerable.Range(0, parts).Select(part => new CheckpointPart(0, Enumerable.Repeat((byte)part, partBytes).ToArray()));
        await store.WriteAsync(new CheckpointContent(head, content.ToAsyncEnumerable()), new BackupRules(), Cancellation)
            .ConfigureAwait(false);
        await store.PruneAsync(identity, keep, Start.AddYears(1), Cancellation).ConfigureAwait(false);
        return id;
    }

    private static async Task<byte[][]> ReadAsync(BackupStore store, string id) =>
        await (await store.OpenAsync(id, Cancellation)).Parts.Select(static part => part.Bytes.ToArray()).ToArrayAsync(Cancellation);

#pragma warning disable VSTHRD002 // A folder that does not wait has completed its tasks.
    private static T Done<T>(Task<T> task) => task.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002
}
