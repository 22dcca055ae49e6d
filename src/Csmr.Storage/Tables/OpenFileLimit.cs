using System.Globalization;

namespace Csmr.Storage.Tables;

/// <summary>Compares the files that a server's tables keep open with the limit of its process.</summary>
/// <param name="limit">The files that the process may have open.</param>
/// <param name="servers">The servers that share the process.</param>
public sealed class OpenFileLimit(long limit, int servers)
{
    /// <summary>The files of empty tables: the lock, the manifest, RocksDB's empty log, and the directory twice.</summary>
    internal const int FilesOfTables = 5;

    // .NET keeps two for each assembly. The rest is for the journal and some connections.
    private const int ProgramFiles = 384;
    private const int ClientFiles = 256;

    private const string LimitLine = "Max open files";

    public static OpenFileLimit None { get; } = new(long.MaxValue, servers: 1);

    /// <summary>Reads the limit of this process. Only Linux tells it.</summary>
    public static OpenFileLimit Read(int servers)
    {
        var line = File.Exists("/proc/self/limits")
            ? File.ReadLines("/proc/self/limits").FirstOrDefault(static one => one.StartsWith(LimitLine, StringComparison.Ordinal))
            : null;
        var soft = line?[LimitLine.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return long.TryParse(soft, CultureInfo.InvariantCulture, out var files) ? new OpenFileLimit(files, servers) : None;
    }

    /// <summary>Says why tables with so many files cannot be open; null if they can.</summary>
    internal string? FindRefusal(long files) => Compare(files, ProgramFiles, "the tables need");

    /// <summary>The same, but with room for many clients.</summary>
    internal string? FindWarning(long files) => Compare(files, ProgramFiles + ClientFiles, "if all states move to disk, they need");

    private string? Compare(long files, int others, string subject) => (files * servers) + others <= limit ? null
        : $"{subject} {files * servers} open files, and the rest of the server {others}, but the process may have {limit}. "
            + "Raise that limit: 'ulimit -n', LimitNOFILE of systemd, or --ulimit nofile of a container";
}
