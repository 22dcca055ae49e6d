using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>Makes the storage of a silo that does not run.</summary>
internal static class Storages
{
    public static (LocalStorage Storage, ReplicaReports Reports) Make(ReplicaPorts ports, ReplicaOptions options)
    {
        var local = new LocalReplicas(new SiloName(), ports, Options.Create(options));
        var reports = new ReplicaReports(local, ports, NullLogger<ReplicaReports>.Instance);
        return (new LocalStorage(local, ports, reports, TimeProvider.System), reports);
    }
}
