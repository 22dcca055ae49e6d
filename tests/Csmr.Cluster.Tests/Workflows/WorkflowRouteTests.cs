using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Cli;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Upkeep;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Routing;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>An operator sees and changes workflows with <c>csmr</c> and REST, although their service is not exposed.</summary>
public sealed class WorkflowRouteTests(WorkflowCluster flows) : IClassFixture<WorkflowCluster>
{
    private const string Route = "/v1/cluster/workflows";

    [Fact]
    public async Task Commands_ShowAFailureAsText_AndPurgeItsInstance()
    {
        await using var rest = await flows.OpenAsync(new RestOptions());
        await flows.StartAsync("bad/1?", "Bad", "\"\u001b[2J\"");
        var cause = new TaskFailureDetails { ErrorType = "Io", ErrorMessage = "gone" };
        var failure = new TaskFailureDetails { ErrorType = "Oops", ErrorMessage = "a\u001b", StackTrace = "at A\nat B" };
        failure.InnerFailure = cause;
        await flows.RunTurnAsync(
            "Bad", new() { CompleteOrchestration = new() { OrchestrationStatus = OrchestrationStatus.Failed, FailureDetails = failure } });

        const string Listed = @"(?s)1 failed.*\nbad/1\? +Bad +failed +20\S+ +20\S+\n$";
        await rest.RequireAsync(ExitCode.Good, Listed, "workflows", "list", "--status=failed");
        var (_, shown) = await rest.RunAsync("workflows", "show", "bad/1?");
        Assert.StartsWith("bad/1?: Bad, failed\n", shown, StringComparison.Ordinal);
        Assert.Matches(@"(?s)  failure: Oops: a.+\n    at A\n    at B\n  caused by: Io: gone\n.* ended +failed Oops", shown);
        Assert.DoesNotContain('\u001b', shown);
        await rest.RequireAsync(ExitCode.Good, "has got the event", "workflows", "raise", "bad/1?", "late");
        await rest.RequireAsync(ExitCode.Bad, "Nothing was changed", "workflows", "suspend", "bad/1?");
        await rest.RequireAsync(ExitCode.Good, "is purged", "workflows", "purge", "bad/1?");
        await rest.RequireAsync(ExitCode.Bad, "does not exist", "workflows", "purge", "bad/1?");
        await rest.RequireAsync(ExitCode.Bad, @"Unknown workflow: There is no workflow 'bad/1\?'", "workflows", "show", "bad/1?");
    }

    [Fact]
    public async Task Commands_SteerAnInstance_AndTerminateItWithItsChild()
    {
        await using var rest = await flows.OpenAsync(new RestOptions());
        await flows.StartAsync("parent", "Parent");
        await flows.RunTurnAsync("Parent", new() { CreateSubOrchestration = new() { InstanceId = "child", Name = "Child" } });
        await Until.TrueAsync(async () => (await rest.RunAsync("workflows", "show", "child")).Code == ExitCode.Good, "the child is there");

        await rest.RequireAsync(ExitCode.Good, "workflow Child: 1 ready since", "workflows", "list");
        await rest.RequireAsync(ExitCode.Bad, "is not JSON", "workflows", "raise", "parent", "go", "1, \"key\": \"child\"");
        await rest.RequireAsync(ExitCode.Good, "has got the event", "workflows", "raise", "parent", "go", """{"n":1}""");
        await rest.RequireAsync(ExitCode.Good, "is suspended", "workflows", "suspend", "parent", "--reason", "lunch");
        await rest.RequireAsync(ExitCode.Good, "goes on", "workflows", "resume", "parent");
        await rest.RequireAsync(ExitCode.Bad, "Terminate it first", "workflows", "purge", "parent");
        await rest.RequireAsync(ExitCode.Good, "is terminated", "workflows", "terminate", "parent", "--recursive", "--reason", "enough");

        const string History =
            """(?s)output: "enough".* child-started +#0 Child \(child\).* event-raised +go \{"n":1\}.* suspended +lunch""";
        await rest.RequireAsync(ExitCode.Good, History, "workflows", "show", "parent");
        await Until.TrueAsync(
            async () => (await rest.RunAsync("workflows", "show", "child")).Text.Contains("Child, terminated"), "the child ends");

        var first = await ReadAsync<WorkflowsAnswer>(rest, "?status=terminated&limit=1");
        var second = await ReadAsync<WorkflowsAnswer>(rest, $"?status=terminated&limit=1&from={first.Next}");
        Assert.Equal(["child", "parent"], first.Instances.Concat(second.Instances).Select(static one => one.Key));
        Assert.Equal((2, null), (second.Counts["terminated"], second.Next));
        var begin = await ReadAsync<WorkflowAnswer>(rest, "/instance?key=parent&limit=2");
        var end = await ReadAsync<WorkflowAnswer>(rest, $"/instance?key=parent&from={begin.Next}");
        Assert.Equal(("started", "child-started", null), (begin.Events[^1].Type, end.Events[0].Type, end.Next));
    }

    [Fact]
    public async Task Requests_ThatAreWrong_OrLackTheArea_AreRefused()
    {
        await using var rest = await flows.OpenAsync(new RestOptions { AccessFile = flows.Files.Path });
        string[] queries = ["?status=lost", "?limit=0", "?other=1", "/instance", "/instance?key=", "/instance?key=a&from=-1"];
        string[] bodies = ["{}", """{"key":"a"}""", """{"key":"a","name":"go","data":1}""", """{"key":"a","name":"go","data":""}"""];
        await Assert.AllAsync(
            queries, async query => Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(rest, flows.ClientKey, query)));
        await Assert.AllAsync(
            bodies, async body => Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(rest, flows.ClientKey, "/raise", body)));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(rest, flows.ClientKey, "/terminate", """{"key":"nobody"}"""));

        string[] paths = ["", "/instance", "/raise", "/terminate", "/suspend", "/resume", "/rewind", "/purge", "/purge-many", "/settings"];
        foreach (var key in (string[])[flows.WorkerKey, flows.Files.Operator])
        {
            var statuses = await Task.WhenAll(paths.Select((path, at) => SendAsync(rest, key, path, at < 2 ? null : "{}")));
            Assert.All(statuses, static status => Assert.Equal(HttpStatusCode.Forbidden, status));
        }
    }

    [Fact]
    public void Trouble_HasWorkThatWaitedForHalfAMinute_AndTheNewestReportOfEachGroup()
    {
        var charge = new ReadyWork("activity", "Charge", "", Count: 2, SinceMs: 1_000);
        var mail = charge with { Name = "Mail", SinceMs = 9_000 };
        var counts = new WorkflowCounts(new Dictionary<string, long> { ["failed"] = 0 }, [charge, mail]);
        var failed = counts with { Statuses = new Dictionary<string, long> { ["failed"] = 3 } };
        Assert.Null(WorkflowReport.Join([WorkflowReport.Of("a", failed, 20_000), WorkflowReport.Of("a", counts, 30_999)]));

        var trouble = WorkflowReport.Join([WorkflowReport.Of("a", counts, 31_000), WorkflowReport.Of("b", failed, 31_000)])!;
        Assert.Equal((3, 4, charge with { Count = 4 }), (trouble.Failed, trouble.Untaken, Assert.Single(trouble.Work)));
    }

    private static async Task<T> ReadAsync<T>(RestHost rest, string path) =>
        StatusJson.Read<T>(JsonElement.Parse(await rest.Http.GetStringAsync(Route + path)));

    private static async Task<HttpStatusCode> SendAsync(RestHost rest, string key, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, Route + path);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", key);
        request.Content = body is null ? null : new StringContent(body, null, "application/json");
        using var answer = await rest.Http.SendAsync(request);
        return answer.StatusCode;
    }
}
