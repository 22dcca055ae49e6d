using Microsoft.Win32.SafeHandles;

namespace Csmr.Storage.Files;

/// <summary>Real files. The systems differ in how they flush and lock them.</summary>
internal abstract class RealFileSystem : IFileSystem
{
    // The directory's lock excludes other processes, so files need no locks of their own.
    // Windows renames and deletes an open file only if it is shared for deletion.
    private const FileShare ShareAll = FileShare.ReadWrite | FileShare.Delete;

    /// <summary>The layer for the system that this process runs on.</summary>
    public static RealFileSystem OfThisSystem { get; } = OperatingSystem.IsLinux() ? new LinuxFileSystem() : new PortableFileSystem();

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        var missing = new Stack<string>();
        for (var full = Path.GetFullPath(path); !Directory.Exists(full); full = GetParent(full, path))
        {
            if (File.Exists(full))
            {
                throw new DataDirectoryException(DataDirectoryProblem.NotADirectory, path, $"{full} is a file; name a directory");
            }

            missing.Push(full);
        }

        foreach (var directory in missing)
        {
            PrivateFiles.CreateFolder(directory);
            SyncDirectory(Path.GetDirectoryName(directory)!);
        }
    }

    /// <inheritdoc/>
    public abstract IDisposable? TryLock(string path);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) =>
        [.. new DirectoryInfo(directory).EnumerateFiles().Select(file => file.Name)];

    /// <inheritdoc/>
    public IJournalFile Create(string path) => new RealFile(this, path, FileMode.Create);

    /// <inheritdoc/>
    public IJournalFile Open(string path) => new RealFile(this, path, FileMode.Open);

    /// <summary>Opens a file that the process may not be allowed to write.</summary>
    public IJournalFile OpenToRead(string path) => new RealFile(this, path, FileMode.Open, FileAccess.Read);

    /// <inheritdoc/>
    public virtual void Rename(string from, string to) => File.Move(from, to, overwrite: true);

    /// <inheritdoc/>
    public void Delete(string path) => File.Delete(path);

    /// <inheritdoc/>
    public abstract void SyncDirectory(string path);

    /// <summary>Makes the content of a file durable, with the metadata needed to read it again.</summary>
    /// <param name="file">The file.</param>
    /// <param name="path">Its path, for the message.</param>
    public abstract void SyncContent(SafeFileHandle file, string path);

    // On Windows, the root of a path can be missing.
    private static string GetParent(string directory, string path) => Path.GetDirectoryName(directory)
        ?? throw new DataDirectoryException(DataDirectoryProblem.NotADirectory, path, $"there is no drive {directory}; name a directory");

    private sealed class RealFile : IJournalFile
    {
        private readonly RealFileSystem _system;
        private readonly FileStream _file;
        private readonly SafeFileHandle _handle;

        public RealFile(RealFileSystem system, string path, FileMode mode, FileAccess access = FileAccess.ReadWrite)
        {
            _system = system;
            _file = PrivateFiles.Open(path, new FileStreamOptions { Mode = mode, Access = access, Share = ShareAll, BufferSize = 0 });
            _handle = _file.SafeFileHandle;
        }

        public long LengthBytes => RandomAccess.GetLength(_handle);

        public int Read(Span<byte> buffer, long offset)
        {
            var total = 0;
            while (total < buffer.Length)
            {
                var count = RandomAccess.Read(_handle, buffer[total..], offset + total);
                if (count == 0)
                {
                    break;
                }

                total += count;
            }

            return total;
        }

        // RandomAccess.Write goes on after a short write and throws on every error (shown by a test with a preloaded library).
        public void Write(ReadOnlySpan<byte> bytes, long offset) => RandomAccess.Write(_handle, bytes, offset);

        public void Sync() => _system.SyncContent(_handle, _file.Name);

        public void Dispose() => _file.Dispose();
    }
}
