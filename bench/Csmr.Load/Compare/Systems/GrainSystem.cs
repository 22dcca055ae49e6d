using Csmr.Harness;
using Csmr.Load.Compare.Serving;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Csmr.Load.Compare.Systems;

/// <summary>An <see cref="AccountSilo"/> with one PostgreSQL server that flushes each commit, and an Orleans client.</summary>
public sealed class GrainSystem : ILoadSystem
{
    private readonly PostgresServer _postgres;
    private readonly OwnedProcess _silo;
    private readonly IHost _client;

    private GrainSystem(PostgresServer postgres, OwnedProcess silo, IHost client) => (_postgres, _silo, _client) = (postgres, silo, client);

    public string Name => "Orleans with PostgreSQL";

    public IReadOnlyList<int> Processes => [_silo.Id];

    public IGrainFactory Grains => _client.Services.GetRequiredService<IGrainFactory>();

    public static async Task<GrainSystem> StartAsync(CancellationToken cancellation)
    {
        var postgres = await PostgresServer.StartAsync(isDurable: true);
        await using (var database = NpgsqlDataSource.Create(postgres.ConnectionString))
        {
            await using var schema = database.CreateCommand(AccountSilo.Schema);
            await schema.ExecuteNonQueryAsync(cancellation);
        }

        int[] ports = [PortAllocator.Next(), PortAllocator.Next()];
        var silo = ServeCommand.Start("grains", ports, $"{postgres.ConnectionString};Maximum Pool Size=64;Max Auto Prepare=8");
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.UseOrleansClient(client => client.UseLocalhostClustering(ports[1]));
        var system = new GrainSystem(postgres, silo, builder.Build());
        await system._client.StartAsync(cancellation);
        return system;
    }

    public async ValueTask DisposeAsync()
    {
        await _client.StopAsync();
        _client.Dispose();
        await _silo.DisposeAsync();
        await _postgres.DisposeAsync();
    }
}
