namespace Csmr.Storage;

/// <summary>The reason why a data directory cannot be used.</summary>
public enum DataDirectoryProblem
{
    /// <summary>Another process uses it.</summary>
    InUse,

    /// <summary>It holds the data of another cluster.</summary>
    OtherCluster,

    /// <summary>It holds the data of another node of the cluster.</summary>
    OtherNode,

    /// <summary>This process may not write there, or the file system is read-only.</summary>
    NotWritable,

    /// <summary>The path is not a directory.</summary>
    NotADirectory,

    /// <summary>A newer version of the program wrote it.</summary>
    FormatTooNew,

    /// <summary>The identity file cannot be read.</summary>
    IdentityDamaged,

    /// <summary>There are records but no identity file.</summary>
    IdentityMissing,
}

/// <summary>A data directory cannot be used. Nothing in it was changed. The message is one line and names the action to take.</summary>
public sealed class DataDirectoryException : Exception
{
    /// <summary>Makes one.</summary>
    /// <param name="problem">The problem.</param>
    /// <param name="directory">The directory.</param>
    /// <param name="advice">The problem and the action to take.</param>
    /// <param name="inner">The cause.</param>
    public DataDirectoryException(DataDirectoryProblem problem, string directory, string advice, Exception? inner = null)
        : base($"data directory {directory}: {advice}", inner) => Problem = problem;

    /// <summary>The problem.</summary>
    public DataDirectoryProblem Problem { get; }
}

/// <summary>
/// The journal has damage that no crash can cause. Acknowledged records may be missing or wrong, so
/// its replicas must not vote. Nothing was changed.
/// </summary>
public sealed class JournalCorruptException : Exception
{
    /// <summary>Makes one.</summary>
    /// <param name="file">The file.</param>
    /// <param name="offset">The position in the file.</param>
    /// <param name="reason">The damage.</param>
    public JournalCorruptException(string file, long offset, string reason)
        : base($"journal corrupt: {file} at byte {offset}: {reason}. Keep the directory for examination. "
            + "If other servers have the groups, start with an empty one and let the replicas be replaced "
            + "(csmr remove-replica, then csmr add-replica). Otherwise start all servers with empty directories and --restore-from latest "
            + "(docs/operate/failures.md#the-journal-is-corrupt).")
        => (File, Offset) = (file, offset);

    /// <summary>The file.</summary>
    public string File { get; }

    /// <summary>The position in the file.</summary>
    public long Offset { get; }
}
