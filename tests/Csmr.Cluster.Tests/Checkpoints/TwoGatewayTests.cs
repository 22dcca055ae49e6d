using System.Net;
using System.Text;
using System.Text.Json;
using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.Checkpoints;

/// <summary>Two gateways, each with checkpoints of its own, and a replica that serves REST and has none.</summary>
public sealed class ThreeDoors : IAsyncLifetime
{
    private readonly List<RestHost> _doors = [];
    private SiloCluster? _cluster;
    private int _asked;

    internal SiloCluster Cluster => _cluster!;

    /// <summary>The door of a silo.</summary>
    internal HttpClient At(string silo) => _doors.Single(door => door.Silo == silo).Http;

    public async ValueTask InitializeAsync()
    {
        _cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        await _cluster.StartSiloAsync("gateway-2");
        foreach (var silo in (string[])["gateway", "gateway-2", "n1"])
        {
            _doors.Add(await RestHost.OverAsync(_cluster, silo));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var door in _doors)
        {
            await door.DisposeAsync();
        }

        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }

    /// <summary>Sends a request as a load balancer does: each to the next silo.</summary>
    internal async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : Bodies.Json(body) };
        using var answer = await _doors[_asked++ % _doors.Count].Http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        return (answer.StatusCode, text.Length == 0 ? default : JsonElement.Parse(text));
    }

    /// <summary>Begins a job and asks for it, each time another silo, until it has ended.</summary>
    internal async Task<JsonElement> DoAsync(string path, string? body = null)
    {
        var (status, job) = await SendAsync(HttpMethod.Post, path, body);
        Assert.True(status == HttpStatusCode.Accepted, job.ToString());
        await Until.TrueAsync(
            async () =>
            {
                (status, job) = await SendAsync(HttpMethod.Get, $"/v1/jobs/{job.GetProperty("job").GetString()}");
                Assert.True(status == HttpStatusCode.OK, job.ToString());
                return job.GetProperty("state").GetString() != "running";
            },
            "the job ends");
        Assert.True(job.GetProperty("state").GetString() == "done", job.ToString());
        return job;
    }
}

/// <summary>Jobs and checkpoints behind a load balancer, which hands each request to another gateway.</summary>
public sealed class TwoGatewayTests(ThreeDoors doors) : IClassFixture<ThreeDoors>
{
    [Fact]
    public async Task Checkpoint_IsMadeListedVerifiedRestoredAndDeleted_WhicheverGatewayIsAsked()
    {
        await doors.Cluster.CallAsync("put", """{"key": "a", "value": 1}""");

        // Three of them, begun at three silos, of which one keeps none itself.
        string[] names = ["one", "two", "three"];
        foreach (var name in names)
        {
            await doors.DoAsync("/v1/checkpoints", $$"""{"id": "{{name}}"}""");
        }

        for (var silo = 0; silo < 3; silo++)
        {
            var (_, list) = await doors.SendAsync(HttpMethod.Get, "/v1/checkpoints");
            Assert.Equal(names.Order(), list.GetProperty("checkpoints").EnumerateArray().Select(static kept => kept.GetProperty("checkpoint").GetString()).Intersect(names).Order());
            Assert.False(list.TryGetProperty("unreachable", out _));
            Assert.Equal(HttpStatusCode.Conflict, (await doors.SendAsync(HttpMethod.Post, "/v1/checkpoints", """{"id": "one"}""")).Status);
        }

        await doors.Cluster.CallAsync("put", """{"key": "a", "value": 2}""");
        foreach (var name in names)
        {
            await doors.DoAsync($"/v1/checkpoints/{name}/verify");
            await doors.DoAsync($"/v1/checkpoints/{name}/restore");
        }

        Assert.Contains("\"result\":1", Encoding.UTF8.GetString((await doors.Cluster.CallAsync("get", """{"key": "a"}""")).Body), StringComparison.Ordinal);
        var contents = await Task.WhenAll(((string[])["gateway", "gateway-2", "n1"]).Select(silo => doors.At(silo).GetByteArrayAsync("/v1/checkpoints/one/content")));
        Assert.All(contents, content => Assert.Equal(contents[0], content));
        foreach (var name in names)
        {
            Assert.Equal(HttpStatusCode.NoContent, (await doors.SendAsync(HttpMethod.Delete, $"/v1/checkpoints/{name}")).Status);
            Assert.Equal(HttpStatusCode.NotFound, (await doors.SendAsync(HttpMethod.Get, $"/v1/checkpoints/{name}")).Status);
        }
    }

    /// <summary>The restore may have undone what a call did: nobody who repeats it gets the answer of before, and the restore says at which slots that was.</summary>
    [Fact]
    public async Task Restore_SaysWhichAnswersOfBeforeHoldNoMore()
    {
        await doors.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        await doors.DoAsync("/v1/checkpoints", """{"id": "before"}""");
        using var first = await PutAsync();
        Assert.Equal(HttpStatusCode.OK, first.StatusCode);
        var restored = await doors.DoAsync("/v1/checkpoints/before/restore");
        var slot = restored.GetProperty("slots").GetProperty("kv").GetInt64();
        Assert.Contains("new idempotency key", restored.GetProperty("note").GetString(), StringComparison.Ordinal);

        using var repeated = await PutAsync();
        Assert.Equal("superseded", (await RestHost.ProblemAsync(repeated, 409, "expired")).GetProperty("code").GetString());
        var executed = long.Parse(first.Headers.GetValues("Csmr-Slots").Single()["kv=".Length..], System.Globalization.CultureInfo.InvariantCulture);
        Assert.InRange(executed, 1, slot - 1);
        var (_, kept) = await doors.SendAsync(HttpMethod.Get, "/v1/checkpoints/before");
        Assert.True(kept.GetProperty("groups").EnumerateArray().Single(static group => group.GetProperty("group").GetString() == "kv").GetProperty("slot").GetInt64() < executed);

        async Task<HttpResponseMessage> PutAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/put") { Content = Bodies.Json("""{"key": "undone", "value": 1}""") };
            request.Headers.Add("Idempotency-Key", "undone");
            return await doors.At("gateway").SendAsync(request);
        }
    }

    [Fact]
    public async Task Job_ThatNobodyKnows_Is404_AndThatASilentSiloMayKnow_Is503()
    {
        Assert.Equal(HttpStatusCode.NotFound, (await doors.SendAsync(HttpMethod.Get, "/v1/jobs/20261222-204431-a1b2c3")).Status);
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        await cluster.StartSiloAsync("gateway-2");
        await using var rest = await RestHost.OverAsync(cluster);
        await cluster.KillSiloAsync("gateway-2");

        // Nobody has noticed yet; as soon as the others have, it is gone, and its jobs with it.
        var seen = new List<HttpStatusCode>();
        await Until.TrueAsync(
            async () =>
            {
                using var answer = await rest.Http.GetAsync("/v1/jobs/20261222-204431-a1b2c3");
                seen.Add(answer.StatusCode);
                return answer.StatusCode == HttpStatusCode.NotFound;
            },
            "the silo is no member any more");
        Assert.All(seen[..^1], static status => Assert.Equal(HttpStatusCode.ServiceUnavailable, status));
    }
}
