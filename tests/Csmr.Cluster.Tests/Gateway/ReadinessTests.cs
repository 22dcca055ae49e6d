using System.Net;
using Csmr.Gateway.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>No health check says that all is well while replicas have stopped or a group has no leader.</summary>
public sealed class ReadinessTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Server_WithAStoppedReplica_IsNotReady_AndItsClientIsDegradedWithoutAMajority()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        await using var host = await RestHost.OverAsync(cluster);
        var state = host.Services.GetRequiredService<ServingState>();
        state.FindStoppedReplicas = static () => [(new GroupId("kv"), "The replica of kv at n1 has stopped.")];
        using var stopped = await host.Http.GetAsync("/health/ready", Stop);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, stopped.StatusCode);
        Assert.Contains("Restart the server. The replica of kv at n1", await stopped.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);

        state.FindStoppedReplicas = static () => [];
        var services = new ServiceCollection().AddLogging();
        services.AddCsmrRestClient(options => options.Address = host.Http.BaseAddress!.ToString());
        services.AddHealthChecks().AddCsmr(timeout: TimeSpan.FromMinutes(1));
        await using var provider = services.BuildServiceProvider();
        await Task.WhenAll(Plans.Nodes[1..].Select(cluster.KillSiloAsync));
        await Until.TrueAsync(async () => (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync(Stop)).Status == HealthStatus.Degraded, "the check notices it");
    }
}
