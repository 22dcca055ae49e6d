using System.Diagnostics;
using Csmr.Client;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Grains.Silos;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>Who is where, and who may call whom.</summary>
public sealed class AddressingTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>
{
    private readonly SiloCluster _cluster = healthy.Cluster;

    private IGrainFactory Grains => _cluster.ServicesOf("gateway").GetRequiredService<IGrainFactory>();

    [Fact]
    public async Task Replicas_Activated_AreOnTheSiloOfTheirKey()
    {
        var management = Grains.GetGrain<IManagementGrain>(0);
        foreach (var node in Plans.Nodes)
        {
            var address = _cluster.ServicesOf(node).GetRequiredService<ILocalSiloDetails>().SiloAddress;
            Assert.Equal(address, await management.GetActivationAddress(Grains.GetGrain<IPaxosLogGrain>($"{node}/kv")));
            Assert.Equal(address, await management.GetActivationAddress(Grains.GetGrain<IReplicaGrain>($"{node}/kv")));
        }
    }

    [Fact]
    public async Task Replica_OfAnUnknownSilo_IsRefusedAtOnce()
    {
        var fastest = TimeSpan.MaxValue;
        for (var i = 0; i < 5; i++)
        {
            var watch = Stopwatch.StartNew();
            await Assert.ThrowsAsync<ReplicaUnavailableException>(() => Grains.GetGrain<IPaxosLogGrain>($"nobody-{i}/kv").StatusAsync(withDigest: false));
            fastest = watch.Elapsed < fastest ? watch.Elapsed : fastest;
        }

        // Orleans' own retries would take half a second each.
        Assert.True(fastest < TimeSpan.FromMilliseconds(400), $"the fastest of five refusals took {fastest}");
    }

    [Theory]
    [InlineData("gateway/kv")]
    [InlineData("n1/nothing")]
    public async Task Replica_ThatThePlanDoesNotHave_IsNotActivated(string key) =>
        await Assert.ThrowsAnyAsync<Exception>(() => Grains.GetGrain<IPaxosLogGrain>(key).StatusAsync(withDigest: false));

    [Fact]
    public async Task Client_CallsTheProxyGrain_AndIsRefusedByInternalGrains()
    {
        using var host = Host.CreateApplicationBuilder().UseClient(_cluster).Build();
        await host.StartAsync();
        var client = host.Services.GetRequiredService<IClusterClient>();

        var reply = await client.GetGrain<IProxyGrain>(0).InvokeAsync(new InvocationRequest
        {
            Operation = "put",
            Arguments = """{"key": "from-a-client", "value": true}"""u8.ToArray(),
        });
        Assert.Equal(CallStatus.Done, reply.Status);
        Assert.NotEmpty(await client.GetGrain<IProxyGrain>(0).DescribeAsync());
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => client.GetGrain<IPaxosLogGrain>("n1/kv").StatusAsync(withDigest: false));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => client.GetGrain<IReplicaGrain>("n1/kv").CaptureAsync());
        await host.StopAsync();
    }
}
