using System.Collections.Concurrent;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Grains.Upgrades;
using Csmr.Grains.Upkeep;
using Csmr.Hosting.Options;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Storage;
using Csmr.Storage.Files;
using Csmr.Storage.Parking;
using Csmr.Storage.Recovery;
using Csmr.Storage.Snapshots;
using Csmr.Storage.Tables;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;

namespace Csmr.Hosting.Silos;

/// <summary>The data directory of a silo with replicas: its journal, snapshots and builds. It is locked while it is open.</summary>
internal sealed class NodeStorage(SiloSettings settings) : IAsyncDisposable
{
    private const int CachesInLimit = 8;

    private readonly MemoryJournal _memory = new();
    private readonly SnapshotStore _memorySnapshots = SnapshotStore.InMemory(settings.Cluster);
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<GroupId, bool> _stopped = new();
    private SegmentedJournal? _journal;
    private SnapshotStore? _snapshots;
    private TableStore? _tables;
    private GroupPropertiesFile? _terms;
    private FormedGroups? _formed;
    private RemovedGroups? _removed;
    private DiskHistory? _history;
    private BuildStore? _builds;
    private Action<string> _warn = static _ => { };

    /// <summary>Completes with the cause when the silo cannot continue because its disk has failed.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>The groups whose replicas in this silo have stopped.</summary>
    public IEnumerable<GroupId> StoppedGroups => _stopped.Keys;

    /// <summary>Lets a silo run its replicas on this storage. It must be opened before the silo's services are used.</summary>
    public void AddReplicas(ISiloBuilder silo)
    {
        var ports = new ReplicaPorts(settings.Plan, GetJournal, GetSnapshots)
        {
            OnReplicaStopped = OnReplicaStopped,
            OnReplicaFormed = OnReplicaFormed,
            Formed = () => _formed,
            Removed = () => _removed,
            Moves = () => _terms?.Moves,
            Disk = () => _history,
            MeasureDisk = MeasureDisk,
            Level = () => _journal?.Level,
            Builds = group => _builds!.Find(group),
            Tables = group => group.Durability == Durability.Memory ? null : _tables!.GetFolder(group.Id),
            HasAllNodes = settings.HasAllNodes,
        };
        silo.AddCsmrReplicas(ports, options =>
        {
            (options.Cluster, options.AcceptsOlderData) = (settings.Cluster, settings.AcceptsOlderData);
            options.SnapshotJournalBytes = settings.SnapshotJournalBytes;
            options.SnapshotJournalPercent = settings.SnapshotJournalPercent;
            options.MemoryFullPercent = settings.MemoryFullPercent;
            options.StateOnDisk = settings.StateOnDisk;
        });
        silo.Configure<GatewayOptions>(options => options.ProjectionsFile = SiloSettings.GetProjectionsFile(settings.Directory));
        silo.Configure<UpgradeOptions>(options => options.FinishAfter = settings.FinishUpgradeAfter);
        silo.Configure<UpkeepOptions>(options => options.FindZone = settings.FindZone);
        silo.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<LostDataLoop>(services, settings));
        silo.Configure<NameCheckOptions>(options =>
        {
            options.HasData = settings.Plan.Groups.Any(group => _journal!.Peek(group.Id).Count > 0);
            options.HasEmptyDisk = !options.HasData;
        });
    }

    public void Open(Action<string> warn)
    {
        var directory = settings.Directory!;
        (_warn, _terms) = (warn, new GroupPropertiesFile(directory));
        if (GroupPropertiesFile.BelongsTo(directory, settings.Cluster))
        {
            _terms.Check(settings.Plan); // the journal refuses data of another cluster with a better message
        }

        _journal = SegmentedJournal.Open(new JournalOptions
        {
            Directory = directory,
            Cluster = settings.Cluster,
            Node = settings.Name,
            SegmentBytes = settings.SegmentBytes,
            MarksFirstStart = true,
            OnWarning = warn,
        });
        PrivateFiles.Close(directory);
        _formed = FormedGroupsFile.Open(directory);
        _removed = new RemovedGroups(directory, settings.Plan, new ParkedGroups(_journal, directory))
        {
            Formed = _formed,
            Properties = _terms,
            DeleteFiles = DeleteFiles,
            Warn = warn,
        };
        KeepLevelOfGroups(_journal);
        _history = OpenHistory(directory);
        _snapshots = SnapshotStore.Open(new SnapshotStoreOptions { Directory = directory, Cluster = settings.Cluster, OnWarning = warn });
        _tables = OpenTables(directory);
        _builds = new BuildStore(directory, settings.Plan, _journal.Level.Current.Level, settings.ReplacedBuilds, Executes, warn);
    }

    /// <summary>Compares the stored groups with the manifest.</summary>
    /// <exception cref="StartException">Callers would not find the data that are stored here.</exception>
    public void CheckData() => _terms?.CheckData(settings.Plan, group => GroupOperations.IsIn(_removed!.Read(group)), _warn);

    public async ValueTask DisposeAsync()
    {
        // A file for a peer may take minutes. Without the tables, it ends at once.
        _tables?.Dispose();
        await _memorySnapshots.DisposeAsync();
        if (_snapshots is not null)
        {
            await _snapshots.DisposeAsync();
        }

        if (_journal is not null)
        {
            await _journal.DisposeAsync();
        }
    }

    private bool Executes(GroupPlan group) => PaxosNode.ReadOwner(_journal!.Peek(group.Id)) is { IsWitness: false };

    private void DeleteFiles(GroupId group)
    {
        _snapshots!.Clear(group);
        if (_snapshots.EraseBefore(group, new Slot(long.MaxValue)))
        {
            throw new IOException($"a damaged snapshot of group {group} cannot be deleted");
        }

        _tables!.GetFolder(group).Delete();
        _tables.GetFolder(group).DeleteDamaged();
        _builds!.Remove(group);
    }

    private TableStore OpenTables(string directory)
    {
        var servers = settings.HasAllNodes ? settings.Plan.Nodes.Count : 1;
        var memoryBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / servers;
        var tables = new TableStore(directory, memoryBytes / CachesInLimit, _warn) { FileLimit = OpenFileLimit.Read(servers) };
        var movable = settings.Plan.Groups.Where(MayMove).Select(static group => group.Id).ToHashSet();
        if (tables.CheckOpenFiles(settings.Plan.Groups.Select(static group => group.Id), movable.Contains) is { } refusal)
        {
            tables.Dispose();
            throw new StartException(StartException.Trouble, refusal);
        }

        if (movable.Count > 0)
        {
            tables.TryLibrary();
        }

        return tables;
    }

    private bool MayMove(GroupPlan group) => settings.StateOnDisk != StateOnDisk.Never && group.Durability != Durability.Memory
        && (Executes(group) || group.Replicas.Any(replica => replica.Node == settings.Name && !replica.IsWitness));

    private DiskHistory? OpenHistory(string directory)
    {
        try
        {
            return DiskHistory.Open(directory, _warn);
        }
        catch (IOException cause)
        {
            // The disk is full. The journal has preallocated segments, so the replicas can continue for a while.
            _warn($"{directory}: the state of the disk cannot be saved ({cause.Message}). "
                + "Until it is, the server cannot detect that the directory was replaced with an older copy");
            return null;
        }
    }

    // One release raised groups without writing the level into the directory, if the server had --urls.
    private void KeepLevelOfGroups(SegmentedJournal journal)
    {
        foreach (var group in settings.Plan.Groups)
        {
            journal.Level.Raise(LevelRaise.ReadAgreed(journal.Peek(group.Id), group.Definition));
        }
    }

    private IJournal GetJournal(GroupPlan group) => settings.Journal(group.Durability == Durability.Memory ? _memory : _journal!);

    private ISnapshotStore GetSnapshots(GroupPlan group) => group.Durability == Durability.Memory ? _memorySnapshots : _snapshots!;

    private void OnReplicaFormed(GroupPlan group)
    {
        // A reset replaces a replica that has stopped.
        _stopped.TryRemove(group.Id, out _);
        try
        {
            _terms!.Keep(group, settings.Plan);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // Treated like a journal that cannot be written: the process ends.
            _failed.TrySetResult(cause);
        }
    }

    // A failed disk ends the process. A broken invariant stops one replica, which the status shows.
    private Space? MeasureDisk()
    {
        try
        {
            var disk = new DriveInfo(settings.Directory!);
            return new Space(disk.TotalSize - disk.AvailableFreeSpace, disk.TotalSize);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    private void OnReplicaStopped(GroupId group, Exception cause)
    {
        _stopped[group] = true;
        if (cause is JournalFailedException or TablesException or SnapshotException { IsDiskError: true })
        {
            _failed.TrySetResult(cause);
        }
    }
}
