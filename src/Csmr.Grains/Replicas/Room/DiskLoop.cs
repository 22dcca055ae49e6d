using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Csmr.Grains.Routing;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Room;

/// <summary>Measures the free space of the data directory for <see cref="ServerDisk"/>.</summary>
internal sealed partial class DiskLoop(LocalReplicas local, LocalStorage storage, LoopContext context, ILogger<DiskLoop> logger)
    : BackgroundLoop("disk-room", OnFailure.Retry(TimeSpan.FromSeconds(1)), context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseNearFull = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WarningPause = TimeSpan.FromHours(1);
    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConcurrentDictionary<string, ServerDisk> Watched = new(StringComparer.Ordinal);

    private long? _warnedAt;

    static DiskLoop() => Meter.CreateObservableGauge(
        "csmr.disk.fill",
        static () => Watched.Select(static one => new Measurement<double>(one.Value.Fill ?? 0, new KeyValuePair<string, object?>("silo", one.Key))),
        unit: null,
        "The share of a server's disk that is used, or kept for its next snapshots. From 1 on, the disk counts as full");

    private ServerDisk Disk => storage.Disk;

    /// <summary>Finds a server of this process whose next snapshots need the room that a checkpoint on a disk would take.</summary>
    public static string? FindServerWithoutRoom(Space disk) => Watched.FirstOrDefault(one => one.Value.LacksRoomForCopy(disk)).Key;

    protected override Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        if (storage.MeasureDisk is not { } measure)
        {
            return Task.FromResult<TimeSpan?>(null);
        }

        // A snapshot that begins or ends during the measurement has a file on the disk too.
        var wasWriting = storage.Snapshots.IsBusy;
        if (measure() is { Bytes: > 0 } space)
        {
            var wasFull = Disk.Shortage is not null;
            var copies = local.Groups.Sum(group => storage.GetStore(group).CopyBytes);
            var servers = local.HasAllNodes ? local.Nodes.Count : 1;
            var need = new DiskNeed(storage.Snapshots.AllBytes, storage.Snapshots.GrowthBytes, servers, copies);
            Disk.Note(space, need, wasWriting || storage.Snapshots.IsBusy);
            Watched.TryAdd(local.Silo, Disk);
            Report(wasFull);
        }

        return Task.FromResult<TimeSpan?>(Disk.HasLittleRoom ? PauseNearFull : Pause);
    }

    protected override void OnEnded() => Watched.TryRemove(KeyValuePair.Create(local.Silo, Disk));

    private void Report(bool wasFull)
    {
        if (Disk.Shortage is { } shortage)
        {
            if (!wasFull)
            {
                LogFull(shortage.Reason);
            }
        }
        else if (wasFull)
        {
            LogRoom(local.Silo);
        }
        else if (Disk.IsNearlyFull && (_warnedAt is not { } warnedAt || Clock.GetElapsedTime(warnedAt) >= WarningPause))
        {
            _warnedAt = Clock.GetTimestamp();
            LogFilling(local.Silo, Disk.RoomBytes >> 20);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The disk of {Silo} will soon be full: {Mib} MiB are left beside its next snapshots (docs/operate/failures.md)")]
    private partial void LogFilling(string silo, long mib);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Reason} A group refuses new data if no majority has room")]
    private partial void LogFull(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The disk of {Silo} has room again")]
    private partial void LogRoom(string silo);
}
