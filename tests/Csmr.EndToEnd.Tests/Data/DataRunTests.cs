using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using Csmr.Client;
using Csmr.Harness;
using Microsoft.EntityFrameworkCore;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>A migration, an import and a projection together, in a shared group, on real servers and a real PostgreSQL.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "surroundings")]
public sealed class DataRunTests
{
    private const int Rows = 40_000;
    private const int Writers = 4;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: bank}
        defaults: {group: entities}
        services:
          purses: {machine: purse, partitions: {hash: {buckets: 16, groups: 2}}}
          others: {machine: purse}
        expose: [purses]
        changes: [purses]
        """;

    private const string InEuros = """
        [Entity] public sealed class Purse
        {
            public string Euros { get; private set; } = "0";
            [Creates] public long Add(long euros) => long.Parse(Euros = (long.Parse(Euros, null) + euros).ToString(provider: null), null);
            public void Close(EntityContext context) => context.Delete();
        }
        """;

    // A migration that runs twice fails, and one that does not run leaves 0.
    private const string InCents = """
        [Entity] [Index(nameof(Cents))] public sealed class Purse
        {
            public long Cents { get; private set; }
            [Creates] public long Add(long euros) => (Cents += euros * 100) / 100;
            public void Close(EntityContext context) => context.Delete();
            [Migration(1)] private void UseCents(string euros) => Cents += long.Parse(euros, null) * 100;
        }
        """;

    private readonly ConcurrentDictionary<string, long> _euros = new(StringComparer.Ordinal);

    private DataCluster _cluster = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task TableExportAndEntities_AfterKillsMovesAMigrationAndARestore_Agree()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        await using var postgres = await PostgresServer.StartAsync();
        await using var cluster = _cluster = await DataCluster.StartAsync(Manifest, InEuros);
        using var first = await PurseTables.StartProjectionAsync(cluster.Client, postgres.ConnectionString, Cancellation);
        await ImportUnderKillsAsync();
        await AwaitTableAsync(postgres, Expect());
        using var second = await PurseTables.StartProjectionAsync(cluster.Client, postgres.ConnectionString, Cancellation);

        using var stop = new CancellationTokenSource();
        var writing = Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => WriteAsync(writer, stop.Token)));
        await postgres.StopAsync();
        await cluster.RollOutAsync(InCents);
        await postgres.StartAgainAsync();
        await cluster.CsmrAsync("move-keys", "purses.0", "--into", "purses.1");
        await cluster.KillAndStartAsync((await cluster.Servers.LeaderOfAsync("entities.1", Cancellation))!.Name);
        await first.StopAsync(Cancellation);
        await cluster.CsmrAsync("move-keys", "purses.0", "--into", "purses.0");
        await stop.CancelAsync();
        await writing;
        await CheckAsync(postgres, Expect());

        await cluster.CsmrAsync("checkpoint", "create", "calm");
        await CallAsync("close", new { key = "p1" });
        await CallAsync("add", new { key = "late", euros = 1 });
        var later = Expect().Remove("p1").Add("late", 100);
        await AwaitTableAsync(postgres, later);
        await cluster.CsmrAsync("checkpoint", "restore", "calm", "--yes");
        await CheckAsync(postgres, Expect());
        await second.StopAsync(Cancellation);
        await cluster.CsmrAsync("verify");
    }

    private static (string Key, long Cents) ReadRow(JsonElement row) =>
        (row.GetProperty("key").GetString()!, row.GetProperty("value").GetProperty("cents").GetInt64());

    private static void AssertSame(IReadOnlyDictionary<string, long> expected, IEnumerable<(string Key, long Cents)> rows) =>
        Assert.Equal(expected.Select(static one => (one.Key, one.Value)).Order(), rows.Order());

    private static async Task AwaitTableAsync(PostgresServer postgres, IReadOnlyDictionary<string, long> expected)
    {
        await using var tables = PurseTables.Open(postgres.ConnectionString);
        List<PurseRow> rows = [];
        await Wait.SparinglyAsync(DataCluster.Limit, IsEqualAsync, Cancellation);
        AssertSame(expected, rows.Select(static row => (row.Id, row.Cents)));

        async Task<bool> IsEqualAsync()
        {
            var before = rows.Count;
            rows = await tables.Set<PurseRow>().AsNoTracking().ToListAsync(Cancellation);
            Assert.True(rows.Count >= before - 1000, $"a reader has met {rows.Count} rows after {before}");
            return rows.Count == expected.Count && rows.TrueForAll(row => expected.GetValueOrDefault(row.Id, -1) == row.Cents);
        }
    }

    private ImmutableDictionary<string, long> Expect() =>
        _euros.ToImmutableDictionary(static one => one.Key, static one => one.Value * 100);

    private async Task<JsonElement> CallAsync(string operation, object arguments) =>
        (await _cluster.Client.InvokeAsync(operation, arguments, new CallOptions { IdempotencyKey = $"{Guid.NewGuid()}" }, Cancellation))
            .Result;

    // Without --replace, a row that is sent twice would be refused and named.
    private async Task ImportUnderKillsAsync()
    {
        var file = _cluster.Sub("purses.csv");
        Enumerable.Range(0, Rows).ToList().ForEach(number => _euros[$"p{number}"] = number);
        File.WriteAllLines(file, ["key,euros", .. _euros.Select(static one => $"{one.Key},{one.Value}")]);
        await using (var cut = _cluster.StartCsmr("import", "purses", file))
        {
            await Wait.UntilAsync(DataCluster.Limit, () => Task.FromResult(cut.HasExited || File.Exists($"{file}.progress")), Cancellation);
            Assert.False(cut.HasExited, cut.Output);
            await Task.WhenAll(cut.KillAsync(), _cluster.KillAndStartAsync("gw1"));
        }

        var resuming = _cluster.CsmrAsync("import", "purses", file);
        await _cluster.KillAndStartAsync((await _cluster.Servers.LeaderOfAsync("entities.0", Cancellation))!.Name);
        Assert.Contains($"{Rows} rows", await resuming);
    }

    // Each writer has keys of its own, so it knows each answer.
    private async Task WriteAsync(int writer, CancellationToken stop)
    {
        var random = new Random(writer);
        while (!stop.IsCancellationRequested)
        {
            var key = $"p{(random.Next(1, Rows / Writers) * Writers) + writer}";
            if (random.Next(10) == 0 && _euros.TryRemove(key, out _))
            {
                await CallAsync("close", new { key });
                continue;
            }

            var euros = _euros.AddOrUpdate(key, 3, static (_, old) => old + 3);
            Assert.Equal(euros, (await CallAsync("add", new { key, euros = 3 })).GetInt64());
            await Task.Delay(50, Cancellation); // pause: the writers leave the processors to the import
        }
    }

    private async Task CheckAsync(PostgresServer postgres, IReadOnlyDictionary<string, long> expected)
    {
        await AwaitTableAsync(postgres, expected);
        Assert.True(await Wait.SparinglyAsync(DataCluster.Limit, IsIndexCompleteAsync, Cancellation), _cluster.Servers.Tails());
        await _cluster.CsmrAsync("export", "purses", _cluster.Sub("purses.jsonl"));
        AssertSame(expected, File.ReadLines(_cluster.Sub("purses.jsonl")).Select(static line => ReadRow(JsonElement.Parse(line))));

        var read = new List<(string, long)>();
        foreach (var keys in expected.Keys.Chunk(256))
        {
            read.AddRange((await CallAsync("read-purse--many", new { keys })).EnumerateArray().Select(ReadRow));
        }

        AssertSame(expected, read);

        async Task<bool> IsIndexCompleteAsync()
        {
            try
            {
                Assert.Equal(expected.Count, (await CallAsync("count-purse-by-cents", new { })).GetInt32());
                return true;
            }
            catch (CsmrException early) when (early.Code is "not-enabled" or "entity.index-incomplete")
            {
                return false;
            }
        }
    }
}
