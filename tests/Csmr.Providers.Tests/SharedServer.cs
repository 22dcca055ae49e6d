using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Harness;
using Csmr.Providers.Tests;
using Microsoft.Extensions.Hosting;

[assembly: AssemblyFixture(typeof(SharedServer))]

namespace Csmr.Providers.Tests;

/// <summary>One server process with the shipped manifest, and one silo with Orleans' own providers. Each starts when a test asks.</summary>
public sealed class SharedServer : IAsyncDisposable
{
    private readonly TemporaryDirectory _data = new();
    private readonly int _port = PortAllocator.Next();
    private readonly Lazy<Task<(ServerProcess Server, CsmrClient Client)>> _server;
    private readonly Lazy<Task<IHost>> _reference = new(StartReferenceAsync);

    public SharedServer()
    {
        Environment.SetEnvironmentVariable(ServerProcess.ShortLife.Name, ServerProcess.ShortLife.Value);
        _server = new(StartAsync);
    }

    public static string Manifest { get; } = ServerProcess.Manifest("orleans.yaml");

    public static InMemoryCluster InMemory(TimeProvider? time = null) => InMemoryCluster.FromManifest(Manifest, time);

    public async Task<CsmrClient> GetClientAsync() => (await _server.Value).Client;

    public async Task<Uri> GetUrlAsync() => (await _server.Value).Server.Http.BaseAddress!;

    public async Task<string> GetConnectionStringAsync()
    {
        await _server.Value;
        return $"csmr://localhost:{_port}/backend";
    }

    /// <summary>Gets the services of a running silo with grain storage and reminders in memory.</summary>
    public async Task<IServiceProvider> GetReferenceAsync() => (await _reference.Value).Services;

    public async ValueTask DisposeAsync()
    {
        if (_reference.IsValueCreated)
        {
            using var silo = await _reference.Value;
            await silo.StopAsync();
        }

        if (_server.IsValueCreated)
        {
            var (server, client) = await _server.Value;
            await client.DisposeAsync();
            await server.DisposeAsync();
        }

        _data.Dispose();
    }

    private static async Task<IHost> StartReferenceAsync()
    {
        var host = Silos.Build(static silo => Silos.Alone(silo).AddMemoryGrainStorageAsDefault().UseInMemoryReminderService());
        await host.StartAsync();
        return host;
    }

    private async Task<(ServerProcess, CsmrClient)> StartAsync()
    {
        var server = await ServerProcess.StartReadyAsync("--manifest", Manifest, "--data", _data.Path, "--gateway-port", $"{_port}");
        var options = new CsmrClientOptions { ClusterId = "backend", Addresses = [$"localhost:{_port}"], Timeout = Silos.Limit };
        return (server, await CsmrClient.ConnectAsync(options));
    }
}
