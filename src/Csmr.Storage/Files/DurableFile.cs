namespace Csmr.Storage.Files;

/// <summary>Replaces small files atomically.</summary>
public static class DurableFile
{
    /// <summary>Creates a directory and those above it, so that they are still there after a crash.</summary>
    public static void CreateDirectory(string path) => RealFileSystem.OfThisSystem.CreateDirectory(path);

    /// <summary>Replaces a file. After a crash it has either the old or the new content. When the call returns, the new content is durable.</summary>
    /// <param name="path">The file.</param>
    /// <param name="write">Writes the content.</param>
    /// <exception cref="IOException">The new file could not be written. The old one stays.</exception>
    public static void Replace(string path, Action<Stream> write) => Replace(RealFileSystem.OfThisSystem, path, write);

    internal static void Replace(RealFileSystem files, string path, Action<Stream> write)
    {
        ArgumentNullException.ThrowIfNull(write);
        var next = path + ".new";
        using (var file = PrivateFiles.Create(next))
        {
            write(file);
            file.Flush();
            files.SyncContent(file.SafeFileHandle, next);
        }

        files.Rename(next, path);
        files.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }
}
