using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Hangs;
using Csmr.Grains.Replicas.Lanes;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Grains.Replicas.Tables;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Replicas;

/// <summary>The replicas of this silo: their journals, snapshots and options, and those that have stopped. It makes sure that each starts once.</summary>
internal sealed partial class LocalReplicas
{
    private static readonly TimeSpan PauseAfterFailedMove = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, bool> _claimed = new(StringComparer.Ordinal);
    private readonly FormedGroups _formedInMemory = new(new Dictionary<string, long>(), static _ => { });
    private readonly ConcurrentDictionary<GroupId, LaneJournal> _laneJournals = new();
    private readonly TaskCompletionSource _admitted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<GroupId, ReplicaStore> _stores = new();
    private readonly Dictionary<GroupId, ReplicaMemory> _memories;
    private readonly ReplicaPorts _ports;
    private readonly TimeProvider _clock;
    private readonly ILogger<LocalReplicas> _logger;

    /// <summary>Creates it.</summary>
    /// <param name="silo">This silo.</param>
    /// <param name="ports">The plan, the journals and the snapshots of the host.</param>
    /// <param name="options">The times and limits.</param>
    /// <param name="clock">The time.</param>
    /// <param name="logger">The log.</param>
    public LocalReplicas(ILocalSiloDetails silo, ReplicaPorts ports, IOptions<ReplicaOptions> options, TimeProvider clock, ILogger<LocalReplicas> logger)
    {
        Cuts = new CutStore(clock);
        Scans = new KeyScans(clock);
        ServersInProcess = ports.HasAllNodes ? ports.Plan.Nodes.Count : 1;
        var limitBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / ServersInProcess;
        Memory = new ServerMemory(silo.Name, limitBytes, options.Value.MemoryFullPercent);
        Places = new BatchPlaces(Memory, clock);
        _memories = ports.Plan.Groups.ToDictionary(
            static group => group.Id, group => new ReplicaMemory(Memory.Open(group.Service, group.Machine.Definition)));
        Disk = new ServerDisk(silo.Name);
        Tables = new TablePlacement(options.Value.StateOnDisk, Memory, Math.Max(1, ports.Plan.Groups.Count));
        Verifications = new VerificationStore(clock);
        Counters = ports.Plan.Balance is { } balance && (balance.SpreadsLeaders || ports.Plan.Groups.Any(static group => group.IsSpare))
            ? ports.Plan.Groups.ToDictionary(static group => group.Id, static _ => new CallCounter())
            : new Dictionary<GroupId, CallCounter>();
        Running = ports.Plan.Groups.Where(static group => !group.Machine.Definition.IsPartOfPlatform)
            .ToDictionary(static group => group.Id, static _ => new RunningCalls());
        HangLog = new HangLog(logger);
        _ports = ports;
        _clock = clock;
        _logger = logger;
        Silo = silo.Name;
        Options = options.Value;
        Groups = ports.Plan.Groups;
        Nodes = ports.Plan.Nodes;
        foreach (var group in Groups)
        {
            GrainMeter.LeaderChanges.Expect(group.Id.Name);
        }
    }

    /// <summary>This silo's name.</summary>
    public string Silo { get; }

    /// <summary>The newest reports on the groups with queues that this silo leads.</summary>
    public ConcurrentDictionary<GroupId, QueueReport> Queues { get; } = new();

    /// <summary>The same for the groups with entities.</summary>
    public ConcurrentDictionary<GroupId, OutboxReport> Outboxes { get; } = new();

    /// <summary>The same for the groups with workflows.</summary>
    public ConcurrentDictionary<GroupId, WorkflowReport> Workflows { get; } = new();

    /// <summary>The times and limits.</summary>
    public ReplicaOptions Options { get; }

    /// <summary>All groups of the plan. Each has a replica here, or may get one.</summary>
    public IReadOnlyList<GroupPlan> Groups { get; }

    /// <summary>The silos that have replicas, or may get some.</summary>
    public IReadOnlyList<string> Nodes { get; }

    /// <inheritdoc cref="ReplicaPorts.HasAllNodes"/>
    public bool HasAllNodes => _ports.HasAllNodes;

    /// <summary>Makes the replicas take their snapshots one after the other.</summary>
    public SiloSnapshots Snapshots { get; } = new();

    /// <summary>The leaders of the groups.</summary>
    public LeaderTable Leaders { get; } = new();

    public IdleReplicas Idle { get; } = new();

    /// <summary>The servers that share the memory of this process.</summary>
    public int ServersInProcess { get; }

    public ServerMemory Memory { get; }

    public BatchPlaces Places { get; }

    /// <summary>TB6: the size of the entries that may wait for their execution at one replica. Then it takes no more.</summary>
    public long WaitingBytesMax => Math.Min(64 << 20, Math.Max(2 << 20, Memory.LogBytesMax / Groups.Count));

    public ServerDisk Disk { get; }

    public TablePlacement Tables { get; }

    /// <inheritdoc cref="ReplicaPorts.MeasureDisk"/>
    public Func<Space?>? MeasureDisk => _ports.MeasureDisk;

    /// <summary>The cuts of states for checkpoints and moves.</summary>
    public CutStore Cuts { get; }

    public KeyScans Scans { get; }

    public VerificationStore Verifications { get; }

    /// <summary>The calls of each group; none if no balancer needs them.</summary>
    public IReadOnlyDictionary<GroupId, CallCounter> Counters { get; }

    /// <summary>The calls that run now, for each group with a user's state machine.</summary>
    public IReadOnlyDictionary<GroupId, RunningCalls> Running { get; }

    public HangLog HangLog { get; }

    public bool SpreadsLeaders => _ports.Plan.Balance is { SpreadsLeaders: true };

    public FormedGroups Formed => _ports.Formed?.Invoke() ?? _formedInMemory;

    /// <summary>Completes when this silo has joined the cluster. Its replicas wait for that.</summary>
    public Task Admitted => _admitted.Task;

    /// <summary>Whether the silo is stopping. Failures are not logged then.</summary>
    public bool IsStopping { get; set; }

    /// <summary>Whether a replica of this silo has belonged to a formed group since the start.</summary>
    public bool HasJoinedGroup { get; private set; }

    /// <summary>Whether the silo has announced that it stops in a moment (<see cref="Routing.ReplicaStatus.IsLeaving"/>).</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Lets the replicas start, because the other silos have accepted this one.</summary>
    public void Admit() => _admitted.TrySetResult();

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

    /// <summary>Logs what has happened to the build of a group.</summary>
    public void ReportBuild(GroupId group, LogLevel level, string news) => LogBuild(level, group.Name, Silo, news);

    /// <summary>Claims the log of a replica for its log grain. A second activation in the same process is refused, since it would lack the state in memory.</summary>
    /// <param name="key">The grain's key.</param>
    /// <returns>The group, and the replica that the plan has in this silo, if any.</returns>
    /// <exception cref="InvalidOperationException">The key belongs to another silo, or another activation has claimed the log.</exception>
    public (GroupPlan Group, ReplicaPlan? Planned) ClaimLog(string key) => Claim("log", key);

    /// <summary>Claims the state of a replica for its replica grain.</summary>
    /// <param name="key">The grain's key.</param>
    /// <returns>The group.</returns>
    /// <exception cref="InvalidOperationException">The key belongs to another silo, or another activation has claimed the state.</exception>
    public GroupPlan ClaimExecution(string key) => Claim("replica", key).Group;

    /// <summary>Reports that a replica has stopped until the process restarts.</summary>
    /// <param name="group">Its group.</param>
    /// <param name="cause">The reason.</param>
    public void ReportStop(GroupId group, Exception cause)
    {
        if (IsStopping)
        {
            return;
        }

        LogStopped(Silo, group.Name, cause.Message, cause);
        _ports.OnReplicaStopped?.Invoke(group, cause);
    }

    /// <summary>Reports that a replica belongs to a formed group.</summary>
    /// <param name="group">The group.</param>
    public void ReportFormed(GroupPlan group)
    {
        HasJoinedGroup = true;
        _ports.OnReplicaFormed?.Invoke(group);
    }

    /// <summary>Creates the tables of a replica in memory; null if that fails. It uses the disk.</summary>
    public ReplicaTables? TryMove(GroupPlan group)
    {
        var store = GetStore(group);
        try
        {
            var tables = store.OpenTables();
            LogMove(group.Id.Name, Silo);
            return tables;
        }
        catch (TablesException cause)
        {
            store.NextMove = Deadline.After(PauseAfterFailedMove, _clock);
            ReportFailedDuty(group.Id, "move to disk", cause);
            return null;
        }
    }

    /// <summary>Reports that the data of a removed replica are deleted.</summary>
    public void ReportFreed(GroupId group, ReplicaId replica) => LogFreed(replica, group.Name, Silo);

    /// <summary>Reports that a replica has begun or ceased to serve as its group's leader.</summary>
    /// <param name="group">The group.</param>
    /// <param name="ballot">Its ballot.</param>
    /// <param name="isServing">Whether it serves now.</param>
    public void ReportLeadership(GroupId group, string ballot, bool isServing)
    {
        if (isServing)
        {
            GrainMeter.LeaderChanges.Add(group.Name);
            LogLeads(Silo, group.Name, ballot);
        }
        else
        {
            LogLeadsNoMore(Silo, group.Name, ballot);
        }
    }

    /// <summary>Reports that a replica has begun to lead a lane, counted from 1.</summary>
    public void ReportLane(GroupId group, int lane, string ballot) => LogLeadsLane(Silo, lane, group.Name, ballot);

    /// <summary>Reports that a replica could not take or receive a snapshot. It goes on, and tries again later.</summary>
    /// <param name="group">The group.</param>
    /// <param name="cause">The reason.</param>
    public void ReportNoSnapshot(GroupId group, Exception cause)
    {
        // The store itself logs the faults of its disk.
        if (!IsStopping && cause is not SnapshotException)
        {
            LogNoSnapshot(Silo, group.Name, cause.Message, cause);
        }
    }

    /// <summary>Reports that a part of a snapshot could not be read for a peer. The peer asks again.</summary>
    /// <param name="group">The group.</param>
    /// <param name="cause">The reason.</param>
    public void ReportPartNotSent(GroupId group, Exception cause)
    {
        if (!IsStopping)
        {
            LogPartNotSent(Silo, group.Name, cause.Message, cause);
        }
    }

    public void ReportFailedDuty(GroupId group, string duty, Exception cause)
    {
        if (!IsStopping)
        {
            GrainMeter.LoopFailures.Add(duty);
            LogFailedDuty(duty, group.Name, Silo, $"{cause.GetType().Name}: {cause.Message}", cause);
        }
    }

    /// <summary>
    /// The most bytes of executed entries that one replica keeps in memory, for a follower that lags. A small memory lowers that only
    /// where the journal has the older entries.
    /// </summary>
    public long GetRetainedBytesMax(GroupPlan group)
    {
        var shareOfMemory = group.Durability == Durability.Memory ? long.MaxValue : Memory.RetainedBytesMax;
        return Math.Min(Options.RetainedLogBytes, Math.Min(Options.RetainedLogsBytes, shareOfMemory) / Groups.Count);
    }

    private ReplicaStore MakeStore(GroupPlan group)
    {
        var views = new ViewLeases(holder => Report(new InvalidOperationException($"{holder} has leaked old rows. Restart the server")));
        var cleaner = new TableCleaner(views, _clock, Report);
        return new ReplicaStore(group.Id, _ports.SnapshotsOf(group), _ports.Tables?.Invoke(group), Tables, views, cleaner);

        void Report(Exception cause) => ReportFailedDuty(group.Id, "compaction", cause);
    }

    private (GroupPlan Group, ReplicaPlan? Planned) Claim(string part, string key)
    {
        if (!ReplicaKey.TryRead(key, out var silo, out var id) || !string.Equals(silo, Silo, StringComparison.Ordinal))
        {
            throw new InvalidOperationException($"Replica '{key}' does not belong to server '{Silo}'.");
        }

        var group = Groups.FirstOrDefault(group => group.Id == id)
            ?? throw new InvalidOperationException($"The plan has no group '{id}'.");
        if (!_claimed.TryAdd($"{part} {key}", value: true))
        {
            throw new InvalidOperationException($"The {part} of replica '{key}' was active in this process before: restart the process.");
        }

        return (group, group.Replicas.FirstOrDefault(replica => string.Equals(replica.Node, Silo, StringComparison.Ordinal)));
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Silo} leads group {Group} (ballot {Ballot})")]
    private partial void LogLeads(string silo, string group, string ballot);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Silo} leads lane {Lane} of group {Group} (ballot {Ballot})")]
    private partial void LogLeadsLane(string silo, int lane, string group, string ballot);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Silo} does not lead group {Group} any more (ballot {Ballot})")]
    private partial void LogLeadsNoMore(string silo, string group, string ballot);

    [LoggerMessage(Level = LogLevel.Error, Message = "The replica of group {Group} at {Silo} has no new snapshot, its journal grows on: {Reason}")]
    private partial void LogNoSnapshot(string silo, string group, string reason, Exception cause);

    [LoggerMessage(Level = LogLevel.Error, Message = "The replica of group {Group} at {Silo} could not send a part of a snapshot to another replica: {Reason}")]
    private partial void LogPartNotSent(string silo, string group, string reason, Exception cause);

    [LoggerMessage(Level = LogLevel.Information, Message = "Group {Group} has removed {Replica}. Its data at {Silo} are deleted")]
    private partial void LogFreed(ReplicaId replica, string group, string silo);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The duty '{Duty}' of group {Group} has failed at {Silo}, and tries again: {Reason}")]
    private partial void LogFailedDuty(string duty, string group, string silo, string reason, Exception cause);

    [LoggerMessage(Level = LogLevel.Information, Message = "The replica of group {Group} at {Silo} moves its state from memory to disk")]
    private partial void LogMove(string group, string silo);

    [LoggerMessage(Message = "Group {Group} at {Silo} {News}")]
    private partial void LogBuild(LogLevel level, string group, string silo, string news);

    [LoggerMessage(Level = LogLevel.Critical, Message = "The replica of group {Group} at {Silo} has stopped: {Reason}")]
    private partial void LogStopped(string silo, string group, string reason, Exception cause);
}
