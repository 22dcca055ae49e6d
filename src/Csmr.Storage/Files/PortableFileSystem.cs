using Microsoft.Win32.SafeHandles;

namespace Csmr.Storage.Files;

/// <summary>
/// Real files with calls of .NET alone, for development on Windows and macOS. A killed process loses nothing. A power failure can, because
/// .NET cannot flush a directory (docs/inside/journal.md).
/// </summary>
internal sealed class PortableFileSystem : RealFileSystem
{
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int RenameTriesMax = 20;

    // On other systems than Windows, an IOException has the errno as its HResult. This is EWOULDBLOCK.
    private static readonly int HeldByAnother = OperatingSystem.IsWindows() ? SharingViolation : OperatingSystem.IsLinux() ? 11 : 35;

    private static readonly TimeSpan RenamePause = TimeSpan.FromMilliseconds(50);

    /// <inheritdoc/>
    public override IDisposable? TryLock(string path)
    {
        if (TryOpenAlone(path) is not { } held)
        {
            return null;
        }

        // .NET says nothing if it takes no lock. Two servers would then write one journal.
        using var second = TryOpenAlone(path);
        if (second is null)
        {
            return held;
        }

        held.Dispose();
        throw new DataDirectoryException(
            DataDirectoryProblem.NotWritable,
            Path.GetDirectoryName(path)!,
            "it cannot be locked; name a directory on a local disk, and do not set DOTNET_SYSTEM_IO_DISABLEFILELOCKING");
    }

    /// <summary>Renames a file, and flushes it under its new name. That is the nearest that .NET has to a flush of the directory.</summary>
    public override void Rename(string from, string to)
    {
        for (var tries = 1; !TryRename(from, to, mayRetry: tries < RenameTriesMax); tries++)
        {
            Thread.Sleep(RenamePause);
        }

        using var renamed = Open(to);
        renamed.Sync();
    }

    /// <inheritdoc/>
    public override void SyncDirectory(string path)
    {
        // .NET does not open directories.
    }

    /// <summary>Calls <c>FlushFileBuffers</c> on Windows, and <c>fcntl(F_FULLFSYNC)</c> on macOS.</summary>
    public override void SyncContent(SafeFileHandle file, string path) => RandomAccess.FlushToDisk(file);

    private static SafeFileHandle? TryOpenAlone(string path)
    {
        try
        {
            return File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException cause) when (cause.HResult == HeldByAnother)
        {
            return null;
        }
    }

    // Windows does not replace a file while a program has it open, as a virus scanner does for a moment.
    private bool TryRename(string from, string to, bool mayRetry)
    {
        try
        {
            base.Rename(from, to);
            return true;
        }
        catch (Exception cause)
            when (mayRetry && OperatingSystem.IsWindows() && cause is UnauthorizedAccessException or { HResult: SharingViolation })
        {
            return false;
        }
    }
}
