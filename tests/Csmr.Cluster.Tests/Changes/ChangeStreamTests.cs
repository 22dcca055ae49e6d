using System.Net;
using System.Net.Http.Headers;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Security;
using Csmr.Cluster.Tests.UseCases;
using Csmr.Gateway.Hosting;

namespace Csmr.Cluster.Tests.Changes;

/// <summary>The changes of a partitioned store over real silos.</summary>
public sealed class ChangeStreamTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: followed}
        services:
          early: {machine: kv}
          late: {machine: kv}
          spare: {machine: kv}
          locks: {machine: lock}
        compose:
          store: {partition: {ranges: [{to: n, service: early}, {from: n, service: late}]}}
          api: {add: [{from: store}, {from: locks}]}
        expose: [api]
        changes: [store]
        """;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Long", "silos")]
    public async Task Followers_AreToldOfARestore_AndOfChangesThatAreGone()
    {
        await using var sample = await StartAsync();
        await PutAsync(sample, "x", "1");
        await PutAsync(sample, @"a\n\ndata: 1", "2");
        await sample.RunJobAsync("checkpoints", """{"id": "before"}""");
        await using var stream = await EventStream.OpenAsync(sample.Rest.Http, "?prefix=a");
        await stream.ExpectAsync("reset start", "put a\n\ndata: 1 2", "synced");
        var old = stream.LastId;

        // More than a group keeps. The open stream has no use for these changes, and must not fall behind.
        for (var i = 0; i < 20; i++)
        {
            await PutAsync(sample, "big", $"\"{new string('v', 1_000_000)}\"");
        }

        await sample.DoneAsync("delete", """{"key": "big"}""");
        await PutAsync(sample, "ab", "3");
        await stream.ExpectAsync("put ab 3");
        await using var late = await EventStream.OpenAsync(sample.Rest.Http, "?prefix=a", old);
        await late.ExpectAsync("reset history-lost", "put a\n\ndata: 1 2", "put ab 3", "synced");

        // Libraries for browsers add the newest id to the first address.
        await using var again = await EventStream.OpenAsync(sample.Rest.Http, $"?prefix=a&after={old}&lastEventId={stream.LastId}");
        await PutAsync(sample, "ac", "4");
        await again.ExpectAsync("put ac 4");
        await stream.ExpectAsync("put ac 4");

        await sample.RunJobAsync("checkpoints/before/restore", "{}");
        await stream.ExpectAsync("reset restored");
        await using var all = await EventStream.OpenAsync(sample.Rest.Http, "", stream.LastId);
        await all.ExpectAsync("reset history-lost", "put a\n\ndata: 1 2", "put x 1", "synced");

        foreach (var (query, hint) in new[] { ("?after=17", "is no id of an event"), ("?store=locks", "must be one of store"), ("?prefx=a", "did you mean") })
        {
            using var refused = await sample.Rest.Http.GetAsync("/v1/changes" + query, Stop);
            Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
            Assert.Contains(hint, await refused.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);
        }

        var move = await sample.CallAsync("groups/early/moves", """{"into": "spare"}""", HttpStatusCode.Conflict);
        Assert.Contains("followers of 'store' would miss keys", move.GetProperty("detail").GetString(), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task ErasedValue_IsNotSentFromTheCopyOfAGateway()
    {
        await using var sample = await StartAsync();

        // While this stream is open, the gateway copies each change.
        await using var stream = await EventStream.OpenAsync(sample.Rest.Http);
        await stream.ExpectAsync("reset start", "synced");
        await PutAsync(sample, "a", "1");
        await stream.ExpectAsync("put a 1");
        var old = stream.LastId;
        await PutAsync(sample, "anna", "987654321");
        await stream.ExpectAsync("put anna 987654321");
        await PutAsync(sample, "anna", "0");
        await stream.ExpectAsync("put anna 0");

        await sample.RunJobAsync("cluster/erase", """{"graceSeconds": 0}""");

        // Only a request that may wait is answered from the copy.
        var page = (await sample.DoneAsync("changes", $$"""{"after": "{{old}}", "waitSeconds": 5}""")).GetRawText();
        Assert.Contains("history-lost", page, StringComparison.Ordinal);
        Assert.DoesNotContain("987654321", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stream_NeedsTheRightToGet_AndEndsWhenThatIsWithdrawn()
    {
        using var files = new AccessFiles();
        await using var sample = await StartAsync();
        await using var guarded = new RestHost { Plan = sample.Cluster.Plan, Cluster = sample.Cluster, Options = new RestOptions { AccessFile = files.Path } };
        await guarded.InitializeAsync();
        Assert.Equal((HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized), await AskAsync(null));
        Assert.Equal((HttpStatusCode.Forbidden, HttpStatusCode.Forbidden), await AskAsync(files.Operator));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), await AskAsync(files.Shop));

        await using var stream = await EventStream.OpenAsync(guarded.Http);
        await stream.ExpectAsync("reset start", "synced");
        files.Write(files.Text().Replace("api.get, ", "", StringComparison.Ordinal));
        await Until.TrueAsync(async () => (await AskAsync(files.Shop)).Stream == HttpStatusCode.Forbidden, "the gateway has read the file");
        await PutAsync(sample, "secret", "1");
        Assert.Null(await stream.ReadAsync());

        async Task<(HttpStatusCode Stream, HttpStatusCode Page)> AskAsync(string? key)
        {
            guarded.Http.DefaultRequestHeaders.Authorization = key is null ? null : new AuthenticationHeaderValue("Bearer", key);
            using var events = await guarded.Http.GetAsync("/v1/changes", HttpCompletionOption.ResponseHeadersRead, Stop);
            using var page = await guarded.Http.PostAsync("/v1/changes", Bodies.Json("{}"), Stop);
            return (events.StatusCode, page.StatusCode);
        }
    }

    private static async Task<RunningSample> StartAsync()
    {
        var sample = await RunningSample.StartAsync(SamplePlan.OfText(Manifest));
        await sample.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        return sample;
    }

    private static async Task PutAsync(RunningSample sample, string key, string value) => await sample.DoneAsync("put", $$"""{"key": "{{key}}", "value": {{value}}}""");
}
