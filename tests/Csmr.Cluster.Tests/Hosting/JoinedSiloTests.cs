using Csmr.Client;
using Csmr.Entities;
using Csmr.Grains.Routing;
using Csmr.Harness;
using Csmr.Hosting;
using Grpc.Net.Client;
using Microsoft.DurableTask.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>A grain in the assembly of an entity. Orleans must not find its copy too.</summary>
public interface IGreeterGrain : IGrainWithIntegerKey
{
    Task<string> GreetAsync();
}

public sealed class GreeterGrain : Grain, IGreeterGrain
{
    public Task<string> GreetAsync() => Task.FromResult("Hello");
}

/// <summary>CSMR in a silo that a program has already.</summary>
public sealed class JoinedSiloTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: joined}
        nodes: [web]
        services:
          visits: {machine: visit-count, replicas: 1}
        expose: [visits]
        """;

    private readonly TemporaryDirectory _place = new();

    public JoinedSiloTests() => File.WriteAllText(_place.Sub("csmr.yaml"), Manifest);

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task Silo_WithAnEntity_ServesItsOwnServices_AndKeepsTheDataOverARestart()
    {
        for (var start = 1; start <= 2; start++)
        {
            var host = Build("web");
            await using var closing = (IAsyncDisposable)host;
            await host.StartAsync(TestContext.Current.CancellationToken);
            var options = new CallOptions { Timeout = TimeSpan.FromMinutes(1) };
            var answer = await host.Services.GetRequiredService<ICsmrCaller>()
                .InvokeAsync("visit", new { key = "home" }, options, TestContext.Current.CancellationToken);
            Assert.Equal(start, answer.Result.GetInt32());
            Assert.Equal("Hello", await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IGreeterGrain>(0).GreetAsync());
            await host.StopAsync(TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Silo_WithRest_HasTheConsole_AndMakesACheckpoint()
    {
        var url = $"http://127.0.0.1:{PortAllocator.Next()}";
        var host = Build("web", $"--Csmr:Server:Urls={url}", $"--Csmr:Server:Checkpoints={_place.Sub("checkpoints")}");
        await using var closing = (IAsyncDisposable)host;
        await host.StartAsync(TestContext.Current.CancellationToken);
        await Until.TrueAsync(() => host.Services.GetRequiredService<IClusterView>().IsReady, "the group serves");

        using var http = new HttpClient();
        Assert.Contains("<html", await http.GetStringAsync(new Uri($"{url}/"), TestContext.Current.CancellationToken));
        Assert.Contains("csmr_", await http.GetStringAsync(new Uri($"{url}/metrics"), TestContext.Current.CancellationToken));
        using var output = new StringWriter();
        var code = await Task.Run(() => Csmr.Cli.CommandLine.Run(["checkpoint", "create", "--url", url], output, output));
        Assert.True(code == 0, output.ToString());
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Silo_WithRest_ServesThePortForWorkflows()
    {
        var manifest = Manifest.Replace("services:", "services:\n  flows: {machine: workflow, f: 0}");
        await File.WriteAllTextAsync(_place.Sub("csmr.yaml"), manifest);
        var port = PortAllocator.Next();
        var host = Build("web", "--Csmr:Server:Urls=http://127.0.0.1:0", $"--Csmr:Server:WorkflowPort={port}");
        await using var closing = (IAsyncDisposable)host;
        await host.StartAsync(TestContext.Current.CancellationToken);
        await Until.TrueAsync(() => host.Services.GetRequiredService<IClusterView>().IsReady, "the groups serve");

        using var channel = GrpcChannel.ForAddress($"http://127.0.0.1:{port}");
        var hub = new TaskHubSidecarService.TaskHubSidecarServiceClient(channel);
        Assert.False((await hub.GetInstanceAsync(new GetInstanceRequest { InstanceId = "none" })).Exists);
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public void Node_ThatTheManifestLacks_IsRefused() =>
        Assert.StartsWith("'n1' is no node of the manifest. It has web.", Assert.Throws<ArgumentException>(() => Build("n1")).Message);

    private IHost Build(string node, params string[] rest)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { Args = rest });
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(PortAllocator.Next(), PortAllocator.Next());
            silo.AddCsmr(_place.Sub("csmr.yaml"), node, _place.Path);
            if (rest.Length > 0)
            {
                silo.AddCsmrRest();
            }
        });
        return builder.Build();
    }

    [Entity]
    [Creates]
    public sealed class VisitCount
    {
        private int _visits;

        public int Visit() => ++_visits;
    }
}
