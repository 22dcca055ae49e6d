namespace Csmr.Replication.Ports;

/// <summary>A backup that was read back and verified.</summary>
/// <param name="Id">Its name, which is also the name of its checkpoint.</param>
/// <param name="Identity">The identity of the cluster that has made it.</param>
/// <param name="DueAt">The time for which it was made. Its data are from then or later.</param>
/// <param name="VerifiedAt">The time at which it was complete.</param>
/// <param name="Bytes">The size of its file.</param>
public sealed record StoredBackup(string Id, string Identity, DateTimeOffset DueAt, DateTimeOffset VerifiedAt, long Bytes)
{
    /// <summary>For an incremental backup: the whole one that it needs. Else null.</summary>
    public string? Base { get; init; }
}

/// <summary>A backup that was verified, and cannot be restored any more.</summary>
/// <param name="Id">Its name.</param>
/// <param name="Flaw">What is wrong, such as "is damaged".</param>
public sealed record BrokenBackup(string Id, string Flaw);

/// <summary>How a backup is written. By default, it is whole.</summary>
public sealed record BackupRules
{
    /// <summary>If the last whole backup is recent and has this size, only the changes since are written.</summary>
    public long BaseBytesMin { get; init; } = long.MaxValue;

    /// <summary>The backup is whole while the folder has fewer whole ones than this.</summary>
    public int WholeMin { get; init; } = 1;

    /// <summary>Whether it is cut into several files, if it is too large for one file of the folder.</summary>
    public bool MayDivide { get; init; }

    /// <summary>R9: one damaged file must not end all backups, unless the operator keeps only one.</summary>
    /// <param name="keep">The number of backups that stay; 0 for all.</param>
    public static int CountWholeMin(int keep) => keep == 1 ? 1 : 2;
}

/// <summary>A checkpoint on its way. If the parts end without an exception, all of them were valid.</summary>
/// <param name="Head">Its head.</param>
/// <param name="Parts">Its parts, each group's in their order. They can be enumerated once.</param>
public sealed record CheckpointContent(CheckpointHead Head, IAsyncEnumerable<CheckpointPart> Parts);

/// <summary>
/// The backups in one folder, which several servers and clusters may share. Each server makes one backup at a time. The methods throw
/// <see cref="IOException"/> if the folder cannot be used, and <see cref="CheckpointException"/> if a file is damaged.
/// </summary>
public interface IBackupStore
{
    /// <summary>The folder, for messages.</summary>
    string Place { get; }

    /// <summary>Lists the backups of all clusters, the newest first.</summary>
    Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Lists the backups that are newer than all listed ones and were verified, but cannot be restored.</summary>
    Task<IReadOnlyList<BrokenBackup>> ListBrokenAsync(CancellationToken cancellationToken);

    /// <summary>Writes a small file and deletes it, to see whether a server could make a backup.</summary>
    Task TryWritingAsync(string server, CancellationToken cancellationToken);

    /// <summary>Deletes the files that a server has left unfinished, and returns the name for its next backup.</summary>
    Task<string> BeginAsync(string identity, string server, DateTimeOffset dueAt, CancellationToken cancellationToken);

    /// <summary>Writes a backup and reads it back. Only then it is listed (R5). If its base is damaged, that is noted (R9).</summary>
    Task WriteAsync(CheckpointContent content, BackupRules rules, CancellationToken cancellationToken);

    /// <summary>Deletes the old, repeated and unfinished backups of a cluster, but never its newest good one (R6).</summary>
    /// <param name="identity">The cluster.</param>
    /// <param name="keep">The number of backups that stay; 0 for all.</param>
    /// <param name="notAfter">Backups for later times are from a wrong clock. They stay, and do not count.</param>
    /// <param name="cancellationToken">Ends it.</param>
    Task PruneAsync(string identity, int keep, DateTimeOffset notAfter, CancellationToken cancellationToken);

    /// <summary>Begins to read a backup, or any other checkpoint in the folder.</summary>
    Task<CheckpointContent> OpenAsync(string id, CancellationToken cancellationToken);
}
