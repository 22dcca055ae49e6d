using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>The clients of a bank with four classes. They remember each booking, and compare the entities with that.</summary>
internal sealed class MovingBank(DataCluster cluster)
{
    public const string Source = """
        [Creates, Entity] public sealed class Customer
        {
            public long Sum { get; private set; }
            internal long Add() => ++Sum;
        }

        [Creates, Entity, Index(nameof(Sum))] public sealed class Teller
        {
            public long Sum { get; private set; }
            public int Alarms { get; private set; }
            public void Prepare(EntityContext context)
            {
                context.CallLater(nameof(Ring), TimeSpan.FromHours(20));
                context.Send<Report>("closed", nameof(Report.Note), true);
            }
            internal void Add(EntityContext context)
            {
                Sum++;
                context.Send<Report>("all", nameof(Report.Note), false);
            }
            private void Ring() => Alarms++;
        }

        [Creates, Entity] public sealed class Line
        {
            public string Text { get; private set; } = "";
            internal void Write() => Text += new string('x', 100);
        }

        [Creates, Entity] public sealed class Report
        {
            public long Sum { get; private set; }
            public bool IsOpen { get; private set; }
            public void Open() => IsOpen = true;
            public void Note(bool needsOpen) => Sum += needsOpen && !IsOpen ? throw new RefusedException("closed", "Closed.") : 1;
        }

        [Operations] public static class Books
        {
            public static long Book(OperationContext context, [Creates] Customer customer, [Creates] Teller teller, [Creates] Line line)
            {
                teller.Add(context.For(teller));
                line.Write();
                return customer.Add();
            }
        }
        """;

    // That of a server's process ends with it.
    private static readonly HttpClient Http = new();

    // Two are in each partition.
    private static readonly string[] Towns = ["bern", "kiel", "oslo", "york"];

    private readonly ConcurrentDictionary<string, int> _booked = new(Towns.Select(static town => KeyValuePair.Create(town, 0)));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The manifest, with further keys at the tellers and the lines.</summary>
    public static string Describe(string keys) => $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: bank}
        services:
          customers: {machine: customer, partitions: {ranges: [{to: m}, {from: m}]}, spares: 1}
          tellers: {machine: teller, partitions: {ranges: [{to: m}, {from: m}]}, spares: 1{{keys}} }
          lines: {machine: line, partitions: {ranges: [{to: m}, {from: m}]}{{keys}} }
          reports: {machine: report}
        expose: [books, customers, tellers, lines, reports]
        changes: [tellers]
        """;

    /// <summary>Each teller gets a later call, a message that dies, and some bookings.</summary>
    public Task OpenAsync() => Task.WhenAll(Towns.Select(async town =>
    {
        await CallAsync("prepare", new { key = town });
        while (_booked[town] < 10)
        {
            await BookNextAsync(town);
        }
    }));

    /// <summary>Two clients book in all towns until the action ends.</summary>
    public async Task UnderLoadAsync(Func<Task> act)
    {
        var action = act();
        await Task.WhenAll(Towns.Chunk(2).Select(async towns =>
        {
            for (var turn = 0; !action.IsCompleted; turn++)
            {
                await BookNextAsync(towns[turn % 2]);
            }
        }));
        await action;
    }

    /// <summary>The first and the last booking of each town get their first answers.</summary>
    public async Task CheckRetriesAsync()
    {
        foreach (var (town, number) in Towns.SelectMany(town => (int[])[1, _booked[town]], static (town, number) => (town, number)))
        {
            var retry = await BookAsync(town, number);
            Assert.Equal((number, true), (retry.Result.GetInt32(), retry.IsReplayed));
        }
    }

    /// <summary>A query of the index succeeds at its first try.</summary>
    public async Task CheckIndexAsync()
    {
        var gateway = cluster.Servers["gw1"].Process!.Http;
        using var answer = await gateway.PostAsJsonAsync("/v1/count-teller-by-sum", new { from = 1 }, Cancellation);
        var text = await answer.Content.ReadAsStringAsync(Cancellation);
        Assert.True(answer.IsSuccessStatusCode, text);
        Assert.Equal(Towns.Length, JsonElement.Parse(text).GetProperty("result").GetInt32());
    }

    public async Task AwaitIndexAsync() =>
        Assert.Equal(Towns.Length, (await CallAsync("count-teller-by-sum", new { from = 1 })).Result.GetInt32());

    /// <summary>Each class has each booking once, and each message has arrived once.</summary>
    public async Task CheckSumsAsync()
    {
        foreach (var town in Towns)
        {
            Assert.Equal(_booked[town], await ReadAsync("customer", town, "sum"));
            Assert.Equal(_booked[town], await ReadAsync("teller", town, "sum"));
        }

        var all = _booked.Values.Sum();
        await cluster.CsmrAsync("export", "lines", cluster.Sub($"{all}.jsonl"));
        Assert.Equal(all, File.ReadLines(cluster.Sub($"{all}.jsonl")).Count());
        File.Delete(cluster.Sub($"{all}.jsonl"));
        await Wait.SparinglyAsync(DataCluster.Limit, async () => await ReadAsync("report", "all", "sum") >= all, Cancellation);
        Assert.Equal(all, await ReadAsync("report", "all", "sum"));
    }

    public async Task CheckDeadMessagesAndLaterCallsAsync()
    {
        await CallAsync("open", new { key = "closed" });
        Assert.Contains($"{Towns.Length} messages", await cluster.CsmrAsync("messages", "resend", "tellers"), StringComparison.Ordinal);
        await AwaitValueAsync("report", "closed", "sum", Towns.Length);
        foreach (var town in Towns)
        {
            await AwaitValueAsync("teller", town, "alarms", 1);
        }
    }

    /// <summary>Returns the groups that a booking needs.</summary>
    public async Task<string[]> ListGroupsAsync(string town)
    {
        var answer = await CallAsync("book?explain=true", ToArguments(town, ++_booked[town]));
        return [.. answer.Body.GetProperty("steps").EnumerateArray().Select(static step => $"{step.GetProperty("group")}").Distinct()];
    }

    private static object ToArguments(string town, int number) => new { customer = town, teller = town, line = $"{town}/{number}" };

    private async Task AwaitValueAsync(string machine, string key, string member, long wanted)
    {
        await Wait.SparinglyAsync(DataCluster.Limit, async () => await ReadAsync(machine, key, member) >= wanted, Cancellation);
        Assert.Equal(wanted, await ReadAsync(machine, key, member));
    }

    private async Task BookNextAsync(string town)
    {
        var number = _booked[town] + 1;
        Assert.Equal(number, (await BookAsync(town, number)).Result.GetInt32());
        _booked[town] = number;
    }

    private Task<Answer> BookAsync(string town, int number) => CallAsync("book", ToArguments(town, number), $"{town}-{number}");

    private async Task<long> ReadAsync(string machine, string key, string member) =>
        (await CallAsync($"read-{machine}", new { key })).Result.GetProperty(member).GetInt64();

    // The .NET client puts its own time into a call, and the servers will be a day ahead. So this one speaks HTTP. As the manual asks of
    // a client, it repeats a call with the same key while the cluster is not available.
    private async Task<Answer> CallAsync(string operation, object arguments, string? key = null)
    {
        key ??= $"{Guid.NewGuid()}";
        Answer? answer = null;
        var last = "";
        Assert.True(await Wait.UntilAsync(DataCluster.Limit, TryAsync, Cancellation), last);
        return answer!;

        async Task<bool> TryAsync()
        {
            var url = new Uri(cluster.Servers["gw1"].Url!, $"/v1/{operation}");
            using var request = new HttpRequestMessage(HttpMethod.Post, url) { Content = JsonContent.Create(arguments) };
            request.Headers.Add("Idempotency-Key", key);
            try
            {
                using var response = await Http.SendAsync(request, Cancellation);
                last = await response.Content.ReadAsStringAsync(Cancellation);
                Assert.True((int)response.StatusCode is 200 or 429 or 503 or 504, last);
                answer = new Answer(JsonElement.Parse(last), response.Headers.Contains("Idempotency-Replayed"));
                return response.IsSuccessStatusCode;
            }
            catch (HttpRequestException cause)
            {
                last = cause.Message;
                return false;
            }
        }
    }

    private sealed record Answer(JsonElement Body, bool IsReplayed)
    {
        public JsonElement Result => Body.GetProperty("result");
    }
}
