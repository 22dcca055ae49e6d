namespace Csmr.Cluster.Tests.Clusters;

/// <summary>One cluster for all tests that leave it healthy.</summary>
public sealed class HealthyCluster : IAsyncLifetime
{
    internal SiloCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await SiloCluster.StartAsync(Plans.Store());

    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
}
