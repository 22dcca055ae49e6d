using System.Diagnostics.Metrics;
using System.Net;
using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Security;
using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Grains;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Changes;

/// <summary>A store of <c>csmr/v3</c> over real silos, whose keys are moved while clients list and follow them.</summary>
[Trait("Long", "silos")]
public sealed class SplitStoreTests
{
    private const int Keys = 600;
    private const string Page = "https://shop.example.com";

    private static readonly Plan Shop = SamplePlan.OfText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: split}
        services:
          store: {machine: kv, partitions: {hash: {groups: 2}}, spares: 1}
          other: {machine: kv}
          split-jobs: {machine: queue, settings: {attemptsMax: 1}}
          split-cron: {machine: schedule}
        compose:
          api: {add: [{from: store}, {from: split-jobs}, {from: split-cron}]}
        expose: [api]
        changes: [store]
        """);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Store_WhileItsKeysMoveAndALeaderIsKilled_IsListedAndFollowedWhole()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Shop);
        foreach (var keys in Enumerable.Range(0, Keys).Chunk(200))
        {
            await CallAsync(cluster, "put-many",
                new { items = keys.Select(static key => new { key = $"k{key:000}", value = new string('v', 2000) }) });
        }

        var foreign = Assert.Throws<JobRefusedException>(() => Move(cluster, "other"));
        Assert.Contains("raise 'spares' of service 'store'", foreign.Message, StringComparison.Ordinal);
        var moves = cluster.ServicesOf("gateway").GetRequiredService<IKeyMoves>();
        var spare = Assert.Throws<JobRefusedException>(() => moves.Move(new GroupId("store.spare0"), null, null, new GroupId("store.0")));
        Assert.Contains("has no keys of its own", spare.Message, StringComparison.Ordinal);
        var (after, written, seen) =
            ((await CallAsync(cluster, "$changes", new { prefix = "k5", after = "now" })).GetProperty("next").GetString(), 0, 0);
        foreach (var into in new[] { "store.spare0", "store.1", "store.0", "store.spare0" })
        {
            var job = Move(cluster, into);
            if (into == "store.1")
            {
                await cluster.KillSiloAsync(await cluster.LeaderAsync("store.spare0"));
            }

            while (Find(cluster, job).State is not JobState.Done and var state)
            {
                job = state == JobState.Running ? job : Move(cluster, into);
                await CallAsync(cluster, "put", new { key = $"k{500 + (written % 4)}", value = ++written });
                Assert.Equal(Keys, (await CallAsync(cluster, "count", new { })).GetProperty("result").GetInt32());
            }

            // Each key has its own order, so the values are compared by their sum.
            while (seen < written * (written + 1) / 2)
            {
                var page = await CallAsync(cluster, "$changes", new { prefix = "k5", after, waitSeconds = 5 });
                seen += page.GetProperty("result").EnumerateArray().Sum(static change => change.GetProperty("value").GetInt32());
                after = page.GetProperty("next").GetString();
            }
        }

        Assert.Equal(written * (written + 1) / 2, seen);
        for (var tries = 0; tries < 2; tries++)
        {
            Assert.Equal(Keys,
                (await CallAsync(cluster, "delete-all", new { prefix = "k" }, key: "wipe")).GetProperty("result").GetInt32());
            var back = Move(cluster, "store.0");
            await Until.TrueAsync(() => Find(cluster, back).State == JobState.Done, "the keys are back");
        }

        Assert.Equal("[]", (await CallAsync(cluster, "keys", new { })).GetProperty("result").GetRawText());
    }

    [Fact]
    public async Task Browser_FollowsWithACookie_AndLeadersMeasureTheirQueues()
    {
        using var files = new AccessFiles();
        await using var cluster = await SiloCluster.StartAsync(Shop);
        await CallAsync(cluster, "enqueue", new { queue = "a", body = 1 });
        await CallAsync(cluster, "enqueue", new { queue = "b", body = 1 });
        await CallAsync(cluster, "take", new { queue = "a", leaseSeconds = 1 });
        await CallAsync(cluster, "schedule", new { queue = "q", name = "n", cron = "* * * * * *" });

        await using var host =
            new RestHost { Plan = Shop, Cluster = cluster, Options = new RestOptions { AccessFile = files.Path, Origins = [Page] } };
        await host.InitializeAsync();
        using var browser = new HttpClient(new SocketsHttpHandler { UseCookies = true }) { BaseAddress = host.Http.BaseAddress };
        Assert.Equal((HttpStatusCode.Unauthorized, Page), await SendAsync(HttpMethod.Get, "/v1/changes"));
        Assert.Equal((HttpStatusCode.NoContent, Page), await SendAsync(HttpMethod.Post, "/v1/changes/cookie", files.Shop));
        Assert.Equal((HttpStatusCode.OK, Page), await SendAsync(HttpMethod.Get, "/v1/changes"));
        Assert.Equal((HttpStatusCode.OK, null), await SendAsync(HttpMethod.Get, "/v1/changes", origin: "https://other.example.com"));
        Assert.Equal((HttpStatusCode.Unauthorized, Page), await SendAsync(HttpMethod.Post, "/v1/changes/cookie"));
        Assert.Equal((HttpStatusCode.Unauthorized, null), await SendAsync(HttpMethod.Post, "/v1/get"));
        Assert.Equal((HttpStatusCode.NoContent, Page), await SendAsync(HttpMethod.Delete, "/v1/changes/cookie"));
        Assert.Equal((HttpStatusCode.Unauthorized, Page), await SendAsync(HttpMethod.Get, "/v1/changes"));

        await using var open = new RestHost { Plan = Shop, Cluster = cluster };
        await open.InitializeAsync();
        var items = Enumerable.Range(0, 256).Select(static key => new { key = $"k{key}", value = 1 });
        using var written = await open.Http.PostAsync("/v1/put-many", Bodies.Json(JsonSerializer.Serialize(new { items })), Stop);
        Assert.Matches(@"^store\.[01]=\d+, store\.[01]=\d+$", written.Headers.GetValues("Csmr-Slots").Single());

        await Until.TrueAsync(
            static () => Task.FromResult(
                Measure().GetValueOrDefault("csmr.queue.dead_jobs") == 1 && Measure().GetValueOrDefault("csmr.schedule.lateness") > 0),
            "the leaders have measured",
            static () => Task.FromResult(string.Join(", ", Measure())));
        Assert.Equal((1, true, 0),
            (Measure()["csmr.queue.jobs"], Measure()["csmr.queue.oldest_job_age"] > 0, Measure()["csmr.schedule.problems"]));

        async Task<(HttpStatusCode, string?)> SendAsync(HttpMethod method, string path, string? key = null, string origin = Page)
        {
            using var request = new HttpRequestMessage(method, path) { Headers = { { "Origin", origin } } };
            request.Headers.Authorization = key is null ? null : new("Bearer", key);
            using var answer = await browser.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Stop);
            return (answer.StatusCode, answer.Headers.TryGetValues("Access-Control-Allow-Origin", out var allowed)
                ? allowed.Single() : null);
        }
    }

    private static Dictionary<string, long> Measure()
    {
        var values = new Dictionary<string, long>(StringComparer.Ordinal);
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, own) =>
        {
            if (instrument.Meter.Name == GrainMeter.Name && instrument is ObservableGauge<long>)
            {
                own.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
        {
            if (tags.ToArray().Any(static tag => tag.Value is "split-jobs" or "split-cron"))
            {
                values[instrument.Name] = value;
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    private static JobStatus Move(SiloCluster cluster, string into) =>
        cluster.ServicesOf("gateway").GetRequiredService<IKeyMoves>().Move(new GroupId("store.0"), null, null, new GroupId(into));

    private static JobStatus Find(SiloCluster cluster, JobStatus job) =>
        cluster.ServicesOf("gateway").GetRequiredService<ICheckpoints>().Jobs.Single(other => other.Id == job.Id);

    private static async Task<JsonElement> CallAsync(SiloCluster cluster, string operation, object arguments, string? key = null)
    {
        var reply = await cluster.CallAsync(operation, JsonSerializer.Serialize(arguments), key);
        Assert.True(reply.Status == CallStatus.Done, $"{operation}: {reply.Message}");
        return JsonElement.Parse(reply.Body);
    }
}
