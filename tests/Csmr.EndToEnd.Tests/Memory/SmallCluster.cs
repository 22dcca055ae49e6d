using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.EndToEnd.Tests.Data;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.EndToEnd.Tests.Memory;

/// <summary>
/// Three replicas and a gateway with heaps of 384 MiB, and a service for each machine. All begin in memory, as with default flags.
/// It sends each call once, and fails if the call gets neither an answer nor status 429.
/// </summary>
internal sealed class SmallCluster : IAsyncDisposable
{
    public const string Entities = """
        [Creates, Entity] public sealed class Page
        {
            public string Text { get; private set; } = "";
            public int Views { get; private set; }
            public void Write(int chars) => Text = new string('x', chars);
            public int View() => ++Views;
            public string Echo() { Views++; return Text; }
            [Read] public string Show() => Text;
            [Read] public string Report(int chars) => new string('r', chars);
            public string Render(int chars) { Views++; return new string('r', chars); }
            [Read] public int CountViews() => Views;
            public void Remind(EntityContext context, int chars) => context.CallLater(nameof(Note), TimeSpan.FromDays(1), new string('r', chars));
            public int Forget(EntityContext context, int chars) => context.CancelCalls(nameof(Note), new string('r', chars));
            public void Tell(EntityContext context, int chars) => context.Send<Wall>("wall", nameof(Wall.Fail), new string('t', chars));
            public void Greet(EntityContext context, int pages)
            {
                for (var page = 0; page < pages; page++) context.Send<Page>($"p{page}", nameof(View));
            }
            public void Note(string text) { }
        }
        [Creates, Entity] public sealed class Wall
        {
            public void Fail(string text) => throw new InvalidOperationException("The messages must wait.");
        }
        [Operations] public static class Desk
        {
            public static int ViewBoth(Page one, Page other) => one.View() + other.View();
        }
        [Creates, Entity] /* indexes */ public sealed class Post
        {
            public string Author { get; private set; } = "";
            public int Year { get; private set; }
            public System.Collections.Generic.List<int> Tags { get; private set; } = [];
            public void Publish(string author, int tags)
            {
                Author = author;
                Tags = [];
                for (var tag = 0; tag < tags; tag++) Tags.Add(tag);
            }
        }
        """;

    public const string HeapLimit = "0x18000000";

    // The four servers and their clients share few processors. A call that hangs still fails.
    private const string TimeoutMs = "60000";

    private static readonly string[] Stops = ["OutOfMemory", "has stopped:", "journal corrupt"];

    private readonly DataCluster _cluster;
    private readonly HttpClient _http;
    private readonly ConcurrentDictionary<string, int> _refusals = new(StringComparer.Ordinal);

    private SmallCluster(DataCluster cluster)
    {
        _cluster = cluster;
        _http = new HttpClient { BaseAddress = cluster.Servers["gw1"].Url, Timeout = DataCluster.Limit };
        _http.DefaultRequestHeaders.Add("Csmr-Timeout-Ms", TimeoutMs);
    }

    /// <summary>The services with machines of the platform, by their machines.</summary>
    public static IReadOnlyList<string> Machines { get; } = ["kv", "log", "queue", "schedule", "lock", "registry", "counter", "prng", "workflow"];

    public static long Seed { get; } = long.Parse(Environment.GetEnvironmentVariable("TEST_SEED") ?? "1", CultureInfo.InvariantCulture);

    public DataCluster Cluster => _cluster;

    /// <summary>How many calls have got 429, by its code.</summary>
    public string Refusals => string.Join(", ", _refusals.Select(static one => $"{one.Value} {one.Key}"));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Returns the numbers of <see cref="Seed"/>.</summary>
    public static Random CreateRandom() => new(unchecked((int)Seed));

    /// <summary>Starts the servers.</summary>
    /// <param name="groups">The partitions of the service <c>pages</c>.</param>
    /// <param name="wideGroups">Those of the store <c>wide</c>.</param>
    public static async Task<SmallCluster> StartAsync(int groups, int wideGroups)
    {
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: small}
            services:
              pages: {machine: page, partitions: {hash: {groups: {{groups}} } } }
              wide: {machine: kv, partitions: {hash: {groups: {{wideGroups}} } } }
              walls: {machine: wall}
              posts: {machine: post}
              bystander: {machine: kv}
              {{string.Join("\n  ", Machines.Select(static name => $"{name}s: {{machine: {name}}}"))}}
            compose:
              reports:
                extend: bystander
                operations:
                  undo: {{MakeReports("onRefusal: undo")}}
                  keep: {{MakeReports("onRefusal: keep")}}
                  independent: {{MakeReports("consistency: independent")}}
            changes: [wide]
            expose: [pages, wide, desk, reports, posts, bystander, {{string.Join(", ", Machines.Select(static name => $"{name}s"))}}]
            """;
        return new SmallCluster(await DataCluster.StartAsync(manifest, Entities, static options =>
        {
            options.SnapshotJournalMib = 64;
            options.ReplicasServeHttp = true;
            foreach (var name in options.ReplicaNames.Concat(options.GatewayNames))
            {
                options.Change(name, static _ => new Place().With("DOTNET_GCHeapHardLimit", HeapLimit));
            }
        }));
    }

    /// <summary>Sends a call once.</summary>
    /// <param name="operation">As <c>service/operation</c>.</param>
    public Task<Answer> CallAsync(string operation, object arguments, bool hasKey = false, string? key = null) =>
        PostAsync($"/v1/services/{operation}", arguments, hasKey, key);

    public async Task<Answer> PostAsync(string route, object arguments, bool hasKey = false, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, route);
        request.Content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(arguments));
        request.Content.Headers.ContentType = new("application/json");
        if (hasKey || key is not null)
        {
            request.Headers.Add("Idempotency-Key", key ?? $"{Guid.NewGuid()}");
        }

        using var response = await _http.SendAsync(request, Cancellation);
        var answer = new Answer(response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation));
        if (answer.IsRefused)
        {
            _refusals.AddOrUpdate(answer.Code, 1, static (_, count) => count + 1);
        }
        else if (answer.Status >= HttpStatusCode.InternalServerError)
        {
            Assert.Fail($"{route}: {answer.Body}\n{_cluster.Servers.Tails()}");
        }

        return answer;
    }

    /// <summary>Sends a call until it is executed, as its status 429 asks.</summary>
    public async Task<JsonElement> RequireAsync(string operation, object arguments)
    {
        Answer answer = default;
        await Wait.SparinglyAsync(DataCluster.Limit, async () => !(answer = await CallAsync(operation, arguments)).IsRefused, Cancellation);
        Assert.True(answer.IsDone, $"{operation}: {answer.Body}\n{_cluster.Servers.Tails()}");
        return answer.Body;
    }

    public Task<JsonElement> GetAsync(string route) => _http.GetFromJsonAsync<JsonElement>(route, Cancellation);

    /// <summary>Requires that no replica has stopped since its server has started.</summary>
    public void RequireRunning()
    {
        foreach (var server in _cluster.Servers.Members.Where(static server => server.IsWanted))
        {
            var lines = server.Process!.Output.Split('\n').Where(static line => Stops.Any(line.Contains)).Take(5);
            Assert.True(server.UnaskedExits == 0, server.LastUnaskedExit);
            Assert.True(server.IsRunning, $"{server.Name} has ended:\n{server.Process.Tail}");
            Assert.False(lines.Any(), $"{server.Name}: {string.Join('\n', lines)}");
        }
    }

    /// <summary>Kills servers, and waits until each group serves again. A group has no leader while all its replicas replay a long log.</summary>
    public async Task RestartAsync(params string[] names)
    {
        RequireRunning();
        await _cluster.KillAndStartAsync(names);
        string[] waiting = [];
        await Wait.SparinglyAsync(DataCluster.Limit, HaveLeadersAsync, Cancellation);
        Assert.True(waiting.Length == 0, $"{string.Join(", ", waiting)} have no leader\n{_cluster.Servers.Tails()}");

        async Task<bool> HaveLeadersAsync()
        {
            var groups = await _cluster.Servers.GroupsAsync(Cancellation);
            waiting = [.. groups.Where(static view => view.Leader is null).Select(static view => view.Group)];
            return waiting.Length == 0;
        }
    }

    /// <summary>Requires that the replicas of each group are equal. A failure names its group first, and has the logs.</summary>
    public async Task VerifyAsync()
    {
        using var http = new HttpClient { BaseAddress = _http.BaseAddress, Timeout = Timeout.InfiniteTimeSpan };
        foreach (var group in (await _cluster.Servers.GroupsAsync(Cancellation)).Select(static view => view.Group))
        {
            using var response = await http.PostAsJsonAsync($"/v1/groups/{group}/verify", new { repair = false }, Cancellation);
            var answer = await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation);
            var detail = $"{answer.GetProperty("detail")}";
            Assert.True(detail == "3 replicas are equal.", $"{group}: {detail}\n{answer}\n{_cluster.Servers.Tails()}");
        }
    }

    /// <summary>Reads the metric of one use of the memory at the first server.</summary>
    public async Task<double> ReadUsedBytesAsync(string service, string use)
    {
        var lines = (await _cluster.Servers["n1"].Process!.Http.GetStringAsync("/metrics", Cancellation)).Split('\n');
        string[] parts = ["csmr_memory_used_bytes{", $"service=\"{service}\"", $"use=\"{use}\""];
        return double.Parse(lines.Single(line => parts.All(line.Contains)).Split(' ')[1], CultureInfo.InvariantCulture);
    }

    /// <summary>Waits until a route of the console has a text.</summary>
    public async Task RequireTextAsync(string route, string pattern)
    {
        var text = "";
        await Wait.SparinglyAsync(DataCluster.Limit, ReadAsync, Cancellation);
        Assert.Matches(pattern, text);

        async Task<bool> ReadAsync()
        {
            text = Regex.Unescape(await _http.GetStringAsync(route, Cancellation));
            return Regex.IsMatch(text, pattern, RegexOptions.None, DataCluster.Limit);
        }
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return _cluster.DisposeAsync();
    }

    private static string MakeReports(string rule) =>
        $"{{{rule}, in: {{keys: {{type: list, of: string, itemsMax: 64}}, chars: long}}, return: {{all: $got.result}}, "
        + "steps: [{id: got, forEach: $in.keys, call: pages.report, with: {key: $item, chars: $in.chars}}]}";
}

/// <summary>The answer to a call, or its refusal.</summary>
internal readonly record struct Answer(HttpStatusCode Status, JsonElement Body)
{
    public bool IsDone => Status == HttpStatusCode.OK;

    public bool IsRefused => Status == HttpStatusCode.TooManyRequests;

    public bool IsFull => IsRefused && Code == "storage-full";

    public string Code => Body.TryGetProperty("code", out var code) ? $"{code}" : $"{Body.GetProperty("title")}";

    public string Detail => Body.GetProperty("detail").GetString()!;
}
