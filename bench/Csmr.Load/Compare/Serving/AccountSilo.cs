using Microsoft.Extensions.Hosting;

namespace Csmr.Load.Compare.Serving;

public interface IAccountGrain : IGrainWithStringKey
{
    Task<long> DepositAsync(long amount);
}

public sealed class AccountState
{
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
}

/// <summary>One silo whose grains store their states in PostgreSQL.</summary>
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

    public static async Task<int> RunAsync(int[] ports, string connection, CancellationToken cancellation)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.UseOrleans(silo => silo
            .UseLocalhostClustering(ports[0], ports[1])
            .AddAdoNetGrainStorageAsDefault(options => (options.Invariant, options.ConnectionString) = ("Npgsql", connection)));
        using var host = builder.Build();
        await host.RunAsync(cancellation);
        return 0;
    }
}
