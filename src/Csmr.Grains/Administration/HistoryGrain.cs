using Csmr.Grains.Calls;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;

namespace Csmr.Grains.Administration;

/// <summary>One silo's part of <see cref="IClusterHistory"/>. Each group is the original group of the key or queue.</summary>
[Alias("csmr.IHistoryGrain"), GrainInterfaceType("csmr.IHistoryGrain")]
internal interface IHistoryGrain : IAddressable
{
    /// <summary>Packs the <see cref="CallHistory"/> of the silo's process.</summary>
    [Alias("PackCalls"), ResponseTimeout("00:00:05")]
    Task<byte[]> PackCallsAsync();

    [Alias("Report"), ResponseTimeout("00:00:05")]
    Task<SiloReport> ReportAsync();

    /// <summary>Lists the calls that wait at the silo to take a key.</summary>
    [Alias("ListWaiters"), ResponseTimeout("00:00:05")]
    Task<WaitingClient[]> ListWaitersAsync(string group, string key);

    /// <summary>Lists the silo's measurements of a queue.</summary>
    [Alias("ListLengths"), ResponseTimeout("00:00:05")]
    Task<QueueLength[]> ListLengthsAsync(string group, string queue);

    /// <summary>Lists the workers that have asked the silo for jobs of a queue.</summary>
    [Alias("ListWorkers"), ResponseTimeout("00:00:05")]
    Task<SeenWorker[]> ListWorkersAsync(string group, string queue);

    /// <summary>Lets the silo keep the name of a projection. Returns false if its release cannot.</summary>
    [Alias("KeepProjection"), ResponseTimeout("00:00:05")]
    Task<bool> KeepProjectionAsync(string name);
}

/// <summary>See <see cref="IHistoryGrain"/>.</summary>
/// <param name="ports">Null at a silo without replicas.</param>
/// <param name="reports">Null at a silo without replicas.</param>
[GrainType(ReplicaKey.AdministrationPrefix + "history"), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class HistoryGrain(CallRunner calls, ILocalSiloDetails self, ReplicaPorts? ports = null, ReplicaReports? reports = null)
    : SiloOnlyGrain, IGrainWithStringKey, IHistoryGrain
{
    public Task<byte[]> PackCallsAsync() => Task.FromResult(CallHistory.OfProcess.Pack());

    // It measures the disk, so it must not be a turn of the grain.
    public Task<SiloReport> ReportAsync() => Task.Run(Report);

    public Task<WaitingClient[]> ListWaitersAsync(string group, string key) => Task.FromResult(calls.FindWaiters(new GroupId(group), key));

    public Task<QueueLength[]> ListLengthsAsync(string group, string queue) =>
        Task.FromResult(calls.Lengths.List(new GroupId(group), queue));

    public Task<SeenWorker[]> ListWorkersAsync(string group, string queue) =>
        Task.FromResult(calls.Workers.List(new GroupId(group), queue, self.Name));

    // It writes a file, so it must not be a turn of the grain.
    public async Task<bool> KeepProjectionAsync(string name)
    {
        await Task.Run(() => calls.Projections.KeepName(name));
        return true;
    }

    private SiloReport Report() => new(
        self.Name,
        new Space(Environment.WorkingSet, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
        ports?.MeasureDisk?.Invoke(),
        calls.Notable.List(),
        calls.Lengths.CountDead())
    {
        Queues = [.. reports?.Queues.Values ?? []],
        Outboxes = [.. reports?.Outboxes.Values ?? []],
        Workflows = [.. reports?.Workflows.Values ?? []],
        Projections = calls.Projections.List(),
        ProjectionNames = calls.Projections.ListNames(),
    };
}
