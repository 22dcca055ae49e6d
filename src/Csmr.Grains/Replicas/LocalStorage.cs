using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Lanes;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Grains.Replicas.Tables;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas;

/// <summary>
/// The disk and the memory that the replicas of this silo share: their journals, snapshots, tables and builds, the accounts of their room,
/// and the copies of their states that others read. All of it outlives a replica, because a group may get a new replica here. What ends
/// with one replica is in <see cref="ReplicaStorage"/>. Thread-safe.
/// </summary>
internal sealed class LocalStorage
{
    private static readonly TimeSpan PauseAfterFailedMove = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<GroupId, LaneJournal> _laneJournals = new();
    private readonly ConcurrentDictionary<GroupId, ReplicaStore> _stores = new();
    private readonly Dictionary<GroupId, ReplicaMemory> _memories;
    private readonly ReplicaPorts _ports;
    private readonly ReplicaReports _reports;
    private readonly TimeProvider _clock;

    public LocalStorage(LocalReplicas local, ReplicaPorts ports, ReplicaReports reports, TimeProvider clock)
    {
        _ports = ports;
        _reports = reports;
        _clock = clock;
        Silo = local.Silo;
        Options = local.Options;
        Cuts = new CutStore(clock);
        Scans = new KeyScans(clock);
        Verifications = new VerificationStore(clock);
        ServersInProcess = ports.HasAllNodes ? ports.Plan.Nodes.Count : 1;
        var limitBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / ServersInProcess;
        Memory = new ServerMemory(Silo, limitBytes, Options.MemoryFullPercent);
        Places = new BatchPlaces(Memory, clock);
        _memories = ports.Plan.Groups.ToDictionary(
            static group => group.Id, group => new ReplicaMemory(Memory.Open(group.Family, group.Definition)));
        Disk = new ServerDisk(Silo);
        Tables = new TablePlacement(Options.StateOnDisk, Memory, Math.Max(1, ports.Plan.Groups.Count));
    }

    /// <inheritdoc cref="LocalReplicas.Silo"/>
    public string Silo { get; }

    /// <inheritdoc cref="LocalReplicas.Options"/>
    public ReplicaOptions Options { get; }

    /// <summary>Makes the replicas take their snapshots one after the other.</summary>
    public SiloSnapshots Snapshots { get; } = new();

    /// <summary>The servers that share the memory of this process.</summary>
    public int ServersInProcess { get; }

    public ServerMemory Memory { get; }

    public BatchPlaces Places { get; }

    /// <summary>TB6: the size of the entries that may wait for their execution at one replica. Then it takes no more.</summary>
    public long WaitingBytesMax => Math.Min(64 << 20, Math.Max(2 << 20, Memory.LogBytesMax / _memories.Count));

    public ServerDisk Disk { get; }

    public TablePlacement Tables { get; }

    /// <inheritdoc cref="ReplicaPorts.MeasureDisk"/>
    public Func<Space?>? MeasureDisk => _ports.MeasureDisk;

    /// <summary>The cuts of states for checkpoints and moves.</summary>
    public CutStore Cuts { get; }

    public KeyScans Scans { get; }

    public VerificationStore Verifications { get; }

    /// <summary>Gets the journal of a group's replica.</summary>
    /// <param name="group">The group.</param>
    /// <returns>The journal.</returns>
    public IJournal GetJournal(GroupPlan group) => group.Lanes == 1
        ? _ports.JournalOf(group)
        : _laneJournals.GetOrAdd(group.Id, id => new LaneJournal(_ports.JournalOf(group), id, group.Lanes));

    /// <summary>Gets the snapshots and tables of a group's replica.</summary>
    public ReplicaStore GetStore(GroupPlan group) =>
        _stores.GetOrAdd(group.Id, static (_, of) => of.Local.MakeStore(of.Group), (Local: this, Group: group));

    public ReplicaMemory GetMemory(GroupPlan group) => _memories[group.Id];

    /// <summary>Gets the kept builds of a group; null if it has a built-in machine, or the host keeps none.</summary>
    public IBuilds? FindBuilds(GroupPlan group) => group.Build is null ? null : _ports.Builds?.Invoke(group);

    /// <summary>Creates the tables of a replica in memory; null if that fails. It uses the disk.</summary>
    public ReplicaTables? TryMove(GroupPlan group)
    {
        var store = GetStore(group);
        try
        {
            var tables = store.OpenTables();
            _reports.ReportMove(group.Id);
            return tables;
        }
        catch (TablesException cause)
        {
            store.NextMove = Deadline.After(PauseAfterFailedMove, _clock);
            _reports.ReportFailedDuty(group.Id, "move to disk", cause);
            return null;
        }
    }

    /// <summary>
    /// The most bytes of executed entries that one replica keeps in memory, for a follower that lags. A small memory lowers that only
    /// where the journal has the older entries.
    /// </summary>
    public long GetRetainedBytesMax(GroupPlan group)
    {
        var shareOfMemory = group.Durability == Durability.Memory ? long.MaxValue : Memory.RetainedBytesMax;
        return Math.Min(Options.RetainedLogBytes, Math.Min(Options.RetainedLogsBytes, shareOfMemory) / _memories.Count);
    }

    private ReplicaStore MakeStore(GroupPlan group)
    {
        var views = new ViewLeases(holder => Report(new InvalidOperationException($"{holder} has leaked old rows. Restart the server")));
        var cleaner = new TableCleaner(views, _clock, Report);
        return new ReplicaStore(group, _ports.SnapshotsOf(group), _ports.Tables?.Invoke(group), Tables, views, cleaner);

        void Report(Exception cause) => _reports.ReportFailedDuty(group.Id, "compaction", cause);
    }
}
