using Csmr.Harness;
using Csmr.Load.Compare.Serving;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Csmr.Load.Compare.Systems;

/// <summary>An <see cref="AccountSilo"/> with a storage that flushes each write, and an Orleans client.</summary>
public sealed class GrainSystem : ILoadSystem, ILoadTarget
{
    /// <summary>The most grains that are measured. PostgreSQL has a connection for each.</summary>
    public const int GrainsMax = 64;

    private readonly IAsyncDisposable _storage;
    private readonly Func<IReadOnlyList<int>> _servers;
    private readonly OwnedProcess _silo;
    private readonly IHost _client;
    private readonly List<IAccountGrain> _accounts = [];

    private GrainSystem(string name, IAsyncDisposable storage, Func<IReadOnlyList<int>> servers, string connection)
    {
        int[] ports = [PortAllocator.Next(), PortAllocator.Next()];
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.UseOrleansClient(client => client.UseLocalhostClustering(ports[1]));
        (Name, _storage, _servers, _silo, _client) =
            (name, storage, servers, ServeCommand.Start("grains", ports, connection), builder.Build());
    }

    public string Name { get; }

    public IReadOnlyList<int> Processes => [_silo.Id, .. _servers()];

    public IGrainFactory Grains => _client.Services.GetRequiredService<IGrainFactory>();

    /// <summary>Starts it with one PostgreSQL server.</summary>
    public static async Task<GrainSystem> WithPostgresAsync(CancellationToken cancellation)
    {
        var postgres = await PostgresServer.StartAsync(isDurable: true);
        await using (var database = NpgsqlDataSource.Create(postgres.ConnectionString))
        {
            await using var schema = database.CreateCommand(AccountSilo.Schema);
            await schema.ExecuteNonQueryAsync(cancellation);
        }

        var connection = $"{postgres.ConnectionString};Maximum Pool Size={GrainsMax};Max Auto Prepare=8";
        return await new GrainSystem("PostgreSQL", postgres, () => postgres.Processes, connection).ConnectAsync(cancellation);
    }

    /// <summary>Starts it with one Redis server. Orleans' provider would not wait for replicas.</summary>
    public static async Task<GrainSystem> WithRedisAsync(CancellationToken cancellation)
    {
        var redis = new RedisSystem();
        var address = await redis.StartAloneAsync(cancellation);
        return await new GrainSystem(redis.Name, redis, () => redis.Processes, AccountSilo.Redis + address).ConnectAsync(cancellation);
    }

    /// <summary>Starts it with three replicas that run the shipped manifest. The silo knows all three, as in Kubernetes.</summary>
    public static async Task<GrainSystem> WithCsmrAsync(Action<string> log, CancellationToken cancellation)
    {
        var manifest = await File.ReadAllTextAsync(ServerProcess.Manifest("orleans.yaml"), cancellation);
        var services = manifest[manifest.IndexOf("services:", StringComparison.Ordinal)..];
        var csmr = await CsmrSystem.StartAsync(services, log, cancellationToken: cancellation);
        var connection = $"csmr://{string.Join(',', csmr.Cluster.Replicas.Select(static replica => replica.OrleansGateway))}/bench";
        return await new GrainSystem(csmr.Name, csmr, () => csmr.Processes, connection).ConnectAsync(cancellation);
    }

    public Task OpenAsync(int clients)
    {
        while (_accounts.Count < clients)
        {
            _accounts.Add(Grains.GetGrain<IAccountGrain>($"client-{_accounts.Count}"));
        }

        return Task.CompletedTask;
    }

    public ValueTask PutAsync(int client, int key, int value) => new(_accounts[client].DepositAsync(1));

    public ValueTask GetAsync(int client, int key) => new(_accounts[client].ReloadAsync());

    public ValueTask LockAsync(int client) => throw new NotSupportedException();

    public async ValueTask DisposeAsync()
    {
        await _client.StopAsync();
        _client.Dispose();
        await _silo.DisposeAsync();
        await _storage.DisposeAsync();
    }

    private async Task<GrainSystem> ConnectAsync(CancellationToken cancellation)
    {
        await _client.StartAsync(cancellation);
        return this;
    }
}
