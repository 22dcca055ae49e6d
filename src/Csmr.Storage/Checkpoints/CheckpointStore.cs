using System.Buffers;
using Csmr.Replication.Ports;
using Csmr.Storage.Files;
using Csmr.Storage.Recovery;

namespace Csmr.Storage.Checkpoints;

/// <summary>
/// Stores checkpoints as files in a directory that only one process uses. See <c>docs/operate/checkpoints.md</c> for the format.
/// </summary>
/// <remarks>
/// The rule is S3, as for snapshots: a file is written under another name, flushed, read back and verified before it gets its name. The
/// directory is flushed before the call returns. A failed flush only ends this one checkpoint.
/// </remarks>
public sealed class CheckpointStore : ICheckpointStore, IDisposable
{
    private const string Published = ".checkpoint";
    private const int CopyBytes = 256 << 10;

    private readonly DataDirectory _directory;
    private readonly Lock _gate = new();
    private readonly HashSet<string> _inProgress = new(StringComparer.Ordinal);

    private CheckpointStore(DataDirectory directory)
    {
        _directory = directory;
        directory.DeleteUnfinished();
        directory.Files.SyncDirectory(directory.DirectoryPath);
    }

    /// <inheritdoc/>
    public (long Bytes, long FreeBytes)? Disk
    {
        get
        {
            try
            {
                var disk = new DriveInfo(_directory.DirectoryPath);
                return (disk.TotalSize, disk.AvailableFreeSpace);
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
            {
                return null;
            }
        }
    }

    /// <summary>Opens a directory, and deletes unfinished files in it.</summary>
    /// <param name="path">The directory; created when missing.</param>
    /// <returns>The store.</returns>
    /// <exception cref="DataDirectoryException">Another process has it, or it cannot be used.</exception>
    public static CheckpointStore Open(string path)
    {
        var store = Open(RealFileSystem.OfThisSystem, path);
        PrivateFiles.Close(path, $"*{Published}");
        return store;
    }

    /// <summary>Opens a directory of any file system.</summary>
    internal static CheckpointStore Open(IFileSystem files, string path)
    {
        var directory = DataDirectory.Take(files, path);
        try
        {
            return new CheckpointStore(directory);
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<StoredCheckpoint> List()
    {
        var names = Guard("directory", () => _directory.Files.ListFiles(_directory.DirectoryPath));
        return
        [
            .. names
                .Where(static name => name.EndsWith(Published, StringComparison.Ordinal) && CheckpointHead.IsId(name[..^Published.Length]))
                .Select(static name => name[..^Published.Length])
                .Select(Find)
                .OfType<StoredCheckpoint>()
                .OrderByDescending(static checkpoint => checkpoint.Head?.CreatedAtMs ?? -1)
                .ThenBy(static checkpoint => checkpoint.Id, StringComparer.Ordinal),
        ];
    }

    /// <inheritdoc/>
    public StoredCheckpoint? Find(string id)
    {
        if (TryOpen(id) is not { } file)
        {
            return null;
        }

        using (file)
        {
            try
            {
                return new CheckpointReader(file, id).Summary(id);
            }
            catch (CheckpointException cause)
            {
                return new StoredCheckpoint { Id = id, FileBytes = file.LengthBytes, Damage = cause.Message };
            }
        }
    }

    /// <inheritdoc/>
    public ICheckpointWriter Create(CheckpointHead head)
    {
        Take(head.Id);
        try
        {
            return new CheckpointWriter(this, head, Guard(head.Id, () => _directory.Files.Create(GetUnfinishedPath(head.Id))));
        }
        catch
        {
            Forget(head.Id);
            throw;
        }
    }

    /// <inheritdoc/>
    public IEnumerable<CheckpointPart> Read(string id)
    {
        using var file = Require(id);
        foreach (var part in new CheckpointReader(file, id).Parts())
        {
            yield return part;
        }
    }

    /// <inheritdoc/>
    public Stream OpenRead(string id) => new FileReadStream(Require(id));

    /// <inheritdoc/>
    public async Task<StoredCheckpoint> ImportAsync(string id, Stream file, CancellationToken cancellationToken = default)
    {
        Take(id);
        try
        {
            using var copy = Guard(id, () => _directory.Files.Create(GetUnfinishedPath(id)));
            await CopyAsync(file, copy, id, cancellationToken).ConfigureAwait(false);
            Guard(id, copy.Sync);
            return Publish(id, copy);
        }
        finally
        {
            Forget(id);
        }
    }

    /// <inheritdoc/>
    public bool Delete(string id)
    {
        if (TryOpen(id) is not { } file)
        {
            return false;
        }

        file.Dispose();
        Guard(id, () =>
        {
            _directory.Files.Delete(GetPath(id));
            _directory.Files.SyncDirectory(_directory.DirectoryPath);
        });
        return true;
    }

    /// <inheritdoc/>
    public void Dispose() => _directory.Dispose();

    /// <summary>Verifies a durable file and gives it its final name.</summary>
    internal StoredCheckpoint Publish(string id, IJournalFile file)
    {
        var reader = new CheckpointReader(file, id);
        foreach (var part in reader.Parts())
        {
            _ = part;
        }

        var stored = reader.Summary(id);
        Guard(id, () => _directory.Files.Rename(GetUnfinishedPath(id), GetPath(id)));
        try
        {
            Guard(id, () => _directory.Files.SyncDirectory(_directory.DirectoryPath));
        }
        catch
        {
            _directory.Files.TryDelete(GetPath(id));
            throw;
        }

        return stored;
    }

    /// <summary>Ends the writing of a checkpoint and deletes its unfinished file.</summary>
    internal void Forget(string id)
    {
        _directory.Files.TryDelete(GetUnfinishedPath(id));
        lock (_gate)
        {
            _inProgress.Remove(id);
        }
    }

    /// <summary>Runs file operations, and reports a failure with the checkpoint's name.</summary>
    internal void Guard(string id, Action work) => Guard(id, () =>
    {
        work();
        return true;
    });

    private static T Guard<T>(string id, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new CheckpointException($"checkpoint {id}: {cause.Message}. Other checkpoints are not affected. Repair the disk or make room, then try again", cause);
        }
    }

    private void Take(string id)
    {
        if (!CheckpointHead.IsId(id))
        {
            throw new CheckpointException($"'{id}' is no name of a checkpoint: lower-case letters, digits and hyphens, at most {CheckpointHead.IdCharsMax}, no hyphen first");
        }

        bool isFree;
        lock (_gate)
        {
            isFree = _inProgress.Add(id);
        }

        if (!isFree)
        {
            throw new CheckpointException($"checkpoint {id} is already being written by somebody else: choose another name");
        }

        if (TryOpen(id) is { } there)
        {
            there.Dispose();
            Forget(id);
            throw new CheckpointException($"checkpoint {id} is there already: delete it first, or choose another name");
        }
    }

    private IJournalFile Require(string id) => TryOpen(id) ?? throw new CheckpointException($"there is no checkpoint '{id}'");

    private IJournalFile? TryOpen(string id)
    {
        if (!CheckpointHead.IsId(id))
        {
            return null;
        }

        try
        {
            return Guard(id, () => _directory.Files.Open(GetPath(id)));
        }
        catch (CheckpointException cause) when (cause.InnerException is FileNotFoundException)
        {
            return null;
        }
    }

    private static async Task CopyAsync(Stream from, IJournalFile to, string name, CancellationToken cancellationToken)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(CopyBytes);
        try
        {
            var offset = 0L;
            for (int read; (read = await from.ReadAsync(buffer, cancellationToken).ConfigureAwait(false)) > 0; offset += read)
            {
                Guard(name, () =>
                {
                    to.Write(buffer.AsSpan(0, read), offset);
                    return true;
                });
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private string GetPath(string id) => _directory.GetPath(id + Published);

    private string GetUnfinishedPath(string id) => _directory.GetPath(id + Published + DataDirectory.UnfinishedSuffix);
}
