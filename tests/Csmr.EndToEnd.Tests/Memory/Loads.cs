using System.Collections.Concurrent;
using System.Text.Json;
using Csmr.Client;
using Csmr.Harness;
using Csmr.Services;
using Csmr.TestKit.Machines;

namespace Csmr.EndToEnd.Tests.Memory;

/// <summary>Ordinary kinds of work, each larger than the heap of a <see cref="SmallCluster"/>. A seed draws their sizes.</summary>
internal sealed partial class Loads(SmallCluster cluster, Random random, Action<string> log)
{
    private const int Mib = 1 << 20;

    // Each load that is not refused would take more than the whole heap.
    private const long FloodBytes = 500L * Mib;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Small calls change large entities: all at once, by messages, in pairs, and while a replica is down.</summary>
    public async Task ChangeLargeEntitiesAsync()
    {
        var chars = Draw("chars of a page", 400_000, 900_000);
        var pages = (int)(FloodBytes / chars);
        var views = new int[pages];
        await RunAsync(pages, clients: 4, page => cluster.RequireAsync("pages/write", new { key = $"p{page}", chars }));

        await RunAsync(pages, clients: pages, ViewAsync);
        await RunAsync(pages / 2, Draw("clients of pairs", 100, 300), async pair =>
        {
            var answer = await cluster.CallAsync("desk/view-both", new { one = $"p{2 * pair}", other = $"p{(2 * pair) + 1}" });
            Count(answer, 2 * pair);
            Count(answer, (2 * pair) + 1);
        });
        await RunAsync(pages, clients: pages, page => cluster.CallAsync("pages/show", new { key = $"p{page}" }));

        var absent = cluster.Cluster.Servers[$"n{Draw("the absent server", 1, 3)}"];
        cluster.RequireRunning();
        Assert.Equal(0, await absent.TerminateAsync());
        await RunAsync(pages, Draw("clients", 16, 64), ViewAsync);
        await cluster.RestartAsync(absent.Name);

        var greeted = Math.Min(pages, Draw("messages", 200, 256));
        await cluster.RequireAsync("pages/greet", new { key = "greeter", pages = greeted });
        await RunAsync(pages, clients: 4, async page =>
        {
            var expected = views[page] + (page < greeted ? 1 : 0);
            await Wait.SparinglyAsync(Data.DataCluster.Limit, async () => await CountViewsAsync(page) >= expected, Cancellation);
            Assert.Equal(expected, await CountViewsAsync(page));
        });

        async Task ViewAsync(int page) => Count(await cluster.CallAsync("pages/view", new { key = $"p{page}" }), page);

        void Count(Answer answer, int page)
        {
            Assert.True(answer.IsDone || answer.IsRefused, $"{answer.Body}");
            Interlocked.Add(ref views[page], answer.IsDone ? 1 : 0);
        }

        async Task<int> CountViewsAsync(int page) =>
            (await cluster.RequireAsync("pages/count-views", new { key = $"p{page}" })).GetProperty("result").GetInt32();
    }

    /// <summary>Updates return long answers: all at once without keys, and then each with a new key.</summary>
    public async Task KeepAnswersAsync()
    {
        const int Pages = 64, Firsts = 128;
        var chars = Draw("chars of an answer", 50_000, 500_000);
        await RunAsync(Pages, clients: 4, page => cluster.RequireAsync("pages/write", new { key = $"e{page}", chars }));
        await RunAsync(2000, Draw("clients without keys", 500, 1500), call => cluster.CallAsync("pages/echo", new { key = $"e{call % Pages}" }));

        // No further call acknowledges the last answers, so they must expire.
        Assert.True(await Wait.SparinglyAsync(
            Data.DataCluster.Limit, async () => await cluster.ReadUsedBytesAsync("pages", "open-answers") < 4 * Mib, Cancellation));
        await RunAsync(Firsts, clients: 4, page => cluster.RequireAsync("pages/write", new { key = $"once{page}", chars = 2000 }));
        await RunAsync(Firsts, clients: 4, async page => Assert.True((await EchoAsync(page)).IsDone));
        await FloodAsync("pages/echo", chars, static call => new { key = $"e{call % Pages}" }, "kept answers", hasKeys: true);
        Assert.InRange(await cluster.ReadUsedBytesAsync("pages", "kept-answers"), 50 * Mib, 200 * Mib);
        await cluster.RequireTextAsync("/v1/overview", "kept answers for idempotency keys of this service take");
        await cluster.RequireAsync("pages/view", new { key = "e0" });

        // After 90 s, groups drop their answers and keep the keys. Some groups may keep theirs, if the others have made enough room.
        var dropped = 0;
        Assert.True(await Wait.SparinglyAsync(2 * Data.DataCluster.Limit, IsAnyDroppedAsync, Cancellation));
        await RunAsync(Firsts, clients: 4, async page => Assert.Equal(
            1, (await cluster.RequireAsync("pages/count-views", new { key = $"once{page}" })).GetProperty("result").GetInt32()));
        Assert.True(await Wait.SparinglyAsync(
            Data.DataCluster.Limit, async () => (await cluster.CallAsync("pages/echo", new { key = "e0" }, true)).IsDone, Cancellation));

        Task<Answer> EchoAsync(int page) => cluster.CallAsync("pages/echo", new { key = $"once{page}" }, key: $"first{page}");

        async Task<bool> IsAnyDroppedAsync()
        {
            await RunAsync(Firsts, clients: 4, async page =>
                Interlocked.Add(ref dropped, await EchoAsync(page) is { IsDone: false, Code: "superseded" } ? 1 : 0));
            return dropped > 0;
        }
    }

    /// <summary>A machine that stays in memory is filled.</summary>
    public Task FillRegistryAsync()
    {
        var value = new string('b', Draw("chars of a value", 30_000, 60_000));
        return FloodAsync("registrys/register", value.Length, call => new { key = $"r{call}", value, leaseSeconds = 3600 }, "leases");
    }

    /// <summary>Many clients send large bodies at once.</summary>
    public Task SendLargeBodiesAsync()
    {
        var entry = new string('e', Draw("chars of an entry", 200_000, 900_000));
        return RunAsync((int)(FloodBytes / entry.Length), Draw("clients", 300, 1000), async call =>
        {
            var answer = await (call % 2 == 0
                ? cluster.CallAsync("logs/append", new { entry })
                : cluster.CallAsync("kvs/put", new { key = $"b{call}", value = entry }));
            Assert.True(answer.IsDone || answer.IsRefused, $"{answer.Body}");
        });
    }

    /// <summary>An Orleans client sends large calls at once. Its retries may end with the refusal too.</summary>
    public async Task SendLargeArgumentsAsync()
    {
        var value = new string('o', Draw("chars of an argument", 200_000, 900_000));
        var gateway = cluster.Cluster.Servers["gw1"].OrleansGateway;
        var options = new CsmrClientOptions { ClusterId = "small", Gateways = [gateway], Timeout = Data.DataCluster.Limit };
        await using var client = await CsmrClient.ConnectAsync(options, Cancellation);
        await RunAsync((int)(FloodBytes / value.Length), Draw("calls at once", 300, 1000), async call =>
        {
            var failure = await Record.ExceptionAsync(() => PutAsync($"o{call}"));
            Assert.True(failure is null or CsmrException { Status: CallStatus.Overloaded }, $"{failure}");
        });
        await PutAsync("last");

        Task PutAsync(string key) => client.InvokeAsync("put", new { key, value }, new() { Service = "kvs" }, Cancellation);
    }

    /// <summary>Many clients read pages and large values from all groups of a store, whose changes are kept for followers.</summary>
    public async Task ReadManyGroupsAsync()
    {
        const int Keys = 3000;
        const int LargeKeys = 100;
        var value = new string('s', Draw("chars of a value", 20_000, 50_000));
        await RunAsync((int)(FloodBytes / value.Length), clients: 16, call =>
            cluster.RequireAsync("wide/put", new { key = $"s{call % Keys}", value }));
        await RunAsync(calls: 200, Draw("clients of pages", 16, 200), _ => ReadAsync("wide/range", new { }));

        var large = new string('l', Draw("chars of a large value", 400_000, 900_000));
        await RunAsync(LargeKeys, clients: 4, key => cluster.RequireAsync("wide/put", new { key = $"l{key}", value = large }));
        await RunAsync(calls: 1500, Draw("clients of values", 500, 1000), call => ReadAsync("wide/get", new { key = $"l{call % LargeKeys}" }));
        await RunAsync(calls: 16, clients: 16, _ => ReadAsync("wide/range", new { }));

        async Task ReadAsync(string operation, object arguments)
        {
            var answer = await cluster.CallAsync(operation, arguments);
            Assert.True(answer.IsDone || answer.IsRefused, $"{answer.Body}");
        }
    }

    /// <summary>An import has rows for all groups in each of its calls.</summary>
    public async Task ImportAsync()
    {
        var text = new string('i', Draw("chars of a row", 2000, 4000));
        var file = cluster.Cluster.Sub("pages.csv");
        await File.WriteAllLinesAsync(file, ["key,text", .. Enumerable.Range(0, 2000).Select(row => $"i{row},{text}")], Cancellation);
        await cluster.Cluster.CsmrAsync("import", "pages", file);
        Assert.Equal(text, (await cluster.RequireAsync("pages/show", new { key = "i1999" })).GetProperty("result").GetString());
    }

    /// <summary>A new build has indexes that are much larger than their entities.</summary>
    public async Task BuildIndexesAsync()
    {
        var tags = Draw("items of a list", 50, 100);
        var chars = Draw("chars of a key", 300, 600);
        var posts = (int)(FloodBytes * 3 / 4 / tags / chars);
        await RunAsync(posts, clients: 32, post =>
            cluster.RequireAsync("posts/publish", new { key = $"{post}".PadRight(chars, 'p'), author = $"a{post % 100}", tags }));

        var small = Draw("further indexes", 0, 1) == 1 ? "[Index(nameof(Year))]" : "";
        cluster.RequireRunning();
        await cluster.Cluster.RollOutAsync(SmallCluster.Entities.Replace("/* indexes */", $"[Index(nameof(Tags), nameof(Author))] {small}"));

        var count = await cluster.Cluster.Client.InvokeAsync(
            "count-post-by-tags", new { tags = 0 }, new() { Timeout = Data.DataCluster.Limit }, Cancellation);
        Assert.Equal(posts, count.Result.GetInt32());
    }

    /// <summary>All operations of all machines get random arguments, with and without keys.</summary>
    public async Task CallAllOperationsAsync()
    {
        var calls = new List<(string Operation, Dictionary<string, object?> Arguments, bool HasKey)>();
        var large = new string('v', Draw("chars of a value", 1000, 60_000));
        foreach (var machine in SmallCluster.Machines.Select(static name => Machine(name)))
        {
            var generator = new InvocationGenerator(machine, random.Next());
            foreach (var operation in machine.Operations.Where(static one => !one.IsInternal).SelectMany(static one => Enumerable.Repeat(one, 20)))
            {
                var call = generator.Next(operation);
                var arguments = operation.Parameters.Index().Where(one => !call[one.Index].IsNull).ToDictionary(
                    static one => one.Item.Name, one => one.Item.Type == ValueType.Json && random.Next(2) == 0 ? large : ToJson(call[one.Index]));
                calls.Add(($"{machine.Name}s/{operation.Replaces ?? operation.Name}", arguments, random.Next(2) == 0));
            }
        }

        var shuffled = calls.ToArray();
        random.Shuffle(shuffled);
        var done = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        await RunAsync(shuffled.Length, Draw("clients", 16, 256), async at =>
        {
            if ((await cluster.CallAsync(shuffled[at].Operation, shuffled[at].Arguments, shuffled[at].HasKey)).IsDone)
            {
                done[shuffled[at].Operation] = true;
            }
        });
        log($"never done: {string.Join(' ', calls.Select(static call => call.Operation).Except(done.Keys))}");
        Assert.All(SmallCluster.Machines, machine => Assert.Contains(done.Keys, one => one.StartsWith(machine, StringComparison.Ordinal)));
    }

    private static MachineDefinition Machine(string name) =>
        (ShippedMachines.Catalog.Find(name) ?? new Csmr.Workflows.WorkflowMachineType()).Definition;

    private static object? ToJson(Value value) => value.Kind switch
    {
        ValueKind.Json => JsonElement.Parse(value.AsJson()),
        ValueKind.Long => value.AsLong(),
        ValueKind.Bool => value.AsBool(),
        _ => value.ToString(),
    };

    private static Task RunAsync(int calls, int clients, Func<int, Task> call) => Parallel.ForAsync(
        0, calls, new ParallelOptions { MaxDegreeOfParallelism = clients, CancellationToken = Cancellation }, (at, _) => new(call(at)));

    private int Draw(string name, int min, int max)
    {
        var drawn = random.Next(min, max + 1);
        log($"{DateTime.UtcNow:T} {name}: {drawn}");
        return drawn;
    }

    /// <summary>Calls until the service is full. Then another service must still take calls, and the refusal must name the cause.</summary>
    /// <param name="bytes">What each call adds.</param>
    private async Task FloodAsync(string operation, long bytes, Func<int, object> arguments, string use, bool hasKeys = false)
    {
        string? refusal = null;
        await RunAsync((int)(FloodBytes / bytes), Draw($"clients of {operation}", 2, 200), async call =>
        {
            while (refusal is null && await cluster.CallAsync(operation, arguments(call), hasKeys) is { IsDone: false } answer)
            {
                Assert.True(answer.IsRefused, $"{answer.Body}");
                refusal ??= answer.IsFull ? answer.Detail : null;
            }
        });

        log(refusal ?? "no refusal");
        cluster.RequireRunning();
        var cause = $"is full for service '{operation.Split('/')[0]}'[^\"]* The [a-z ]*{use}[a-z ]* of this service take";
        Assert.Matches(cause, refusal);
        await cluster.RequireTextAsync("/v1/groups", cause);
        Assert.True((await cluster.CallAsync("bystander/put", new { key = "a", value = 1 }, hasKey: true)).IsDone);
    }
}
