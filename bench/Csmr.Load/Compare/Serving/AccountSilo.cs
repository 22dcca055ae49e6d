using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace Csmr.Load.Compare.Serving;

public interface IAccountGrain : IGrainWithStringKey
{
    Task<long> DepositAsync(long amount);

    /// <summary>Reads the state from its storage, as an activation does.</summary>
    Task ReloadAsync();
}

[GenerateSerializer]
public sealed class AccountState
{
    [Id(0)]
    public long Balance { get; set; }
}

/// <summary>An account as Orleans' documentation writes one: it answers when its state is stored.</summary>
public sealed class AccountGrain([PersistentState("account")] IPersistentState<AccountState> stored) : Grain, IAccountGrain
{
    public async Task<long> DepositAsync(long amount)
    {
        stored.State.Balance += amount;
        await stored.WriteStateAsync();
        return stored.State.Balance;
    }

    public Task ReloadAsync() => stored.ReadStateAsync();
}

/// <summary>One silo whose grains store their states in PostgreSQL, Redis or CSMR.</summary>
public static class AccountSilo
{
    /// <summary>The queries that Orleans' provider reads from the database. A write is one statement that checks the version.</summary>
    public const string Schema = """
        CREATE TABLE states (id text PRIMARY KEY, payload bytea, version integer NOT NULL);
        CREATE TABLE OrleansQuery (QueryKey text PRIMARY KEY, QueryText text NOT NULL);
        INSERT INTO OrleansQuery VALUES
        ('ReadFromStorageKey', 'SELECT payload AS PayloadBinary, version AS Version FROM states WHERE id = @GrainIdExtensionString'),
        ('WriteToStorageKey', 'INSERT INTO states VALUES (@GrainIdExtensionString, @PayloadBinary, 1) ON CONFLICT (id) DO UPDATE
            SET payload = excluded.payload, version = states.version + 1 WHERE states.version = @GrainStateVersion::integer
            RETURNING version AS NewGrainStateVersion'),
        ('ClearStorageKey', 'DELETE FROM states WHERE id = @GrainIdExtensionString RETURNING version AS NewGrainStateVersion');
        """;

    /// <summary>The beginning of a connection string of Redis.</summary>
    public const string Redis = "redis://";

    public static async Task<int> RunAsync(int[] ports, string connection, CancellationToken cancellation)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.UseOrleans(silo => AddStorage(silo.UseLocalhostClustering(ports[0], ports[1]).UseTransactions(), connection));
        using var host = builder.Build();
        await host.RunAsync(cancellation);
        return 0;
    }

    private static ISiloBuilder AddStorage(ISiloBuilder silo, string connection) =>
        connection.StartsWith("csmr://", StringComparison.Ordinal)
            ? silo.AddCsmrGrainStorageAsDefault(options => options.ConnectionString = connection)
        : connection.StartsWith(Redis, StringComparison.Ordinal)
            ? silo.AddRedisGrainStorageAsDefault(options =>
                options.ConfigurationOptions = ConfigurationOptions.Parse(connection[Redis.Length..]))
        : silo.AddAdoNetGrainStorageAsDefault(options => (options.Invariant, options.ConnectionString) = ("Npgsql", connection));
}
