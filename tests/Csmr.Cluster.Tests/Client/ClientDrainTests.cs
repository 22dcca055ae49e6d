using System.Net;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Calls;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Client;

public sealed class ClientDrainTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: draining, version: 1}
        nodes: [n1]
        defaults: {f: 0}
        services: {store: {machine: kv}}
        expose: [store]
        """;

    [Fact]
    public async Task Stop_WaitsOnlyForClientsWithAConnection()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        var services = cluster.ServicesOf("gateway");
        var drain = services.GetRequiredService<ClientDrain>();

        await using var inside = new CsmrClient(services.GetRequiredService<IClusterClient>());
        await inside.InvokeAsync("put", new { key = "a", value = 1 }, null, TestContext.Current.CancellationToken);
        Assert.False(drain.HasClients);

        await using var outside = await CsmrClient.ConnectAsync(new CsmrClientOptions
        {
            ClusterId = cluster.Plan.Name,
            Gateways = [new IPEndPoint(IPAddress.Loopback, cluster.NodeOf("gateway").Settings.GatewayPort)],
        });
        Assert.True(drain.HasClients);
    }
}
