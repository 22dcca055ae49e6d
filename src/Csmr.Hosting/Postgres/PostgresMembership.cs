using System.Data.Common;
using Csmr.Grains.Hosting.Liveness;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Orleans.Hosting;
using Orleans.Runtime;

namespace Csmr.Hosting.Postgres;

/// <summary>
/// Keeps the cluster's membership in a PostgreSQL database. It uses the schema <c>csmr</c>, which the first process creates. No call waits for the
/// database.
/// </summary>
internal static class PostgresMembership
{
    private const string Schema = "csmr";

    // An arbitrary key for an advisory lock: "csmr" in ASCII.
    private const long SchemaLock = 0x63736D72;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Creates the schema if it does not exist. Waits for a database that is still starting.</summary>
    /// <param name="connectionString">The database.</param>
    /// <param name="cluster">The cluster's name.</param>
    /// <param name="patience">The maximum wait.</param>
    /// <param name="output">Receives messages about the wait.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Configures a silo of this process to use the database.</returns>
    /// <exception cref="StartException">The database cannot be used.</exception>
    public static async Task<Action<ISiloBuilder>> PrepareAsync(
        string connectionString, string cluster, TimeSpan patience, TextWriter output, CancellationToken cancellationToken)
    {
        var builder = Parse(connectionString);
        var place = $"{builder.Database ?? builder.Username} at {builder.Host}:{builder.Port}";
        var since = DateTimeOffset.UtcNow;
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                var lastGeneration = await CreateAsync(builder, cluster, cancellationToken);
                return silo => Use(silo, builder.ConnectionString, lastGeneration);
            }
            catch (PostgresException cause) when (IsPathRefused(cause) && builder.SearchPath is not null)
            {
                // A connection pool (PgBouncer) in front of the database does not support the parameter.
                builder.SearchPath = null;
            }
            catch (PostgresException cause) when (cause.SqlState == PostgresErrorCodes.InsufficientPrivilege)
            {
                throw new StartException(
                    StartException.Usage,
                    $"the PostgreSQL database {place} cannot be used: {cause.MessageText}. Let its administrator run: " +
                    $"CREATE SCHEMA IF NOT EXISTS {Schema}; GRANT CREATE, USAGE ON SCHEMA {Schema} TO {Quote(builder.Username)}; " +
                    $"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {Schema} TO {Quote(builder.Username)}",
                    cause);
            }
            catch (DbException cause) when (IsTemporary(cause) && DateTimeOffset.UtcNow - since < patience)
            {
                if (isFirst)
                {
                    await output.WriteLineAsync($"Waiting for the PostgreSQL database {place}: {cause.Message}", CancellationToken.None);
                }

                await Task.Delay(Pause, cancellationToken);
            }
            catch (DbException cause)
            {
                throw new StartException(
                    StartException.Trouble, $"the PostgreSQL database {place} cannot be used: {cause.Message}. Check --postgres and that the server runs.", cause);
            }
        }
    }

    private static void Use(ISiloBuilder silo, string connectionString, int lastGeneration)
    {
        silo.UseAdoNetClustering(options =>
        {
            options.Invariant = "Npgsql";
            options.ConnectionString = connectionString;
        });
        silo.UseSignsOfLife();
        silo.Services.AddSingleton(_ => NpgsqlDataSource.Create(connectionString));
        silo.Services.AddHostedService<MembershipRepairLoop>();
        silo.Services.AddSingleton<ILocalSiloDetails>(services => ActivatorUtilities.CreateInstance<SiloIdentity>(services, lastGeneration));
    }

    private static NpgsqlConnectionStringBuilder Parse(string connectionString)
    {
        var builder = ConnectionStringParser.Read(connectionString);
        (builder.ApplicationName, builder.SearchPath) = ("csmr", Schema);
        return builder;
    }

    private static bool IsPathRefused(PostgresException cause) =>
        cause.SqlState == PostgresErrorCodes.ProtocolViolation && cause.MessageText.Contains("search_path", StringComparison.Ordinal);

    private static string Quote(string? name) => $"\"{name?.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Creates the schema, and returns the last generation of the cluster's silos, including stopped ones; 0 if there are none.</summary>
    private static async Task<int> CreateAsync(NpgsqlConnectionStringBuilder builder, string cluster, CancellationToken cancellationToken)
    {
        await using var source = NpgsqlDataSource.Create(builder.ConnectionString);
        await using var connection = await source.OpenConnectionAsync(cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);

        // One process at a time: with several at once, even CREATE … IF NOT EXISTS may fail.
        await ExecuteAsync($"SELECT pg_advisory_xact_lock({SchemaLock})");
        await ExecuteAsync(ReadSchema());
        await transaction.CommitAsync(cancellationToken);
        await RequirePathAsync(connection, builder, cancellationToken);
        await using var last = new NpgsqlCommand($"SELECT coalesce(max(generation), 0) FROM {Schema}.membership_silo WHERE deployment = @cluster", connection);
        last.Parameters.AddWithValue("cluster", cluster);
        return (int)(await last.ExecuteScalarAsync(cancellationToken))!;

        async Task ExecuteAsync(string statements)
        {
            await using var command = new NpgsqlCommand(statements, connection, transaction);
            await command.ExecuteNonQueryAsync(cancellationToken);
        }
    }

    // Orleans reads the table with its statements by a name without a schema. A connection pool may drop the search path without an error.
    private static async Task RequirePathAsync(NpgsqlConnection connection, NpgsqlConnectionStringBuilder builder, CancellationToken cancellationToken)
    {
        await using var found = new NpgsqlCommand($"SELECT to_regclass('orleansquery') IS NOT DISTINCT FROM to_regclass('{Schema}.orleansquery')", connection);
        if (await found.ExecuteScalarAsync(cancellationToken) is not true)
        {
            throw new StartException(
                StartException.Usage,
                $"a connection pool in front of the PostgreSQL database {builder.Database} at {builder.Host}:{builder.Port} drops the search path. Connect to the database directly, " +
                $"or run this statement and let the pool reconnect: ALTER ROLE {Quote(builder.Username)} IN DATABASE {Quote(builder.Database)} SET search_path = {Schema}");
        }
    }

    private static string ReadSchema()
    {
        using var stream = typeof(PostgresMembership).Assembly.GetManifestResourceStream("Csmr.Hosting.Postgres.schema.sql")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    // It makes sense to wait for a server that is starting, but not after a wrong password or for a missing database.
    private static bool IsTemporary(DbException cause) => cause is not PostgresException postgres || postgres.IsTransient || postgres.SqlState == PostgresErrorCodes.CannotConnectNow;
}
