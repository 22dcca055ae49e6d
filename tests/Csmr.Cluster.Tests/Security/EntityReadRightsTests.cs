using System.Net.Http.Headers;
using System.Text;
using Csmr.Cli;
using Csmr.Cluster.Tests.Calls;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.UserCode.Entities;

namespace Csmr.Cluster.Tests.Security;

/// <summary>Who may read, replace or erase many entities at once.</summary>
public sealed class EntityReadRightsTests
{
    private static readonly Plan Plan = SamplePlan.OfText(
        "apiVersion: csmr/v3\nkind: Composition\nmetadata: {name: race}\nservices: {api: {machine: runner}}\nexpose: [api]",
        new EntityType(typeof(IndexTests.Runner)));

    /// <summary>A user of an application comes through the routes of <c>MapCsmr</c>.</summary>
    [Theory]
    [InlineData("api.find-runner-by-seconds, api.list-runner", null, "")]
    [InlineData("api.read-runner--many, api.read-runner--by-seconds", null, "")]
    [InlineData("api.read-runner", null, "read-runner--many")]
    [InlineData("api.read-runner, api.find-runner-by-seconds", null, "read-runner--by-seconds read-runner--many")]
    [InlineData("api.read-runner, api.find-runner-by-seconds", "anna", "")]
    [InlineData("api.read-runner, api.read-runner--many", "anna", "read-runner--many")]
    public void Read_OfManyEntities_NeedsTheRightsOfTheSameData(string grants, string? user, string expected)
    {
        var file = Encoding.UTF8.GetBytes($"apiVersion: csmr/v1\nkind: Access\nroles: {{a: {{call: [{grants}]}}}}");
        var rules = AccessFile.Read("access.yaml", file, Plan, static cause => throw cause, static one => Assert.Fail(one.ToString()));

        var caller = rules.GetBearer("somebody", ["a"]) with { User = user };

        var allowed = Plan.Operations.Where(one => one.Needs.Count > 0 && caller.MayCall(one));
        Assert.Equal(expected, string.Join(' ', allowed.Select(static one => one.Name)));
    }

    [Theory]
    [InlineData("api.*")]
    [InlineData("'*'")]
    public void Wildcard_GrantsTheMethods_ButNoGeneratedRead(string wildcard)
    {
        using var files = new AccessFiles();
        files.Write($"apiVersion: csmr/v1\nkind: Access\nroles: {{a: {{call: [{wildcard}, api.list-runner]}}, b: {{call: []}}}}");
        var rules = AccessFile.Read(files.Path, File.ReadAllBytes(files.Path), Plan, static cause => throw cause, static _ => { });

        var caller = rules.GetBearer("somebody", ["a"]);
        string[] lacking = [.. Plan.Operations.Where(one => one.Needs is [] && !caller.MayCall(one)).Select(static one => one.FullName)];
        Assert.Equal(["api.count-runner-by-seconds", "api.find-runner-by-seconds", "api.read-runner"], lacking);
    }

    [Fact]
    public void Check_OfAnAccessFile_NamesTheReadsThatAWildcardLeavesOut()
    {
        using var files = new AccessFiles();
        files.Write("apiVersion: csmr/v1\nkind: Access\nroles: {a: {call: [api.*, api.list-tank]}, b: {call: [api.add]}}");
        File.WriteAllText(
            files.At("csmr.yaml"),
            "apiVersion: csmr/v3\nkind: Composition\nmetadata: {name: a}\nservices: {api: {machine: tank}}\nexpose: [api]");
        using var told = new StringWriter();
        string[] check = ["check", files.At("csmr.yaml"), "--assembly", typeof(Tank).Assembly.Location, "--access"];

        Assert.True(CommandLine.Run([.. check, files.Path], told, told) == ExitCode.Good, told.ToString());

        Assert.EndsWith(
            $"\n{files.Path}: role 'a' may not call api.read-tank. Name those that it needs.\n", told.ToString(), StringComparison.Ordinal);
        Assert.Equal(ExitCode.Bad, CommandLine.Run([.. check, files.At("csmr.yaml")], told, told));
        Assert.Equal(ExitCode.Usage, CommandLine.Run([.. check, files.At("missing.yaml")], told, told));
    }

    [Fact]
    public async Task Routes_OfRowsAndErasing_NeedTheRightToCheckpoints()
    {
        using var files = new AccessFiles();
        await using var cluster = await SiloCluster.StartAsync(Plan);
        var options = new RestOptions { AccessFile = files.Path };
        await using var host = new RestHost { Plan = Plan, Cluster = cluster, Silo = "gateway", Options = options };
        await host.InitializeAsync();
        host.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", files.Operator);
        (HttpMethod Method, string Path)[] routes =
        [
            (HttpMethod.Get, "services/api/rows"), (HttpMethod.Post, "services/api/rows"), (HttpMethod.Get, "services/api/columns"),
            (HttpMethod.Post, "erase"),
        ];

        foreach (var (method, path) in routes)
        {
            using var request = new HttpRequestMessage(method, $"/v1/cluster/{path}");
            using var answer = await host.Http.SendAsync(request, TestContext.Current.CancellationToken);
            var problem = await RestHost.ProblemAsync(answer, 403, "forbidden");
            Assert.Contains("administer checkpoints", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
    }
}
