using Csmr.Harness;
using Csmr.Load.Compare.Systems;
using Npgsql;

namespace Csmr.Load.Compare.Bulk;

/// <summary>The same work by PostgreSQL's own programs.</summary>
internal sealed class PostgresBulk(ReplicatedPostgres postgres, string dump) : IBulkWork
{
    private const string Table = "create table orders (key text primary key, customer text, note text, at timestamptz, price numeric)";

    public string ConnectionString => postgres.ConnectionString;

    public static async Task<PostgresBulk> StartAsync(int replicas, string folder, CancellationToken cancellation)
    {
        var postgres = new ReplicatedPostgres(standbys: replicas - 1);
        try
        {
            await postgres.StartAsync(() => postgres.AskAsync(Table), cancellation);
            return new PostgresBulk(postgres, Path.Combine(folder, "orders.dump"));
        }
        catch
        {
            await postgres.DisposeAsync();
            throw;
        }
    }

    public Task ImportAsync(string csv) => RunAsync("psql", "-c", $"\\copy orders from '{csv}' csv header");

    public Task ExportAsync(string csv) => RunAsync("psql", "-c", $"\\copy orders to '{csv}' csv header");

    public Task MakeCheckpointAsync() => RunAsync("pg_dump", "--format=custom", "--compress=0", "--file", dump);

    public Task RestoreAsync() => RunAsync("pg_restore", "--clean", "--single-transaction", dump);

    public Task RestartAsync() => postgres.RestartAsync();

    // A logical replication also begins with COPY. The new table is in this server, like that of CSMR's projection.
    public Task ProjectAsync(string postgres, int rows) => RunAsync(
        "psql", "-v", "ON_ERROR_STOP=1", "-c", "create table copied (like orders including all)",
        "-c", $"\\copy orders to '{dump}.rows'", "-c", $"\\copy copied from '{dump}.rows'");

    /// <summary>Removes what <see cref="IBulkWork.ProjectAsync"/> of either system has written here.</summary>
    public Task DropCopiesAsync() => RunAsync(
        "psql", "-v", "ON_ERROR_STOP=1", "-c", "drop table if exists copied",
        "-c", $"drop database if exists {OrderProjection.Database} with (force)", "-c", "checkpoint");

    public Task EndBuildAsync() => Task.CompletedTask;

    public async Task<long> AddIndexAsync(string customer)
    {
        await RunAsync("psql", "-c", "create index on orders (customer)");
        var name = new NpgsqlParameter { Value = customer };
        return (long)(await postgres.AskAsync("select count(*) from orders where customer = $1", name))!;
    }

    public Task MigrateAsync() => RunAsync("psql", "-c", "alter table orders alter price type bigint using price * 100");

    public Task CopyReplicaAsync() => postgres.AddStandbyAsync();

    public ValueTask DisposeAsync() => postgres.DisposeAsync();

    private Task RunAsync(string program, params string[] arguments)
    {
        var own = new NpgsqlConnectionStringBuilder(postgres.ConnectionString);
        var database = $"--dbname=host={own.Host} port={own.Port} user={own.Username} dbname={own.Database}";
        return Tool.BuildAsync([Path.Combine(PostgresServer.FindBinaries()!, program), database, .. arguments]);
    }
}
