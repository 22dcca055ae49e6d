using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.Mutation;

namespace Csmr.EndToEnd.Tests;

/// <summary>FS1 with real servers, whose objects have the 384 MiB of a container of 512 MiB.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "system")]
public sealed class FullServerTests(ITestOutputHelper output) : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: full}
        assemblies: [Notes.dll]
        services:
          store: {machine: kv}
          audit: {machine: log}
          jobs: {machine: queue}
          notes: {machine: note}
        compose:
          audited:
            extend: store
            operations:
              forget:
                in: {key: string}
                steps:
                  - {call: store.delete}
                  - {id: entry, call: audit.append, with: {entry: $in.key}}
                return: $entry.index
              remember:
                in: {key: string}
                steps:
                  - {call: store.put, with: {key: $in.key, value: 1}}
                  - {id: entry, call: audit.append, with: {entry: $in.key}}
                return: $entry.index
        expose: [audited, audit, jobs, notes, desk]
        """;

    private const string Source = """
        using Csmr.Entities;
        [Creates, Entity] public sealed class Note
        {
            private string _text = "";
            public void Write(int chars) => _text = new string('x', chars);
            public void Erase(EntityContext context) => context.Delete();
            public void Set(EntityContext context, int chars)
            {
                if (chars == 0) context.Delete(); else Write(chars);
            }
            public void EraseWhenShort(EntityContext context)
            {
                if (_text.Length < 10) context.Delete(); else context.CallLater(nameof(EraseWhenShort), System.TimeSpan.FromSeconds(1));
            }
            [Read] public int Length() => _text.Length;
            public void Spread(EntityContext context, int number)
            {
                Write(200_000);
                context.Send<Note>($"sent-{number}", nameof(Spread), number + 1);
            }
            public void Grow(EntityContext context, int number)
            {
                context.Send<Note>($"later-{number}", nameof(Write), 200_000);
                context.CallLater(nameof(Grow), System.TimeSpan.Zero, number + 1);
            }
        }
        [Operations] public static class Desk
        {
            public static void Fill(Note note, int chars) => note.Write(chars);
        }
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string Large = new('v', 100_000);
    // A state that may move to disk does not fill the memory (LargeStateTests).
    private static readonly Dictionary<string, string> Small =
        new(StringComparer.Ordinal) { ["DOTNET_GCHeapHardLimit"] = "0x18000000", ["CSMR_STATE_ON_DISK"] = "never" };

    private readonly TemporaryDirectory _place = new();
    private readonly Uri _url = new($"http://127.0.0.1:{PortAllocator.Next()}");
    private int _keys;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task Server_ThatIsFull_RefusesNewData_Restarts_AndHasRoomAfterDeletions()
    {
        await using (var first = await StartAsync())
        {
            var http = first.Http;
            Assert.Equal("", await CallAsync(http, "write", new { key = "note", chars = 10 }));
            Assert.Equal("", await CallAsync(http, "enqueue", new { queue = "mail", body = 1 }));
            Assert.Equal("", await CallAsync(http, "remember", new { key = "early" }, "first"));
            await FillAsync(http);

            Assert.Equal("", await CallAsync(http, "append", new { entry = 1 }));
            Assert.Equal("", await CallAsync(http, "enqueue", new { queue = "mail", body = 2 }));
            Assert.Equal("storage-full", await CallAsync(http, "remember", new { key = "late" }, "second"));
            Assert.Equal("", await CallAsync(http, "remember", new { key = "early" }, "first"));
            Assert.Equal("", await CallAsync(http, "get", new { key = "key-1" }));

            var notes = 0;
            await UntilAsync(async () => await CallAsync(http, "write", new { key = $"n{notes++}", chars = 500_000 }) == "storage-full");
            Assert.Equal("storage-full", await CallAsync(http, "write", new { key = "other", chars = 10 }));
            Assert.Equal("", await CallAsync(http, "take", new { queue = "mail" }));
            Assert.Equal("storage-full", await CallAsync(http, "set", new { key = "note", chars = 11 }, "third"));
            Assert.Equal("storage-full", await CallAsync(http, "fill", new { note = "note", chars = 11 }));
            Assert.Equal("", await CallAsync(http, "fill", new { note = "note", chars = 9 }));
            Assert.Equal("", await CallAsync(http, "write", new { key = "note", chars = 5 }));
            Assert.Equal("", await CallAsync(http, "set", new { key = "note", chars = 0 }));
            Assert.Matches("(?s)Service 'store' has .* % of its share.*is full for service 'store'. The keys in memory", first.Output);
            Assert.Matches(@"csmr_memory_fill\{[^}]*\} 1\.", await http.GetStringAsync("/metrics", Cancellation));
            await first.KillAsync();
        }

        await using var second = await StartAsync();
        Assert.Equal("", await CallAsync(second.Http, "get", new { key = "key-1" }));
        await FillAsync(second.Http);
        Assert.Equal("", await CallAsync(second.Http, "delete", new { key = "early" }));
        for (var key = 1; key <= _keys; key++)
        {
            Assert.Equal("", await CallAsync(second.Http, "delete", new { key = $"key-{key}" }));
        }

        await UntilAsync(async () => await CallAsync(second.Http, "remember", new { key = "late" }, "second") == "");
        Assert.DoesNotContain("OutOfMemory", second.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("spread", "sent")]
    [InlineData("grow", "later")]
    public async Task MessagesAndLaterCalls_WithoutEnd_WaitBeforeTheMemoryEnds(string operation, string prefix)
    {
        await using (var first = await StartAsync())
        {
            Assert.Equal("", await CallAsync(first.Http, operation, new { key = "start", number = 0 }));
            await AwaitLastNoteAsync(first.Http, prefix);
            Assert.Equal("storage-full", await CallAsync(first.Http, "write", new { key = "other", chars = 10 }));
            Assert.Equal(0, await first.TerminateAsync());
            Assert.DoesNotContain("OutOfMemory", first.Output, StringComparison.Ordinal);
        }

        await using var second = await StartAsync();
        Assert.Equal("", await CallAsync(second.Http, "erase", new { key = $"{prefix}-0" }));
        await AwaitLastNoteAsync(second.Http, prefix);
        Assert.DoesNotContain("OutOfMemory", second.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AboveTheSecondMark_LaterCallsThatDeleteRun_AndARestoreFails()
    {
        await using var server = await StartAsync();
        var http = server.Http;
        Assert.Equal("", await CallAsync(http, "write", new { key = "note", chars = 10 }));
        Assert.Contains("\"done\"", await RunJobAsync(http, "checkpoints", new { id = "early" }), StringComparison.Ordinal);
        Assert.Equal("", await CallAsync(http, "erase-when-short", new { key = "note" }));
        Assert.Equal("", await CallAsync(http, "spread", new { key = "start", number = 0 }));
        await UntilAsync(() => HasStoppedAsync(http));

        Assert.Equal("", await CallAsync(http, "write", new { key = "note", chars = 5 }));
        await UntilAsync(async () => !await HasTextAsync(http, "note"));

        Assert.Equal("storage-full", await CallAsync(http, "set", new { key = "note", chars = 10 }));
        Assert.Contains("is full", await RunJobAsync(http, "checkpoints/early/restore", new { }), StringComparison.Ordinal);
        Assert.False(await HasTextAsync(http, "note"));
        Assert.Contains("\"code\":\"full\"", await http.GetStringAsync("/v1/overview", Cancellation), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Follower_ThatAloneIsFull_StopsTheWritesOfItsGroup_UntilItIsGone()
    {
        var options = new ServerClusterOptions
        {
            Manifest = static _ => "{apiVersion: csmr/v3, kind: Composition, metadata: {name: full}, services: {store: {machine: kv}}, expose: [store]}",
            Gateways = 1,
            IsArchived = false,
            UsesSeeds = true,
            Log = output.WriteLine,
        };
        options.Change("n3", static place => place with { Environment = Small });
        await using var cluster = await ServerCluster.StartAsync(options, Cancellation);
        var http = cluster["gw1"].Process!.Http;
        await UntilAsync(async () => await CallAsync(http, "groups/store/leader", new { node = "n1" }) == "");

        await FillAsync(http);
        using var refused = await http.PostAsJsonAsync("/v1/put", new { key = "more", value = 1 }, Cancellation);
        Assert.Contains("The memory of n3 is full", await refused.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
        Assert.DoesNotContain("OutOfMemory", cluster["n3"].Process!.Output, StringComparison.Ordinal);

        await cluster["n3"].KillAsync();
        await UntilAsync(async () => await CallAsync(http, "put", new { key = "more", value = 1 }) == "");
    }

    /// <summary>Each of 24 replicas executes more than the 8 MiB that it may keep for followers. Together, that is too much.</summary>
    [Fact]
    public async Task Server_WithManyGroupsAndLittleData_IsNotFilledByExecutedEntries()
    {
        const int Groups = 8;
        var names = Enumerable.Range(0, Groups).Select(static number => $"s{number}").ToArray();
        await using var server = await StartAsync($$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: full}
            services: { {{string.Join(", ", names.Select(static name => $"{name}: {{machine: kv}}"))}} }
            expose: [{{string.Join(", ", names)}}]
            """);

        foreach (var name in names.SelectMany(static name => Enumerable.Repeat(name, 100)))
        {
            await UntilAsync(async () => await CallAsync(server.Http, $"services/{name}/put", new { key = "a", value = Large }) == "");
        }
    }

    /// <summary>Returns the code of the problem; empty if the call is done.</summary>
    private static async Task<string> CallAsync(HttpClient http, string operation, object arguments, string? idempotencyKey = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/{operation}") { Content = JsonContent.Create(arguments) };
        if (idempotencyKey is not null)
        {
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        }

        using var answer = await http.SendAsync(request, Cancellation);
        var text = await answer.Content.ReadAsStringAsync(Cancellation);
        return answer.StatusCode switch
        {
            HttpStatusCode.OK => "",
            HttpStatusCode.TooManyRequests => JsonElement.Parse(text).GetProperty("code").GetString()!,
            _ => text,
        };
    }

    /// <summary>Returns the job as JSON when it has ended.</summary>
    private static async Task<string> RunJobAsync(HttpClient http, string route, object body)
    {
        using var begun = await http.PostAsJsonAsync($"/v1/{route}", body, Cancellation);
        var job = "";
        await UntilAsync(async () =>
        {
            job = await http.GetStringAsync(begun.Headers.Location, Cancellation);
            return !job.Contains("\"running\"", StringComparison.Ordinal);
        });
        return job;
    }

    private static async Task UntilAsync(Func<Task<bool>> isThere) => Assert.True(await Wait.SparinglyAsync(Limit, isThere, Cancellation));

    private static async Task<bool> HasTextAsync(HttpClient http, string key)
    {
        using var answer = await http.PostAsJsonAsync("/v1/length", new { key }, Cancellation);
        return (await answer.Content.ReadFromJsonAsync<JsonElement>(Cancellation)).GetProperty("result").GetInt32() > 0;
    }

    /// <summary>Whether a message has waited for a quarter of a minute.</summary>
    private static async Task<bool> HasStoppedAsync(HttpClient http)
    {
        var listed = await http.GetFromJsonAsync<JsonElement>("/v1/cluster/messages?waiting=true", Cancellation);
        var beforeMs = DateTimeOffset.UtcNow.AddSeconds(-15).ToUnixTimeMilliseconds();
        return listed.GetProperty("failed").EnumerateArray().Any(one => one.GetProperty("sentAtMs").GetInt64() < beforeMs);
    }

    /// <summary>Follows the numbered notes until no new one has come for a quarter of a minute.</summary>
    private Task AwaitLastNoteAsync(HttpClient http, string prefix)
    {
        var cameAt = DateTime.UtcNow;
        return UntilAsync(async () =>
        {
            for (; await HasTextAsync(http, $"{prefix}-{_keys}"); _keys++)
            {
                cameAt = DateTime.UtcNow;
            }

            return _keys > 0 && DateTime.UtcNow - cameAt > TimeSpan.FromSeconds(15);
        });
    }

    /// <summary>Writes until the store refuses it.</summary>
    private async Task FillAsync(HttpClient http)
    {
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => UntilAsync(async () =>
        {
            string code;
            do
            {
                code = await CallAsync(http, "put", new { key = $"key-{Interlocked.Increment(ref _keys)}", value = Large });
            }
            while (code == "");

            Assert.Equal("storage-full", code);
            return true;
        })));
        output.WriteLine($"{_keys} keys were tried");
    }

    private async Task<ServerProcess> StartAsync(string manifest = Manifest)
    {
        SourceAssembly.Write(_place.Sub("Notes.dll"), Source);
        await File.WriteAllTextAsync(_place.Sub("csmr.yaml"), manifest, Cancellation);
        string[] files = ["--manifest", _place.Sub("csmr.yaml"), "--data", _place.Sub("data")];
        var server = ServerProcess.Start(
            _url, new Place { Environment = Small }, null, [.. files, "--urls", _url.OriginalString, "--gateway-port", "0"]);
        await server.WaitReadyAsync(Cancellation);
        return server;
    }
}
