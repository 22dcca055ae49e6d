using System.Collections.Concurrent;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Hangs;
using Csmr.Grains.Routing;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas;

/// <summary>Takes what the replicas of this silo have to tell, for the log, the metrics, the host and the console. Thread-safe.</summary>
internal sealed partial class ReplicaReports(LocalReplicas local, ReplicaPorts ports, ILogger<ReplicaReports> logger)
{
    /// <inheritdoc cref="LocalReplicas.Silo"/>
    public string Silo => local.Silo;

    /// <summary>The newest reports on the groups with queues that this silo leads.</summary>
    public ConcurrentDictionary<GroupId, QueueReport> Queues { get; } = new();

    /// <summary>The same for the groups with entities.</summary>
    public ConcurrentDictionary<GroupId, OutboxReport> Outboxes { get; } = new();

    /// <summary>The same for the groups with workflows.</summary>
    public ConcurrentDictionary<GroupId, WorkflowReport> Workflows { get; } = new();

    public HangLog HangLog { get; } = new(logger);

    /// <summary>Logs what has happened to the build of a group.</summary>
    public void ReportBuild(GroupId group, LogLevel level, string news) => LogBuild(level, group.Name, Silo, news);

    /// <summary>Reports that a replica has stopped until the process restarts.</summary>
    /// <param name="group">Its group.</param>
    /// <param name="cause">The reason.</param>
    public void ReportStop(GroupId group, Exception cause)
    {
        if (local.IsStopping)
        {
            return;
        }

        LogStopped(Silo, group.Name, cause.Message, cause);
        ports.OnReplicaStopped?.Invoke(group, cause);
    }

    /// <summary>Reports that a replica begins to move its state to disk.</summary>
    public void ReportMove(GroupId group) => LogMove(group.Name, Silo);

    /// <summary>Reports that a replica has got the snapshot of another one.</summary>
    public void ReportCopy(StoredSnapshot copy) => LogCopy(copy.Group.Name, Silo, copy.Slot.Number, copy.FileBytes);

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
        if (!local.IsStopping && cause is not SnapshotException)
        {
            LogNoSnapshot(Silo, group.Name, cause.Message, cause);
        }
    }

    /// <summary>Reports that a part of a snapshot could not be read for a peer. The peer asks again.</summary>
    /// <param name="group">The group.</param>
    /// <param name="cause">The reason.</param>
    public void ReportPartNotSent(GroupId group, Exception cause)
    {
        if (!local.IsStopping)
        {
            LogPartNotSent(Silo, group.Name, cause.Message, cause);
        }
    }

    public void ReportFailedDuty(GroupId group, string duty, Exception cause)
    {
        if (!local.IsStopping)
        {
            GrainMeter.LoopFailures.Add(duty);
            LogFailedDuty(duty, group.Name, Silo, $"{cause.GetType().Name}: {cause.Message}", cause);
        }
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

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The replica of group {Group} at {Silo} has copied the state of another replica (slot {Slot}, {Bytes} bytes)")]
    private partial void LogCopy(string group, string silo, long slot, long bytes);

    [LoggerMessage(Message = "Group {Group} at {Silo} {News}")]
    private partial void LogBuild(LogLevel level, string group, string silo, string news);

    [LoggerMessage(Level = LogLevel.Critical, Message = "The replica of group {Group} at {Silo} has stopped: {Reason}")]
    private partial void LogStopped(string silo, string group, string reason, Exception cause);
}
