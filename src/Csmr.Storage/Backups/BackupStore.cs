using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Csmr.Replication.Ports;
using Csmr.Storage.Checkpoints;

namespace Csmr.Storage.Backups;

/// <summary>
/// See <see cref="IBackupStore"/>. A backup is two files: the checkpoint, and a mark that is written after it was read back.
/// </summary>
/// <remarks>
/// Servers need no lock (R6). All sort the backups in the same way, and each deletes a backup only if it has seen a good one in front of
/// it. So no server deletes the first good one, however old its list is.
/// </remarks>
/// <param name="folder">The folder.</param>
public sealed class BackupStore(IBackupFolder folder) : IBackupStore
{
    /// <summary>The end of the name of a backup's file.</summary>
    public const string Extension = BackupName.Content;

    /// <inheritdoc/>
    public string Place => folder.Place;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken cancellationToken) =>
    [
        .. (await FindAsync(cancellationToken).ConfigureAwait(false)).Where(static found => found.IsGood).Select(static found =>
            new StoredBackup(found.Name.Id, found.Name.Identity, found.Name.DueAt, found.Mark!.WrittenAt, found.Content!.Bytes)),
    ];

    /// <inheritdoc/>
    public async Task TryWritingAsync(string server, CancellationToken cancellationToken)
    {
        var file = new FolderEntry($"{BackupName.HashServer(server)}.test", 1, default);
        ReadOnlyMemory<byte>[] content = [new byte[file.Bytes]];
        await folder.WriteAsync(file.Name, content.ToAsyncEnumerable(), cancellationToken).ConfigureAwait(false);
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
            if (!found.IsGood && found.Name.Server == next.Server)
            {
                await DeleteAsync(found, cancellationToken).ConfigureAwait(false);
            }
        }

        return next.Id;
    }

    /// <inheritdoc/>
    public async Task WriteAsync(CheckpointContent content, CancellationToken cancellationToken)
    {
        var (id, name) = (content.Head.Id, content.Head.Id + BackupName.Content);
        using var written = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        try
        {
            await folder.WriteAsync(name, EncodeAsync(content, written, cancellationToken), cancellationToken).ConfigureAwait(false);
            await ReadBackAsync(name, written.GetCurrentHash(), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The file may fill a disk. If it cannot be deleted now, the next try deletes it.
            await folder.DeleteAsync(new FolderEntry(name, 0, default), cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        // The form of sha256sum. If this write fails, the mark may be there all the same, and other servers may rely on the backup.
        ReadOnlyMemory<byte>[] mark = [Encoding.UTF8.GetBytes($"{Convert.ToHexStringLower(written.GetCurrentHash())}  {name}\n")];
        await folder.WriteAsync(id + BackupName.Mark, mark.ToAsyncEnumerable(), cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task PruneAsync(string identity, int keep, DateTimeOffset notAfter, CancellationToken cancellationToken)
    {
        var own = (await FindAsync(cancellationToken).ConfigureAwait(false))
            .Where(found => found.Name.Identity == identity && found.Name.DueAt <= notAfter);
        var keptTimes = new HashSet<DateTimeOffset>();

        // Files in front of the first good backup may be in the making.
        foreach (var found in own.SkipWhile(static found => !found.IsGood))
        {
            var stays = found.IsGood && (keep == 0 || keptTimes.Count < keep) && keptTimes.Add(found.Name.DueAt);
            if (!stays)
            {
                await DeleteAsync(found, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<CheckpointContent> OpenAsync(string id, CancellationToken cancellationToken)
    {
        var file = await FindFileAsync(id + BackupName.Content, cancellationToken).ConfigureAwait(false);
        return await new FetchedCheckpoint(folder, file).OpenAsync(cancellationToken).ConfigureAwait(false);
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> EncodeAsync(
        CheckpointContent content, IncrementalHash hash, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var encoder = new CheckpointEncoder(content.Head, next =>
        {
            bytes.Write(next);
            hash.AppendData(next);
        });
        encoder.WriteHead();
        await foreach (var part in content.Parts.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            encoder.WritePart(part.Group, part.Bytes.Span);
            yield return bytes.WrittenMemory;
            bytes.ResetWrittenCount();
        }

        encoder.WriteEnd();
        yield return bytes.WrittenMemory;
    }

    private async Task ReadBackAsync(string name, byte[] sha256, CancellationToken cancellationToken)
    {
        using var read = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var file = await FindFileAsync(name, cancellationToken).ConfigureAwait(false);
        var content = await new FetchedCheckpoint(folder, file, read).OpenAsync(cancellationToken).ConfigureAwait(false);
        await content.Parts.LongCountAsync(cancellationToken).ConfigureAwait(false);
        if (!read.GetCurrentHash().AsSpan().SequenceEqual(sha256))
        {
            throw new CheckpointException($"{Place}/{name} is not what was written");
        }
    }

    private async Task<FolderEntry> FindFileAsync(string name, CancellationToken cancellationToken) =>
        (await folder.ListAsync(cancellationToken).ConfigureAwait(false)).FirstOrDefault(file => file.Name == name && file.Upload is null)
        ?? throw new FileNotFoundException($"{Place} has no file {name}");

    private async Task<Found[]> FindAsync(CancellationToken cancellationToken) =>
    [
        .. (await folder.ListAsync(cancellationToken).ConfigureAwait(false))
            .GroupBy(static file => BackupName.Read(file.Name))
            .Where(static files => files.Key is not null)
            .Select(static files => new Found(files.Key!, [.. files]))
            .OrderByDescending(static found => (found.Name.DueAt, found.Name.Try))
            .ThenBy(static found => found.Name.Id, StringComparer.Ordinal),
    ];

    private async Task DeleteAsync(Found backup, CancellationToken cancellationToken)
    {
        foreach (var file in backup.Files.OrderByDescending(file => file == backup.Mark))
        {
            await folder.DeleteAsync(file, cancellationToken).ConfigureAwait(false);
        }
    }

    private sealed record Found(BackupName Name, FolderEntry[] Files)
    {
        public FolderEntry? Content => Find(BackupName.Content);

        public FolderEntry? Mark => Find(BackupName.Mark);

        public bool IsGood => Content is not null && Mark is not null;

        private FolderEntry? Find(string end) => Array.Find(Files, file => file.Upload is null && file.Name == Name.Id + end);
    }
}
