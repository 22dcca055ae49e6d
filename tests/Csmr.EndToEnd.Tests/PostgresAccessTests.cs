using System.Globalization;
using System.Net;
using System.Text.Json;
using Csmr.Harness;
using Npgsql;

namespace Csmr.EndToEnd.Tests;

/// <summary>Databases as careful administrators give them: few rights, and a pool before them.</summary>
[Trait("Long", "surroundings")]
public sealed class PostgresAccessTests
{
    private const int Nobody = 65534;

    [Fact]
    public async Task Role_ThatMayCreateNothingAnyMore_StartsAgain_AndOneWithoutSchemaIsToldWhatItNeeds()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        await using var database = await PostgresServer.StartAsync();
        await ExecuteAsync(database, "CREATE ROLE app LOGIN; REVOKE CREATE ON DATABASE postgres FROM PUBLIC");
        var connection = database.ConnectionString.Replace("Username=csmr", "Username=app", StringComparison.Ordinal);

        await using (var refused = Gateway(connection, out _))
        {
            Assert.Equal(2, await refused.WaitForExitAsync(TimeSpan.FromMinutes(2)));
            Assert.Contains("CREATE SCHEMA IF NOT EXISTS csmr; GRANT CREATE, USAGE ON SCHEMA csmr TO \"app\"", refused.Output, StringComparison.Ordinal);
        }

        await ExecuteAsync(database, "CREATE SCHEMA csmr; GRANT CREATE, USAGE ON SCHEMA csmr TO app");
        await RunsAsync(connection);
        await ExecuteAsync(database, "REVOKE CREATE ON SCHEMA csmr FROM app");
        await RunsAsync(connection);
    }

    [Theory]
    [InlineData("")]
    [InlineData("ignore_startup_parameters = search_path")]
    public async Task Pool_ThatDoesNotPassTheSearchPathOn_IsNamed_AndWorksOnceTheRoleHasIt(string setting)
    {
        const string Pool = "/usr/sbin/pgbouncer";
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        Assert.SkipUnless(File.Exists(Pool), "PgBouncer is not installed (scripts/test installs it)");
        await using var database = await PostgresServer.StartAsync();
        await ExecuteAsync(database, "CREATE ROLE app SUPERUSER LOGIN"); // a role named like the schema would find it without a path
        using var directory = new TemporaryDirectory();
        var port = PortAllocator.Next();
        var direct = new NpgsqlConnectionStringBuilder(database.ConnectionString);
        var settings = string.Create(CultureInfo.InvariantCulture, $"""
            [databases]
            postgres = host={direct.Host} port={direct.Port} dbname=postgres
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = trust
            auth_file = {directory.Sub("users")}
            pool_mode = transaction
            {setting}
            """);
        await File.WriteAllTextAsync(directory.Sub("pool.ini"), settings, TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(directory.Sub("users"), "\"app\" \"\"\n", TestContext.Current.CancellationToken);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(directory.Path, (UnixFileMode)0b111_101_101);
        }

        var connection = string.Create(CultureInfo.InvariantCulture, $"Host=127.0.0.1;Port={port};Username=app;Database=postgres");
        await using (StartPool())
        await using (var refused = Gateway(connection, out _))
        {
            Assert.Equal(2, await refused.WaitForExitAsync(TimeSpan.FromMinutes(2)));
            Assert.Contains("ALTER ROLE \"app\" IN DATABASE \"postgres\" SET search_path = csmr", refused.Output, StringComparison.Ordinal);
        }

        await ExecuteAsync(database, "ALTER ROLE app IN DATABASE postgres SET search_path = csmr");
        await using (StartPool())
        {
            await RunsAsync(connection);
        }

        OwnedProcess StartPool() => OwnedProcess.Start([Pool, directory.Sub("pool.ini")], user: Environment.IsPrivilegedProcess ? Nobody : null);
    }

    /// <summary>Orleans would let the silos that run and those that start each form a cluster of their own.</summary>
    [Fact]
    public async Task TableThatWasLost_IsMadeWholeAgain_AndSilosThatStartFindThoseThatRun()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        await using var database = await PostgresServer.StartAsync();
        await using var first = Gateway(database.ConnectionString, out _);
        await using var second = Gateway(database.ConnectionString, out _);
        await UntilSeesAsync(first, 2);
        await UntilSeesAsync(second, 2);

        await ExecuteAsync(database, "DELETE FROM csmr.membership_version");
        await using var third = Gateway(database.ConnectionString, out _);

        await UntilSeesAsync(third, 3);
        await UntilSeesAsync(first, 3);
        Assert.False(first.HasExited || second.HasExited, first.Output + second.Output);
        Assert.Contains("The membership table in the database is older than before", first.Output + second.Output, StringComparison.Ordinal);
    }

    private static async Task UntilSeesAsync(ServerProcess gateway, int silos)
    {
        var last = "";
        var sees = await Wait.UntilAsync(
            TimeSpan.FromMinutes(2),
            async () =>
            {
                HarnessException.Require(!gateway.HasExited, () => $"the gateway ended with code {gateway.ExitCode}:\n{gateway.Output}");
                using var answer = await gateway.Http.GetAsync(new Uri("/v1/cluster", UriKind.Relative), TestContext.Current.CancellationToken);
                last = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
                return JsonElement.Parse(last).GetProperty("silos").EnumerateArray().Count(static silo => silo.GetProperty("status").GetString() == "Active") == silos;
            },
            TestContext.Current.CancellationToken);
        Assert.True(sees, $"the gateway did not see {silos} silos: {last}\n{gateway.Output}");
    }

    private static async Task ExecuteAsync(PostgresServer database, string statements)
    {
        await using var source = NpgsqlDataSource.Create(database.ConnectionString + ";Pooling=false");
        await using var command = source.CreateCommand(statements);
        await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
    }

    private static ServerProcess Gateway(string connection, out Uri url)
    {
        url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        return ServerProcess.Start(
            url, "--manifest", ServerProcess.Manifest("minimal.yaml"), "--role", "gateway", "--clustering", "postgres", "--postgres", connection, "--urls", url.OriginalString);
    }

    /// <summary>Joins, which needs the database; there are no replicas.</summary>
    private static async Task RunsAsync(string connection)
    {
        await using var gateway = Gateway(connection, out _);
        var isUp = await Wait.UntilAsync(
            TimeSpan.FromMinutes(2),
            async () =>
            {
                HarnessException.Require(!gateway.HasExited, () => $"the gateway ended with code {gateway.ExitCode}:\n{gateway.Output}");
                using var answer = await gateway.Http.GetAsync(new Uri("/health/live", UriKind.Relative), TestContext.Current.CancellationToken);
                return answer.StatusCode == HttpStatusCode.OK;
            },
            TestContext.Current.CancellationToken);
        Assert.True(isUp, gateway.Output);
    }
}
