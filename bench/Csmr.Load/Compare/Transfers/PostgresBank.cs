using Csmr.Load.Compare.Systems;
using Npgsql;

namespace Csmr.Load.Compare.Transfers;

/// <summary>Accounts in PostgreSQL. A put is a deposit, and a pair of puts is a transfer.</summary>
internal sealed class PostgresBank(ReplicatedPostgres postgres) : ILoadTarget
{
    private const string Deposit = "update accounts set balance = balance + 1 where id = $1 returning balance";

    private const string Transfer =
        "update accounts set balance = balance + (id = $2)::int - (id = $1)::int where id in ($1, $2) returning balance";

    private readonly List<(NpgsqlCommand Deposit, NpgsqlCommand Transfer)> _clients = [];

    public string Name => postgres.Name;

    public async Task FillAsync()
    {
        await postgres.AskAsync("create table accounts (id int primary key, balance bigint check (balance >= 0)) with (fillfactor = 70)");
        await postgres.AskAsync($"insert into accounts select generate_series(0, {Data.KeyCount - 1}), 1000000000");
        await postgres.AskAsync("analyze accounts");
    }

    public async Task OpenAsync(int clients)
    {
        while (_clients.Count < clients)
        {
            var connection = await postgres.ConnectAsync();
            _clients.Add((await PrepareAsync(connection, Deposit, 1), await PrepareAsync(connection, Transfer, 2)));
        }
    }

    public ValueTask PutAsync(int client, int key, int value) => ExecuteAsync(_clients[client].Deposit, [key]);

    public ValueTask PutPairAsync(int client, int one, int other, int value) => ExecuteAsync(_clients[client].Transfer, [one, other]);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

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
}
