using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// Measures the live objects of the process for <see cref="ServerMemory"/>. Only a full collection tells them from garbage. So the loop
/// asks for one in the background, but only while objects and garbage together could fill the server or its disk.
/// </summary>
internal sealed partial class MemoryLoop(LocalReplicas local, LoopContext context, ILogger<MemoryLoop> logger)
    : BackgroundLoop("memory", OnFailure.Retry(TimeSpan.FromSeconds(1)), context)
{
    private const double WarningFill = 0.7;

    // Its collections take a tenth of the time at most, unless the heap grows by this share of the limit meanwhile.
    private const int PausesPerCollection = 10;
    private const double QuickGrowth = 0.03;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PauseNearFull = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CollectionPauseMin = TimeSpan.FromSeconds(2);
    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConcurrentDictionary<string, ServerMemory> Watched = new(StringComparer.Ordinal);

    private long _collection;
    private long _heapAfterCollection;
    private long _collectedAt;
    private long? _askedAt;
    private TimeSpan _collectionPause = CollectionPauseMin;
    private bool _hasWarned;

    static MemoryLoop() => Meter.CreateObservableGauge(
        "csmr.memory.fill",
        static () => Watched.Select(static one => new Measurement<double>(one.Value.Fill, new KeyValuePair<string, object?>("silo", one.Key))),
        unit: null,
        "The live objects of a server with replicas, as a share of what it may hold. From 1 on, it refuses new data");

    private ServerMemory Memory => local.Memory;

    protected override Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        Watched.TryAdd(local.Silo, Memory);
        ReadLastCollection();
        var heap = GC.GetTotalMemory(forceFullCollection: false);
        if (_askedAt is null && NeedsCollection(heap))
        {
            _askedAt = Clock.GetTimestamp();
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }

        var isNear = Memory.Shortage is null && heap >= WarningFill * Memory.FullBytes;
        return Task.FromResult<TimeSpan?>(isNear || _askedAt is not null ? PauseNearFull : Pause);
    }

    protected override void OnEnded() => Watched.TryRemove(KeyValuePair.Create(local.Silo, Memory));

    private bool NeedsCollection(long heap)
    {
        // FS3: the methods of entities may make much state of a small log.
        if (heap - _heapAfterCollection >= local.Disk.GrowthBytesMax && local.Disk.RoomBytes < Memory.FullBytes)
        {
            return true;
        }

        if (heap < Memory.FullBytes && Memory.Shortage is null)
        {
            return false;
        }

        return heap - _heapAfterCollection >= QuickGrowth * Memory.LimitBytes || Clock.GetElapsedTime(_collectedAt) >= _collectionPause;
    }

    private void ReadLastCollection()
    {
        var blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        var background = GC.GetGCMemoryInfo(GCKind.Background);
        var last = blocking.Index > background.Index ? blocking : background;
        if (last.Index <= _collection)
        {
            return;
        }

        _collection = last.Index;
        _collectedAt = Clock.GetTimestamp();
        _heapAfterCollection = GC.GetTotalMemory(forceFullCollection: false);
        if (_askedAt is { } askedAt)
        {
            var pause = PausesPerCollection * Clock.GetElapsedTime(askedAt);
            _collectionPause = pause > CollectionPauseMin ? pause : CollectionPauseMin;
            _askedAt = null;
        }

        Note(last.PromotedBytes);
    }

    private void Note(long liveBytes)
    {
        var wasFull = Memory.Shortage is not null;
        Memory.Note(liveBytes);
        if (Memory.Shortage is { } shortage && !wasFull)
        {
            LogFull(shortage.Reason);
        }
        else if (Memory.Shortage is null && wasFull)
        {
            LogRoom(local.Silo);
        }
        else if (Memory.Fill >= WarningFill && !_hasWarned)
        {
            LogFilling(local.Silo, liveBytes >> 20, Memory.FullBytes >> 20);
        }

        // The log of a replica comes and goes, so a fill near the mark would warn at each snapshot.
        _hasWarned = Memory.Fill >= (_hasWarned ? WarningFill / 2 : WarningFill);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The objects of {Silo} take {Mib} MiB. At {FullMib} MiB it refuses new data (docs/operate/failures.md)")]
    private partial void LogFilling(string silo, long mib, long fullMib);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Reason} Its groups refuse new data, unless an upgrade is not finished")]
    private partial void LogFull(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The memory of {Silo} has room again")]
    private partial void LogRoom(string silo);
}
