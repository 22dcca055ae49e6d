using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Csmr.Cli;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Security;
using Csmr.Cluster.Tests.Troubles;
using Csmr.Cluster.Tests.Upkeep;
using Csmr.Entities;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Routing;
using Csmr.UserCode;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>MS1 to MS4 with silos, and the commands of an operator.</summary>
public sealed class MessageTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: post}
        nodes: [n1, n2, n3]
        services:
          boxes: {machine: letterbox, partitions: {ranges: [{to: m}, {from: m}]}, threads: 2, lanes: 2}
          jobs: {machine: queue}
        expose: [boxes, jobs]
        """;

    // A message needs 15 seconds to die.
    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["Long", "silos"])]
    public async Task Messages_ArriveOnceAndInOrder_OverARestoreAMoveAndAKill(bool withDeadOnes)
    {
        var plan = SamplePlan.OfText(Manifest, MachineAssemblies.GetEntity(typeof(Letterbox)));
        await using var cluster = await SiloCluster.StartForFailoverAsync(plan);
        await using var rest = await RestHost.OverAsync(cluster);
        await CallAsync(cluster, "open", new { key = "zoe" });
        string[] refused = withDeadOnes ? ["bob", "tom"] : [];
        await Task.WhenAll(refused.Select(key => CallAsync(cluster, "write", new { key, to = "shut" })));

        await WriteDuringAsync(cluster, rest.RequireAsync(ExitCode.Good, "done", "checkpoint", "create", "first"));
        await rest.RequireAsync(ExitCode.Good, "done", "checkpoint", "restore", "first");
        await WriteDuringAsync(cluster, rest.RequireAsync(ExitCode.Good, "done", "move-keys", "boxes.0", "--into", "boxes.1"));
        await WriteDuringAsync(cluster, rest.RequireAsync(ExitCode.Good, "done", "move-keys", "boxes.1", "--into", "boxes.0"));
        await WriteDuringAsync(cluster, cluster.KillSiloAsync(await cluster.LeaderAsync("boxes.1")));

        var sent = (await CallAsync(cluster, "write", new { key = "anna", to = "zoe" })).GetInt32();
        await UntilCountedAsync(cluster, refused.Length);
        Assert.Equal(Enumerable.Range(1, sent), await ListLettersAsync(cluster, "zoe"));
        Assert.Equal(sent, (await CallAsync(cluster, "stats", new { queue = "zoe" })).GetInt32());
        await RequireBadRequestsFailAsync(cluster, rest);
        await (withDeadOnes ? EndDeadAsync(cluster, rest) : Task.CompletedTask);
    }

    private static async Task EndDeadAsync(SiloCluster cluster, RestHost rest)
    {
        var first = await cluster.Get<IClusterMessages>().ListAsync(after: null, limit: 1);
        var second = await cluster.Get<IClusterMessages>().ListAsync(first!.Next, limit: 1);
        Assert.Equal(("bob", "tom", null), (Assert.Single(first.Failed).Key, Assert.Single(second!.Failed).Key, second.Next));

        const string Listed = @"boxes bob \d+ -> letterbox shut: Put \{""number"":1\}\n  dead after attempt \d: shut: It is shut\.";
        await rest.RequireAsync(ExitCode.Good, Listed, "messages", "list");
        await rest.RequireAsync(ExitCode.Bad, "'boxs' is no service of entities", "messages", "drop", "boxs", "--waiting");
        await rest.RequireAsync(ExitCode.Bad, "has no such dead message", "messages", "drop", "boxes", "tom", "999999");
        await rest.RequireAsync(ExitCode.Good, "drop boxes tom: 1 message", "messages", "drop", "boxes", "tom");
        await CallAsync(cluster, "open", new { key = "shut" });
        await rest.RequireAsync(ExitCode.Good, "resend boxes: 1 message", "messages", "resend", "boxes");
        await UntilCountedAsync(cluster, dead: 0);
        Assert.Equal(1, Assert.Single(await ListLettersAsync(cluster, "shut")));
    }

    private static async Task RequireBadRequestsFailAsync(SiloCluster cluster, RestHost rest)
    {
        string[] bodies = ["""{"service":"boxes"}""", """{"service":"jobs","key":"a"}""", """{"service":"boxes","key":"a","number":1.5}"""];
        string[] queries = ["?limit=0", "?after=x", "?after=AAA", "?other=1"];
        await Assert.AllAsync(bodies, async body => Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(rest, "/drop", body)));
        await Assert.AllAsync(queries, async query => Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(rest, query)));

        using var files = new AccessFiles();
        var options = new RestOptions { AccessFile = files.Path };
        await using var guarded = new RestHost { Plan = cluster.Plan, Cluster = cluster, Silo = "gateway", Options = options };
        await guarded.InitializeAsync();
        guarded.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", files.Operator);
        Assert.All(
            await Task.WhenAll(SendAsync(guarded, ""), SendAsync(guarded, "/drop", "{}"), SendAsync(guarded, "/resend", "{}")),
            static status => Assert.Equal(HttpStatusCode.Forbidden, status));
    }

    private static async Task<HttpStatusCode> SendAsync(RestHost rest, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, $"/v1/cluster/messages{path}");
        request.Content = body is null ? null : new StringContent(body, null, "application/json");
        using var answer = await rest.Http.SendAsync(request);
        return answer.StatusCode;
    }

    private static async Task WriteDuringAsync(SiloCluster cluster, Task work)
    {
        for (var count = 0; count < 10 || !work.IsCompleted; count++)
        {
            await CallAsync(cluster, "write", new { key = "anna", to = "zoe" });
        }

        await work;
    }

    private static Task UntilCountedAsync(SiloCluster cluster, int dead) => Until.TrueAsync(
        async () => (await cluster.Get<IClusterMessages>().ListAsync(after: null, limit: 1))!.Groups is var groups
            && groups.All(static one => one.Waiting == 0) && groups.Sum(static one => one.Dead) == dead,
        $"no message waits, and {dead} are dead");

    private static async Task<int[]> ListLettersAsync(SiloCluster cluster, string key) =>
        (await CallAsync(cluster, "read-letterbox", new { key })).GetProperty("letters").Deserialize<int[]>()!;

    private static async Task<JsonElement> CallAsync(SiloCluster cluster, string operation, object arguments)
    {
        var reply = await cluster.CallAsync(operation, JsonSerializer.Serialize(arguments));
        Assert.True(reply.Status == CallStatus.Done, reply.Message);
        return JsonElement.Parse(reply.Body).GetProperty("result");
    }

    [Entity]
    [Creates]
    public sealed class Letterbox
    {
        private List<int>? _letters;
        private int _sent;

        public void Open() => _letters = [];

        public int Write(EntityContext context, string to)
        {
            context.Send<Letterbox>(to, nameof(Put), ++_sent);
            context.Enqueue(to, _sent);
            return _sent;
        }

        private void Put(int number) => (_letters ?? throw new RefusedException("shut", "It is shut.")).Add(number);
    }
}
