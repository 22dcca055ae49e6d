using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using Csmr.Replication.Ports;
using Csmr.Storage.Checkpoints;

namespace Csmr.Storage.Backups;

/// <summary>
/// See <see cref="IBackupStore"/>. A backup is two files: the checkpoint, and a mark that is written after it was read back. A third
/// one notes damage that was found later.
/// </summary>
/// <remarks>
/// Servers need no lock (R6). All sort the backups in the same way, and each deletes a backup only if it has seen a good one in front of
/// it. So no server deletes the first good one, however old its list is. The same holds among the whole backups, and a base stays as long
/// as a file names it.
/// </remarks>
/// <param name="folder">The folder.</param>
public sealed class BackupStore(IBackupFolder folder) : IBackupStore
{
    /// <summary>The end of the name of a backup's file.</summary>
    public const string Extension = BackupName.Content;

    /// <summary>The same for an incremental backup.</summary>
    public const string ChangesExtension = BackupName.Changes;

    /// <summary>Fits the name of each file of a backup, which begins with its day and time.</summary>
    public const string NamePattern = "????????-??????-*";

    // The base keeps data that were deleted since, and the changes grow.
    private static readonly TimeSpan BaseAgeMax = TimeSpan.FromDays(1);

    /// <inheritdoc/>
    public string Place => folder.Place;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken cancellationToken) =>
    [
        .. (await FindAsync(cancellationToken).ConfigureAwait(false)).Where(static found => found.IsGood).Select(static found =>
            new StoredBackup(found.Name.Id, found.Name.Identity, found.Name.DueAt, found.Mark!.WrittenAt, found.Content!.Bytes)
            {
                Base = found.Base,
            }),
    ];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<BrokenBackup>> ListBrokenAsync(CancellationToken cancellationToken) =>
    [
        .. (await FindAsync(cancellationToken).ConfigureAwait(false)).TakeWhile(static found => !found.IsGood)
            .Where(static found => found.Mark is not null).Select(static found => new BrokenBackup(found.Name.Id, found.Flaw!)),
    ];

    /// <inheritdoc/>
    public async Task TryWritingAsync(string server, CancellationToken cancellationToken)
    {
        var file = new FolderEntry($"{BackupName.HashServer(server)}.test", 1, default);
        await WriteTextAsync(file.Name, "\n", cancellationToken).ConfigureAwait(false);
        await folder.DeleteAsync(file, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<string> BeginAsync(string identity, string server, DateTimeOffset dueAt, CancellationToken cancellationToken)
    {
        var next =
            new BackupName(DateTimeOffset.FromUnixTimeSeconds(dueAt.ToUnixTimeSeconds()), identity, 1, BackupName.HashServer(server));
        foreach (var found in await FindAsync(cancellationToken).ConfigureAwait(false))
        {
            if (found.Name.Identity != identity)
            {
                continue;
            }

            next = found.Name.DueAt == next.DueAt ? next with { Try = Math.Max(next.Try, found.Name.Try + 1) } : next;

            // A damaged backup may be the only one. So it stays until a newer one is good.
            if (found.Mark is null && found.Name.Server == next.Server)
            {
                await DeleteAsync(found, cancellationToken).ConfigureAwait(false);
            }
        }

        return next.Id;
    }

    /// <inheritdoc/>
    public async Task WriteAsync(CheckpointContent content, BackupRules rules, CancellationToken cancellationToken)
    {
        var id = content.Head.Id;
        var basis = ChooseBase(await FindAsync(cancellationToken).ConfigureAwait(false), id, rules);
        var earlier = basis is null ? null : await OpenBaseAsync(basis, cancellationToken).ConfigureAwait(false);
        var writing = earlier is not null && BackupChanges.Fit(content.Head, earlier.Head)
            ? WriteAsync(BackupName.NameChanges(id, basis!), BackupChanges.Compare(content, earlier), rules, cancellationToken)
            : WriteAsync(id + BackupName.Content, content, rules, cancellationToken);
        await writing.ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task PruneAsync(string identity, int keep, DateTimeOffset notAfter, CancellationToken cancellationToken)
    {
        var all = await FindAsync(cancellationToken).ConfigureAwait(false);
        var own = Array.FindAll(all, found => found.Name.Identity == identity && found.Name.DueAt <= notAfter);
        var keptTimes = new HashSet<DateTimeOffset>();
        var gone = new List<FoundBackup>();

        // Files in front of the first good backup may be in the making.
        foreach (var found in own.SkipWhile(static found => !found.IsGood))
        {
            var stays = found.IsGood && (keep == 0 || keptTimes.Count < keep) && keptTimes.Add(found.Name.DueAt);
            if (!stays)
            {
                gone.Add(found);
            }
        }

        var needed = all.Except(gone).Select(static found => found.Base).ToHashSet(StringComparer.Ordinal);
        needed.UnionWith(ListWhole(own).Take(BackupRules.CountWholeMin(keep)).Select(static found => found.Name.Id));
        foreach (var found in gone.Where(found => !needed.Contains(found.Name.Id)))
        {
            await DeleteAsync(found, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async Task<CheckpointContent> OpenAsync(string id, CancellationToken cancellationToken)
    {
        var files = await folder.ListAsync(cancellationToken).ConfigureAwait(false);
        var isWhole = files.Any(file => file.Name == id + BackupName.Content);
        if (isWhole || Array.Find(FoundBackup.ListAll(files), found => found.Name.Id == id)?.Base is not { } basis)
        {
            return await OpenFileAsync(id + BackupName.Content).ConfigureAwait(false);
        }

        var changes = await OpenFileAsync(BackupName.NameChanges(id, basis)).ConfigureAwait(false);
        return BackupChanges.Apply(changes, await OpenFileAsync(basis + BackupName.Content).ConfigureAwait(false));

        Task<CheckpointContent> OpenFileAsync(string name) =>
            new FetchedCheckpoint(folder, FindFile(files, name)).OpenAsync(cancellationToken);
    }

    // Backups for later times are from a wrong clock, or make this one needless.
    private static FoundBackup[] ListEarlier(FoundBackup[] all, BackupName next) =>
        Array.FindAll(all, found => found.Name.Identity == next.Identity && found.Name.DueAt <= next.DueAt);

    private static IEnumerable<FoundBackup> ListWhole(FoundBackup[] own) =>
        own.Where(static found => found.IsGoodAndWhole).DistinctBy(static found => found.Name.DueAt);

    // R6: if the newest whole one is damaged, no older one will do. A server that has seen it as good may be deleting those.
    private static FoundBackup? FindBase(FoundBackup[] earlier) =>
        Array.Find(earlier, static found => found.WasWhole) is { IsGood: true } newest ? newest : null;

    private static string? ChooseBase(FoundBackup[] all, string id, BackupRules rules)
    {
        if (BackupName.Read(id + BackupName.Content) is not { } name)
        {
            return null;
        }

        var earlier = ListEarlier(all, name);
        if (FindBase(earlier) is not { Content.Bytes: var bytes } whole || ListWhole(earlier).Count() < rules.WholeMin)
        {
            return null;
        }

        var changedBytes = Array.Find(all, found => found.IsGood && found.Base == whole.Name.Id)?.Content!.Bytes ?? 0;
        var age = name.DueAt - whole.Name.DueAt;
        return bytes >= rules.BaseBytesMin && changedBytes < bytes / 2 && age > TimeSpan.Zero && age < BaseAgeMax ? whole.Name.Id : null;
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> EncodeAsync(
        CheckpointContent content, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var encoder = new CheckpointEncoder(content.Head, next => bytes.Write(next));
        encoder.WriteHead();
        await foreach (var part in content.Parts.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            encoder.WritePart(part);
            yield return bytes.WrittenMemory;
            bytes.ResetWrittenCount();
        }

        encoder.WriteEnd();
        yield return bytes.WrittenMemory;
    }

    private async Task WriteAsync(string name, CheckpointContent content, BackupRules rules, CancellationToken cancellationToken)
    {
        using var sums = new VolumeSums();
        try
        {
            var bytes = EncodeAsync(content, cancellationToken);
            var volumeBytes = rules.MayDivide ? folder.VolumeBytes : long.MaxValue;
            await BackupFile.WriteAsync(folder, name, bytes, volumeBytes, sums, cancellationToken).ConfigureAwait(false);
            await ReadBackAsync(name, sums.Finish(), cancellationToken).ConfigureAwait(false);
            await RequireBaseAsync(name, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The file may fill a disk. If it cannot be deleted now, the next try deletes it.
            await DeleteVolumesAsync(name, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        // If this write fails, the mark may be there all the same, and other servers may rely on the backup.
        await WriteTextAsync(content.Head.Id + BackupName.Mark, sums.Finish(), cancellationToken).ConfigureAwait(false);
    }

    private async Task DeleteVolumesAsync(string name, CancellationToken cancellationToken)
    {
        var files = await folder.ListAsync(cancellationToken).ConfigureAwait(false);
        foreach (var volume in files.Where(file => BackupFile.RemoveNumber(file.Name) == name))
        {
            await folder.DeleteAsync(volume, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task WriteTextAsync(string name, string text, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte>[] content = [Encoding.UTF8.GetBytes(text)];
        return folder.WriteAsync(name, content.ToAsyncEnumerable(), cancellationToken);
    }

    private async Task<CheckpointContent> OpenBaseAsync(string id, CancellationToken cancellationToken)
    {
        var content = await NoteDamageAsync(id, OpenAsync(id, cancellationToken), cancellationToken).ConfigureAwait(false);
        return content with { Parts = ReadPartsAsync() };

        async IAsyncEnumerable<CheckpointPart> ReadPartsAsync()
        {
            var parts = content.Parts.GetAsyncEnumerator(cancellationToken);
            await using var closing = parts.ConfigureAwait(false);
            while (await NoteDamageAsync(id, parts.MoveNextAsync().AsTask(), cancellationToken).ConfigureAwait(false))
            {
                yield return parts.Current;
            }
        }
    }

    // R9: all servers learn it from the folder, also after a restart.
    private async Task<T> NoteDamageAsync<T>(string id, Task<T> reading, CancellationToken cancellationToken)
    {
        try
        {
            return await reading.ConfigureAwait(false);
        }
        catch (CheckpointException cause)
        {
            await WriteTextAsync(id + BackupName.Damage, $"{cause.Message}\n", cancellationToken).ConfigureAwait(false);
            throw new CheckpointException(
                $"backup {id} is damaged. It counts no more, nor do the incremental ones on it, so the next one is whole: "
                + $"csmr backups create. The cause: {cause.Message}",
                cause);
        }
    }

    // R6: a server that has not seen this file may be deleting the base, but only if it has seen a newer whole backup.
    private async Task RequireBaseAsync(string file, CancellationToken cancellationToken)
    {
        if (BackupName.ReadBase(file) is not { } basis)
        {
            return;
        }

        var all = await FindAsync(cancellationToken).ConfigureAwait(false);
        if (FindBase(ListEarlier(all, BackupName.Read(file)!))?.Name.Id != basis)
        {
            throw new IOException($"its base {basis} is no longer the newest good and whole backup in {Place}. The next try takes another");
        }
    }

    private async Task ReadBackAsync(string name, string sums, CancellationToken cancellationToken)
    {
        using var read = new VolumeSums();
        var file = FindFile(await folder.ListAsync(cancellationToken).ConfigureAwait(false), name);
        var content = await new FetchedCheckpoint(folder, file, read).OpenAsync(cancellationToken).ConfigureAwait(false);
        await content.Parts.LongCountAsync(cancellationToken).ConfigureAwait(false);
        if (read.Finish() != sums)
        {
            throw new CheckpointException($"{Place}/{name} is not what was written");
        }
    }

    private BackupFile FindFile(IEnumerable<FolderEntry> files, string name) =>
        BackupFile.Find(files, name) ?? throw new FileNotFoundException($"{Place} has no file {name}");

    private async Task<FoundBackup[]> FindAsync(CancellationToken cancellationToken) =>
        FoundBackup.ListAll(await folder.ListAsync(cancellationToken).ConfigureAwait(false));

    private async Task DeleteAsync(FoundBackup backup, CancellationToken cancellationToken)
    {
        foreach (var file in backup.Files.OrderByDescending(file => file == backup.Mark))
        {
            await folder.DeleteAsync(file, cancellationToken).ConfigureAwait(false);
        }
    }
}
