using Orleans.Runtime;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>The silo n1, for tests without a cluster.</summary>
internal sealed class SiloName : ILocalSiloDetails
{
    public string Name => "n1";

    public string ClusterId => "store";

    public string DnsHostName => "";

    public SiloAddress SiloAddress => SiloAddress.Zero;

    public SiloAddress GatewayAddress => SiloAddress.Zero;
}
