using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Room;

/// <summary>Reports <see cref="ServerMemory"/> in the log and in metrics, and tells it the results of full collections of garbage.</summary>
internal sealed partial class MemoryLoop(LocalStorage storage, LoopContext context, ILogger<MemoryLoop> logger)
    : BackgroundLoop("memory", OnFailure.Retry(TimeSpan.FromSeconds(1)), context)
{
    private const double WarningFill = 0.7;

    // Logs, caches, running calls and the runtime take this part of the limit. The budget leaves room for them.
    private const int UsualInLimit = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CollectionCounts = TimeSpan.FromSeconds(30);
    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConcurrentDictionary<string, ServerMemory> Watched = new(StringComparer.Ordinal);

    // The services that were reported, and whether they were full.
    private readonly Dictionary<ServiceMemory, bool> _reported = [];
    private long _collection;
    private long _collectedAt;

    static MemoryLoop()
    {
        Meter.CreateObservableGauge(
            "csmr.memory.fill",
            static () => Watched.Select(static one => new Measurement<double>(one.Value.Fill, Tag("silo", one.Key))),
            unit: null,
            "The memory of a server's fullest service, as a share of what that may hold. From 1 on, the service refuses calls");
        Meter.CreateObservableGauge("csmr.memory.used", MeasureUses, "By", "The memory that a service holds at a server, for one use");
    }

    private ServerMemory Memory => storage.Memory;

    protected override Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        Watched.TryAdd(storage.Silo, Memory);
        ReadLastCollection();
        foreach (var service in Memory.Services)
        {
            Report(service);
        }

        return Task.FromResult<TimeSpan?>(Pause);
    }

    protected override void OnEnded() => Watched.TryRemove(KeyValuePair.Create(storage.Silo, Memory));

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);

    private static IEnumerable<Measurement<long>> MeasureUses() =>
        from server in Watched.Values
        from service in server.Services
        from use in MemoryAccount.Uses
        let name = JsonNamingPolicy.KebabCaseLower.ConvertName(use.ToString())
        select new Measurement<long>(service.Measure(use), Tag("silo", server.Silo), Tag("service", service.Name), Tag("use", name));

    private void ReadLastCollection()
    {
        var blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        var background = GC.GetGCMemoryInfo(GCKind.Background);
        var last = blocking.Index > background.Index ? blocking : background;
        if (last.Index > _collection)
        {
            _collection = last.Index;
            _collectedAt = Clock.GetTimestamp();

            // A snapshot may hold a second copy of a state. That is no growth.
            var explained = (Memory.Used.AllBytes * (storage.Snapshots.IsBusy ? 2 : 1)) + (Memory.LimitBytes / UsualInLimit);
            var estimated = Memory.Services.Where(static one => one.IsEstimated).Sum(static one => one.Used[MemoryUse.Data]);
            Memory.Uncounted.Note(last.PromotedBytes / storage.ServersInProcess, explained, estimated);
        }
        else if (Clock.GetElapsedTime(_collectedAt) >= CollectionCounts)
        {
            Memory.Uncounted.Expire();
        }
    }

    // A service near its share comes and goes. So it has room again only well below it.
    private void Report(ServiceMemory service)
    {
        var fill = service.Fill;
        var isReported = _reported.TryGetValue(service, out var wasFull);
        if (!wasFull && service.Shortage is { } shortage)
        {
            _reported[service] = true;
            LogFull(shortage.Reason);
        }
        else if (wasFull && fill < WarningFill)
        {
            _reported[service] = false;
            LogRoom(storage.Silo, service.Name);
        }
        else if (!isReported && fill >= WarningFill)
        {
            _reported[service] = false;
            LogFilling(service.Name, (int)(100 * fill), storage.Silo);
        }
        else if (fill < WarningFill / 2)
        {
            _reported.Remove(service);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Service '{Service}' has {Percent} % of its share of the memory of {Silo}. At 100 % it refuses calls (docs/operate/failures.md)")]
    private partial void LogFilling(string service, int percent, string silo);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Reason} The service refuses calls that add to that")]
    private partial void LogFull(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The memory of {Silo} has room again for service '{Service}'")]
    private partial void LogRoom(string silo, string service);
}
