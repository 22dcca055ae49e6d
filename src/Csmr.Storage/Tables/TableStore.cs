using System.Collections.Concurrent;
using Csmr.Replication.Ports;
using Csmr.Storage.Snapshots;

namespace Csmr.Storage.Tables;

/// <summary>
/// The tables of a server's replicas, each in a directory below <c>tables</c> in its data directory. RocksDB is loaded when the first ones
/// are opened. Open the store after the journal, whose lock excludes other processes.
/// </summary>
/// <param name="dataDirectory">The server's data directory.</param>
/// <param name="cacheBytes">The size of the cache that all tables share.</param>
/// <param name="warn">Receives one-line warnings.</param>
public sealed class TableStore(string dataDirectory, long cacheBytes, Action<string> warn) : IDisposable
{
    private readonly Lazy<RocksOptions> _options = new(() => new RocksOptions(cacheBytes));
    private readonly ConcurrentDictionary<GroupId, TableFolder> _folders = new();

    public OpenFileLimit FileLimit { get; init; } = OpenFileLimit.None;

    public ITableFolder GetFolder(GroupId group) => FindFolder(group);

    /// <summary>Checks the limit of open files, and warns if the states could not all move to disk.</summary>
    /// <param name="groups">All groups of the server.</param>
    /// <param name="mayMove">Whether the state of a group may move to this disk.</param>
    /// <returns>Why the present tables cannot be opened; null if they can.</returns>
    public string? CheckOpenFiles(IEnumerable<GroupId> groups, Func<GroupId, bool> mayMove)
    {
        var files = groups.ToDictionary(static group => group, group => FindFolder(group).CountOpenFiles());
        var present = files.Values.Sum();
        if (present > 0 && FileLimit.FindRefusal(present) is { } refusal)
        {
            return refusal;
        }

        var later = present + (files.Count(one => one.Value == 0 && mayMove(one.Key)) * (OpenFileLimit.FilesOfTables + 1));
        if (later > 0 && FileLimit.FindWarning(later) is { } warning)
        {
            warn(warning);
        }

        return null;
    }

    /// <summary>Warns if RocksDB cannot be loaded. Otherwise the operator would learn it only when a state has grown.</summary>
    public void TryLibrary()
    {
        if (RocksLibrary.Try() is { } failure)
        {
            warn($"all states must fit into the memory, because {failure}");
        }
    }

    /// <summary>Closes all tables.</summary>
    public void Dispose()
    {
        foreach (var folder in _folders.Values)
        {
            folder.End();
        }

        if (_options.IsValueCreated)
        {
            _options.Value.Dispose();
        }
    }

    private TableFolder FindFolder(GroupId group) => _folders.GetOrAdd(
        group, id => new TableFolder(Path.Combine(dataDirectory, "tables", SnapshotDirectory.GetKey(id)), _options, FindRefusal, warn));

    // New tables get one file with their first snapshot.
    private string? FindRefusal() =>
        FileLimit.FindRefusal(_folders.Values.Sum(static folder => folder.CountOpenFiles()) + OpenFileLimit.FilesOfTables + 1);
}
