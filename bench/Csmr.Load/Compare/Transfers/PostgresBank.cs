using Csmr.Harness;
using Npgsql;

namespace Csmr.Load.Compare.Transfers;

/// <summary>Accounts in a PostgreSQL with two standbys. A commit waits for the flush of one of them.</summary>
internal sealed class PostgresBank : ILoadSystem, ILoadTarget
{
    private const string Deposit = "update accounts set balance = balance + 1 where id = $1 returning balance";

    private const string Transfer =
        "update accounts set balance = balance + (id = $2)::int - (id = $1)::int where id in ($1, $2) returning balance";

    private static readonly TimeSpan StandbyLimit = TimeSpan.FromMinutes(1);

    private readonly List<PostgresServer> _servers = [];
    private readonly List<(NpgsqlConnection Connection, NpgsqlCommand Deposit, NpgsqlCommand Transfer)> _clients = [];

    public string Name => "PostgreSQL";

    public IReadOnlyList<int> Processes => [.. _servers.SelectMany(static server => server.Processes)];

    public async Task StartAsync(CancellationToken cancellation)
    {
        _servers.Add(await PostgresServer.StartAsync(isDurable: true));
        await AskAsync("create table accounts (id int primary key, balance bigint check (balance >= 0)) with (fillfactor = 70)");
        await AskAsync($"insert into accounts select generate_series(0, {Data.KeyCount - 1}), 1000000000");
        await AskAsync("analyze accounts");
        _servers.Add(await _servers[0].StartStandbyAsync());
        _servers.Add(await _servers[0].StartStandbyAsync());
        await AskAsync("alter system set synchronous_standby_names = 'any 1 (*)'");
        await AskAsync("select pg_reload_conf()");
        var areThere = await Wait.UntilAsync(
            StandbyLimit, async () => await AskAsync("select count(*) from pg_stat_replication where sync_state = 'quorum'") is 2L, cancellation);
        HarnessException.Require(areThere, static () => "the standbys of PostgreSQL do not stream");
    }

    public async Task OpenAsync(int clients)
    {
        while (_clients.Count < clients)
        {
            var connection = await ConnectAsync();
            _clients.Add((connection, await PrepareAsync(connection, Deposit, 1), await PrepareAsync(connection, Transfer, 2)));
        }
    }

    public ValueTask PutAsync(int client, int key, int value) => ExecuteAsync(_clients[client].Deposit, [key]);

    public ValueTask PutPairAsync(int client, int one, int other, int value) => ExecuteAsync(_clients[client].Transfer, [one, other]);

    public ValueTask GetAsync(int client, int key) => throw new NotSupportedException();

    public ValueTask LockAsync(int client) => throw new NotSupportedException();

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(static client => client.Connection.Dispose());
        foreach (var server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    private static async Task<NpgsqlCommand> PrepareAsync(NpgsqlConnection connection, string statement, int keys)
    {
        var command = new NpgsqlCommand(statement, connection);
        command.Parameters.AddRange(Enumerable.Range(0, keys).Select(static _ => new NpgsqlParameter<int>()).ToArray());
        await command.PrepareAsync();
        return command;
    }

    private static async ValueTask ExecuteAsync(NpgsqlCommand command, int[] keys)
    {
        for (var i = 0; i < keys.Length; i++)
        {
            ((NpgsqlParameter<int>)command.Parameters[i]).TypedValue = keys[i];
        }

        while (true)
        {
            try
            {
                await command.ExecuteScalarAsync();
                return;
            }
            catch (PostgresException cause) when (cause.SqlState == PostgresErrorCodes.DeadlockDetected)
            {
                // An application would send it again, too.
            }
        }
    }

    private async Task<NpgsqlConnection> ConnectAsync()
    {
        var connection = new NpgsqlConnection($"{_servers[0].ConnectionString};Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    private async Task<object?> AskAsync(string statement)
    {
        await using var connection = await ConnectAsync();
        await using var command = new NpgsqlCommand(statement, connection);
        return await command.ExecuteScalarAsync();
    }
}
