namespace Csmr.Storage.Backups;

/// <summary>
/// A directory, or a prefix in a bucket. Thread-safe. Each failure is an <see cref="IOException"/> that names the folder.
/// </summary>
public interface IBackupFolder
{
    /// <summary>The folder, for messages.</summary>
    string Place { get; }

    /// <summary>The size at which a backup should go on in another file.</summary>
    long VolumeBytes => long.MaxValue;

    /// <summary>Lists the files, also those whose writing has not ended. A missing folder is empty.</summary>
    Task<IReadOnlyList<FolderEntry>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Writes a file and makes it durable. After a failure, a part of it may be there.</summary>
    Task WriteAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken);

    /// <summary>Fills a buffer with bytes of a file.</summary>
    Task ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken);

    /// <summary>Deletes a file, if it is there.</summary>
    Task DeleteAsync(FolderEntry file, CancellationToken cancellationToken);
}

/// <summary>A file of a folder.</summary>
/// <param name="Name">Its name in the folder.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="WrittenAt">The time of its last change.</param>
/// <param name="Upload">The id of an upload that has not ended; null for a file that can be read.</param>
public sealed record FolderEntry(string Name, long Bytes, DateTimeOffset WrittenAt, string? Upload = null);
