using Csmr.Load.Compare.Systems;
using Npgsql;

namespace Csmr.Load.Compare.Books;

/// <summary>The books in PostgreSQL, with the same keys as in CSMR. A transaction is one prepared call of a function.</summary>
internal sealed class PostgresBooks(ReplicatedPostgres postgres) : IBooksTarget
{
    // The collation compares bytes, which is the fastest way.
    private const string Key = """id text collate "C" primary key""";

    private const string Function = """
        create function book(customer text, teller text, branch text, line text, amount bigint) returns bigint language plpgsql as $$
        declare
          result bigint;
        begin
          update customers set balance = balance + amount where id = customer returning balance into result;
          update tellers set balance = balance + amount where id = teller;
          update branches set balance = balance + amount where id = branch;
          insert into lines values (line, customer, amount, now());
          return result;
        end $$
        """;

    private readonly List<NpgsqlCommand> _clients = [];

    public string Name => postgres.Name;

    public async Task FillAsync()
    {
        foreach (var (table, _, _, keys) in BooksTable.Balances)
        {
            await postgres.AskAsync($"create table {table} ({Key}, balance bigint) with (fillfactor = 70)");
            await postgres.AskAsync($"insert into {table} select unnest($1), 0", new NpgsqlParameter<string[]> { TypedValue = [.. keys] });
            await postgres.AskAsync($"analyze {table}");
        }

        await postgres.AskAsync($"create table lines ({Key}, customer text, amount bigint, at timestamptz)");
        await postgres.AskAsync(Function);
    }

    public async Task OpenAsync(int clients)
    {
        while (_clients.Count < clients)
        {
            var command = new NpgsqlCommand("select book($1, $2, $3, $4, $5)", await postgres.ConnectAsync());
            command.Parameters.AddRange(Enumerable.Range(0, 4).Select(static _ => new NpgsqlParameter<string>()).ToArray());
            command.Parameters.Add(new NpgsqlParameter<long>());
            await command.PrepareAsync();
            _clients.Add(command);
        }
    }

    public ValueTask BookAsync(int client, Booking booking)
    {
        var command = _clients[client];
        Set(0, booking.Customer);
        Set(1, booking.Teller);
        Set(2, booking.Branch);
        Set(3, booking.Line);
        Set(4, booking.Amount);
        return new(command.ExecuteScalarAsync());

        void Set<T>(int at, T value) => ((NpgsqlParameter<T>)command.Parameters[at]).TypedValue = value;
    }

    public async Task<long> SumAsync(BooksTable table) =>
        (long)(await postgres.AskAsync($"select sum({table.Column})::bigint from {table.Name}"))!;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
