using System.Security.Cryptography;
using Csmr.Storage.Files;
using Csmr.Storage.Format;

namespace Csmr.Storage.Recovery;

/// <summary>A silo's data directory, locked until this object is disposed.</summary>
internal sealed class DataDirectory : IDisposable
{
    /// <summary>The suffix of unfinished files, which are ignored.</summary>
    public const string UnfinishedSuffix = ".tmp";

    /// <summary>The name of the file with the directory's identity.</summary>
    public const string IdentityName = "identity";

    private const int IdentityBytesMax = 64 << 10;
    private const string LockName = "lock";
    private const int ReadOnlyFileSystem = 30;

    private readonly IDisposable _lock;

    private DataDirectory(IFileSystem files, string path, IDisposable held) => (Files, DirectoryPath, _lock) = (files, path, held);

    /// <summary>The file system that it is on.</summary>
    public IFileSystem Files { get; }

    /// <summary>The directory.</summary>
    public string DirectoryPath { get; }

    /// <summary>Locks the directory before anything in it is read.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="path">The directory; created when missing.</param>
    /// <returns>The directory, locked.</returns>
    /// <exception cref="DataDirectoryException">It cannot be used.</exception>
    public static DataDirectory Take(IFileSystem files, string path)
    {
        try
        {
            files.CreateDirectory(path);
            return files.TryLock(Path.Combine(path, LockName)) is { } held
                ? new DataDirectory(files, path, held)
                : throw new DataDirectoryException(
                    DataDirectoryProblem.InUse, path, "another process uses it; stop that process, or give this server a directory of its own");
        }
        catch (Exception exception) when (exception is UnauthorizedAccessException or IOException)
        {
            throw NotWritable(path, exception);
        }
    }

    /// <summary>Gets the path of a file.</summary>
    /// <param name="name">Its name in the directory.</param>
    /// <returns>The full name.</returns>
    public string GetPath(string name) => Path.Combine(DirectoryPath, name);

    /// <summary>Reads the directory's identity and requires that it belongs to this silo.</summary>
    /// <param name="options">The cluster and the silo.</param>
    /// <returns>The identity; null in a directory that has none yet.</returns>
    /// <exception cref="DataDirectoryException">It belongs to another silo, or the identity cannot be read.</exception>
    public JournalIdentity? ReadIdentity(JournalOptions options)
    {
        if (!Files.ListFiles(DirectoryPath).Contains(IdentityName))
        {
            return null;
        }

        using var file = Files.Open(GetPath(IdentityName));
        var bytes = new byte[Math.Min(file.LengthBytes, IdentityBytesMax)];
        file.Read(bytes, 0);
        if (JournalIdentity.ReadVersion(bytes) > JournalIdentity.FormatVersion)
        {
            throw Problem(DataDirectoryProblem.FormatTooNew, "a newer version wrote it; start that version, or a newer one");
        }

        var identity = JournalIdentity.TryDecode(bytes) ?? throw Problem(
            DataDirectoryProblem.IdentityDamaged,
            $"the file {IdentityName} is damaged; keep the directory for examination, start with an empty one and let the replicas be replaced");
        return identity.Level.Level <= Levels.Newest
            ? Require(identity, options)
            : throw Problem(DataDirectoryProblem.FormatTooNew, $"its server works at level {identity.Level.Level}, and this version knows {Levels.Newest}; start the newer version again");
    }

    /// <summary>Writes the identity. This is the last step when a directory is created: without an identity, a directory is empty.</summary>
    /// <param name="identity">The identity.</param>
    public void WriteIdentity(JournalIdentity identity)
    {
        var unfinished = GetPath(IdentityName + UnfinishedSuffix);
        using (var file = Files.Create(unfinished))
        {
            file.Write(identity.Encode(), 0);
            file.Sync();
        }

        Files.Rename(unfinished, GetPath(IdentityName));
        Files.SyncDirectory(DirectoryPath);
    }

    /// <summary>Creates a unique identity.</summary>
    /// <param name="options">The cluster and the silo.</param>
    /// <returns>The identity.</returns>
    public static JournalIdentity NewIdentity(JournalOptions options)
    {
        Span<byte> random = stackalloc byte[16];
        RandomNumberGenerator.Fill(random);
        return new JournalIdentity(options.Cluster, options.Node, System.Buffers.Binary.BinaryPrimitives.ReadUInt128LittleEndian(random));
    }

    /// <summary>Deletes files that a crash left unfinished.</summary>
    /// <param name="kept">The name of a file that stays; null if none does.</param>
    public void DeleteUnfinished(string? kept = null)
    {
        var unfinished = Files.ListFiles(DirectoryPath).Where(static name => name.EndsWith(UnfinishedSuffix, StringComparison.Ordinal));
        foreach (var name in unfinished.Where(name => name != kept))
        {
            Files.Delete(GetPath(name));
        }
    }

    /// <summary>Makes an exception about this directory.</summary>
    /// <param name="problem">The problem.</param>
    /// <param name="advice">The problem and the action to take.</param>
    /// <returns>The exception to throw.</returns>
    public DataDirectoryException Problem(DataDirectoryProblem problem, string advice) => new(problem, DirectoryPath, advice);

    /// <summary>Releases the directory.</summary>
    public void Dispose() => _lock.Dispose();

    private JournalIdentity Require(JournalIdentity identity, JournalOptions options)
    {
        if (!string.Equals(identity.Cluster, options.Cluster, StringComparison.Ordinal))
        {
            throw Problem(
                DataDirectoryProblem.OtherCluster,
                $"it belongs to cluster '{identity.Cluster}', not '{options.Cluster}'; correct the cluster's name or the directory");
        }

        return string.Equals(identity.Node, options.Node, StringComparison.Ordinal)
            ? identity
            : throw Problem(
                DataDirectoryProblem.OtherNode,
                $"it belongs to node '{identity.Node}', not '{options.Node}'; correct the node's name or the directory");
    }

    private static DataDirectoryException NotWritable(string path, Exception cause) => new(
        DataDirectoryProblem.NotWritable,
        path,
        cause.HResult == ReadOnlyFileSystem
            ? "the file system is read-only; mount it writable"
            : $"it cannot be written ({cause.Message}); give this process the right to write there",
        cause);
}
