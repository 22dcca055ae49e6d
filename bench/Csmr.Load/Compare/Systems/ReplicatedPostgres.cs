using Csmr.Harness;
using Npgsql;

namespace Csmr.Load.Compare.Systems;

/// <summary>A PostgreSQL with standbys. A commit waits for the flush of one of them, if there are any.</summary>
internal sealed class ReplicatedPostgres(int standbys = 2) : ILoadSystem
{
    private static readonly TimeSpan StandbyLimit = TimeSpan.FromMinutes(1);

    private readonly List<PostgresServer> _servers = [];
    private readonly List<NpgsqlConnection> _connections = [];

    /// <summary>It compiles nothing, so this is enough.</summary>
    public static TimeSpan WarmUp { get; } = TimeSpan.FromSeconds(4);

    public string Name => "PostgreSQL";

    /// <summary>That of the primary.</summary>
    public string ConnectionString => _servers[0].ConnectionString;

    public IReadOnlyList<int> Processes => [.. _servers.SelectMany(static server => server.Processes)];

    /// <summary>Compares a side of a cell with its last side, which is PostgreSQL.</summary>
    public static FurtherFigure Compare(Cell cell, SideResult side, string more = "")
    {
        var ratios = side.RatiosTo(cell.Sides[^1], static sample => sample.PerSecond);
        var what = $"{cell.Load}, {side.Name}, clients: {cell.Clients}";
        return new FurtherFigure(cell.Section, what, $"{Statistics.Describe(ratios)} times PostgreSQL{more}", "", ratios);
    }

    /// <summary>Starts the primary, fills it, and starts the standbys as its copies.</summary>
    public async Task StartAsync(Func<Task> fill, CancellationToken cancellation)
    {
        _servers.Add(await PostgresServer.StartAsync(isDurable: true));
        await fill();
        while (_servers.Count <= standbys)
        {
            await AddStandbyAsync();
        }

        await AskAsync($"alter system set synchronous_standby_names = '{(standbys > 0 ? "any 1 (*)" : "")}'");
        await AskAsync("select pg_reload_conf()");
        await AwaitStandbysAsync(cancellation);
    }

    public async Task AddStandbyAsync() => _servers.Add(await _servers[0].StartStandbyAsync());

    /// <summary>Stops and starts all servers. The checkpoint is what a clean stop does.</summary>
    public async Task RestartAsync()
    {
        await AskAsync("checkpoint");
        await Task.WhenAll(_servers.Select(static server => server.StopAsync()));

        // A standby that misses its primary would wait five seconds.
        await _servers[0].StartAgainAsync();
        await Task.WhenAll(_servers.Skip(1).Select(static server => server.StartAgainAsync()));
        await AwaitStandbysAsync(CancellationToken.None);
    }

    /// <summary>Opens a connection that stays until the servers end.</summary>
    public async Task<NpgsqlConnection> ConnectAsync()
    {
        var connection = await OpenAsync();
        _connections.Add(connection);
        return connection;
    }

    /// <summary>Executes a statement on a connection of its own, and returns the first value.</summary>
    public async Task<object?> AskAsync(string statement, params NpgsqlParameter[] parameters)
    {
        await using var connection = await OpenAsync();
        await using var command = new NpgsqlCommand(statement, connection);
        command.Parameters.AddRange(parameters);
        return await command.ExecuteScalarAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _connections.ForEach(static connection => connection.Dispose());
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    private async Task AwaitStandbysAsync(CancellationToken cancellation)
    {
        var areThere = await Wait.UntilAsync(
            StandbyLimit,
            async () => (long?)await AskAsync("select count(*) from pg_stat_replication where sync_state = 'quorum'") == standbys,
            cancellation);
        HarnessException.Require(areThere, static () => "the standbys of PostgreSQL do not stream");
    }

    private async Task<NpgsqlConnection> OpenAsync()
    {
        var connection = new NpgsqlConnection($"{ConnectionString};Pooling=false");
        await connection.OpenAsync();
        return connection;
    }
}
