using Csmr.Storage.Files;

namespace Csmr.Storage.Backups;

/// <summary>A directory for backups. It takes no lock and renames nothing, so servers can share it over a network.</summary>
/// <param name="path">The directory. The first write creates it.</param>
public sealed class DirectoryFolder(string path) : IBackupFolder
{
    // Flushed in portions, so that a journal on the same disk does not wait for the whole file.
    private const int SyncEveryBytes = 8 << 20;

    private static RealFileSystem Files => RealFileSystem.OfThisSystem;

    /// <inheritdoc/>
    public string Place => path;

    /// <inheritdoc/>
    public Task<IReadOnlyList<FolderEntry>> ListAsync(CancellationToken cancellationToken) => RunAsync<IReadOnlyList<FolderEntry>>(
        () =>
        {
            try
            {
                // A file that another server deletes meanwhile does not exist.
                return [.. new DirectoryInfo(path).EnumerateFiles().Where(static file => file.Exists)
                    .Select(static file => new FolderEntry(file.Name, file.Length, new DateTimeOffset(file.LastWriteTimeUtc)))];
            }
            catch (DirectoryNotFoundException)
            {
                return [];
            }
        },
        cancellationToken);

    /// <inheritdoc/>
    public async Task WriteAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        await RunAsync(() => Files.CreateDirectory(path), cancellationToken).ConfigureAwait(false);
        using var file = await RunAsync(() => Files.Create(Path.Combine(path, name)), cancellationToken).ConfigureAwait(false);
        var offset = 0L;
        await foreach (var piece in content.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            await RunAsync(() => file.Write(piece.Span, offset), cancellationToken).ConfigureAwait(false);
            if ((offset + piece.Length) / SyncEveryBytes > offset / SyncEveryBytes)
            {
                await RunAsync(file.Sync, cancellationToken).ConfigureAwait(false);
            }

            offset += piece.Length;
        }

        await RunAsync(file.Sync, cancellationToken).ConfigureAwait(false);
        await RunAsync(() => Files.SyncDirectory(path), cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken) => RunAsync(
        () =>
        {
            using var file = Files.OpenToRead(Path.Combine(path, name));
            if (file.Read(buffer.Span, offset) < buffer.Length)
            {
                throw new EndOfStreamException($"{name} has become shorter");
            }
        },
        cancellationToken);

    /// <inheritdoc/>
    public Task DeleteAsync(FolderEntry file, CancellationToken cancellationToken) =>
        RunAsync(() => Files.Delete(Path.Combine(path, file.Name)), cancellationToken);

    private Task<bool> RunAsync(Action work, CancellationToken cancellationToken) => RunAsync(
        () =>
        {
            work();
            return true;
        },
        cancellationToken);

    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        try
        {
            return await Task.Run(work, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or DataDirectoryException)
        {
            var reason = cause switch
            {
                UnauthorizedAccessException => $"the user {Environment.UserName} has no access. Change its owner or its rights",
                DataDirectoryException => "a part of this path is a file. Name a directory",
                _ => cause.Message,
            };
            throw new IOException($"{path} cannot be used: {reason}", cause);
        }
    }
}
