using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Csmr.Hosting.Silos;

/// <summary>
/// The identity of a silo. It differs from Orleans' own in the generation, which Orleans takes from the machine's clock. If two silos have the same address or name, the one with the
/// lower generation stops. So if a silo's clock was ahead, no silo could replace it until that time. Here, each generation is above all that the table
/// contains.
/// </summary>
/// <param name="silo">The silo's name.</param>
/// <param name="cluster">The cluster's name.</param>
/// <param name="endpoints">The silo's addresses.</param>
/// <param name="lastGeneration">The last generation in the table.</param>
internal sealed class SiloIdentity(
    IOptions<SiloOptions> silo, IOptions<ClusterOptions> cluster, IOptions<EndpointOptions> endpoints, int lastGeneration) : ILocalSiloDetails
{
    /// <inheritdoc/>
    public string Name => silo.Value.SiloName;

    /// <inheritdoc/>
    public string ClusterId => cluster.Value.ClusterId;

    /// <inheritdoc/>
    public string DnsHostName { get; } = Dns.GetHostName();

    /// <inheritdoc/>
    public SiloAddress SiloAddress { get; } = SiloAddress.New(
        endpoints.Value.AdvertisedIPAddress, endpoints.Value.SiloPort, Math.Max(SiloAddress.AllocateNewGeneration(), lastGeneration + 1));

    /// <inheritdoc/>
    public SiloAddress GatewayAddress { get; } = SiloAddress.New(endpoints.Value.AdvertisedIPAddress, endpoints.Value.GatewayPort, 0);
}
