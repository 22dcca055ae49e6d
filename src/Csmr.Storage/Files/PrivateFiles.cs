namespace Csmr.Storage.Files;

/// <summary>The rule for all files and folders with data: only their owner may use them. On Windows, they inherit their rights.</summary>
public static class PrivateFiles
{
    private const UnixFileMode OwnFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnFolder = OwnFile | UnixFileMode.UserExecute;
    private const UnixFileMode OfOthers = (UnixFileMode)0b000_111_111;

    /// <summary>Opens a file. A new one is private from its first moment.</summary>
    public static FileStream Open(string path, FileStreamOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (!OperatingSystem.IsWindows() && options.Mode is not (FileMode.Open or FileMode.Truncate))
        {
            options.UnixCreateMode = OwnFile;
        }

        return new FileStream(path, options);
    }

    /// <summary>Creates a file, or empties one that exists.</summary>
    public static FileStream Create(string path) =>
        Open(path, new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.ReadWrite, Share = FileShare.None });

    /// <summary>
    /// Makes a folder of the server private, with its content. An earlier release, a copy or the <c>fsGroup</c> of a pod may have opened
    /// it. Links stay as they are, and so does what belongs to another user, such as the root of a volume.
    /// </summary>
    /// <param name="folder">The folder. It may be missing.</param>
    /// <param name="files">A pattern for the server's files, if the folder may have others too; null for all that is below it.</param>
    public static void Close(string folder, string? files = null)
    {
        var root = new DirectoryInfo(folder);
        if (!root.Exists)
        {
            return;
        }

        Close(root);
        var options = new EnumerationOptions { RecurseSubdirectories = files is null, AttributesToSkip = FileAttributes.ReparsePoint };
        foreach (var entry in root.EnumerateFileSystemInfos(files ?? "*", options))
        {
            Close(entry);
        }
    }

    /// <summary>Creates a folder whose parent exists. It also guards the files that RocksDB makes in it.</summary>
    internal static void CreateFolder(string path) =>
        _ = OperatingSystem.IsWindows() ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, OwnFolder);

    // The sticky bit marks a folder that users share, such as /tmp.
    private static void Close(FileSystemInfo entry)
    {
        try
        {
            if (!OperatingSystem.IsWindows() && (entry.UnixFileMode & OfOthers) != UnixFileMode.None
                && !entry.UnixFileMode.HasFlag(UnixFileMode.StickyBit))
            {
                entry.UnixFileMode &= ~OfOthers;
            }
        }
        catch (Exception cause) when (cause is UnauthorizedAccessException or IOException)
        {
            // It is another user's, it is gone, or its file system has no modes.
        }
    }
}
