using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Security;
using Csmr.Cluster.Tests.UseCases;
using Csmr.Gateway.Hosting;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>Two stores and two lock services are exposed side by side.</summary>
public sealed class SharedNameTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        defaults: {f: 0}
        services: {accounts: {machine: kv}, stock: {machine: kv}, doors: {machine: lock}, gates: {machine: lock}}
        compose:
          old: {add: [{from: stock, only: [get], rename: {get: stock-get}}]}
        expose: [accounts, stock, doors, gates, old]
        changes: [accounts, stock]
        """;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public Task InMemory_EachServiceHasItsOwnKeys() => UseAsync(InMemoryCluster.FromText(Manifest));

    [Fact]
    public async Task OverRest_EachServiceHasItsOwnKeys()
    {
        await using var sample = await RunningSample.StartAsync(SamplePlan.OfText(Manifest));
        await using var client = sample.NewClient();
        await UseAsync(client);

        using var replicas = JsonDocument.Parse(await sample.Rest.Http.GetStringAsync("/v1/operations/stock.get/replicas", Stop));
        Assert.Equal("stock", replicas.RootElement.GetProperty("groups")[0].GetProperty("group").GetString());
    }

    [Theory]
    [InlineData("/v1/services/stock/get", """{"key":"k"}""", HttpStatusCode.OK)]
    [InlineData("/v1/stock.get", """{"key":"k"}""", HttpStatusCode.OK)]
    [InlineData("/v1/services/accounts/get", "{}", HttpStatusCode.Forbidden)]
    [InlineData("/v1/accounts.get", "{}", HttpStatusCode.Forbidden)]
    [InlineData("/v1/services/gates/acquire", "{}", HttpStatusCode.Forbidden)]
    [InlineData("/v1/get", "{}", HttpStatusCode.NotFound)]
    [InlineData("/v1/transactions", """{"steps":[{"call":"stock.get"},{"call":"doors.acquire"}]}""", HttpStatusCode.OK)]
    [InlineData("/v1/transactions", """{"steps":[{"call":"stock.get"},{"call":"accounts.get"}]}""", HttpStatusCode.Forbidden)]
    [InlineData("/v1/changes", """{"store":"stock"}""", HttpStatusCode.OK)]
    [InlineData("/v1/changes", """{"store":"accounts"}""", HttpStatusCode.Forbidden)]
    public async Task Grant_OfOneService_AllowsNoNamesake(string path, string body, HttpStatusCode status)
    {
        using var files = new AccessFiles();
        files.Write($$"""
            apiVersion: csmr/v1
            kind: Access
            roles: {clerk: {call: [stock.get, doors.*]} }
            principals: {shop: {roles: [clerk], keys: [{sha256: {{AccessFiles.HashOf(files.Shop)}} }]} }
            """);
        await using var host = new RestHost { Plan = SamplePlan.OfText(Manifest), Options = new RestOptions { AccessFile = files.Path } };
        await host.InitializeAsync();
        host.Invoker.Answer = static _ => new() { Status = CallStatus.Done, Certainty = Certainty.Done, Body = "{}"u8.ToArray() };
        host.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", files.Shop);

        using var answer = await host.Http.PostAsync(path, Bodies.Json(body), Stop);

        Assert.Equal((status, status == HttpStatusCode.OK ? 1 : 0), (answer.StatusCode, host.Invoker.Requests.Count));
    }

    [Fact]
    public async Task OpenApi_HasAPathAndAnIdForEachNamesake()
    {
        await using var host = new RestHost { Plan = SamplePlan.OfText(Manifest) };
        await host.InitializeAsync();
        using var document = JsonDocument.Parse(await host.Http.GetStringAsync("/openapi/v1.json", Stop));

        var ids = document.RootElement.GetProperty("paths").EnumerateObject().Where(static path => path.Value.TryGetProperty("post", out _))
            .ToDictionary(static path => path.Name, static path => path.Value.GetProperty("post").GetProperty("operationId").GetString());

        Assert.Distinct(ids.Values);
        Assert.DoesNotContain("/v1/get", ids.Keys);
        Assert.Equal(
            ("accounts-get", "stock-get-2", "stock-get"),
            (ids["/v1/services/accounts/get"], ids["/v1/services/stock/get"], ids["/v1/stock-get"]));
    }

    private static async Task UseAsync(ICsmrCaller caller)
    {
        var (accounts, stock) = (caller.Service<IKeyValueStore>("accounts"), caller.Service<IKeyValueStore>("stock"));
        var once = new CallOptions { IdempotencyKey = "one-key" };
        await accounts.PutAsync("k", 100, once, cancellationToken: Stop);
        await stock.PutAsync("k", 7, once, cancellationToken: Stop);

        await caller.NewTransaction()
            .Call("pay", "accounts.add", new { key = "k", amount = -30 })
            .Call("take", "stock.add", new { key = "k", amount = -1 })
            .RunAsync(cancellationToken: Stop);
        Assert.Equal((70, 6), (await ReadAsync("accounts.get"), await ReadAsync("stock.get")));

        var unnamed = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => ReadAsync("get"));
        Assert.Equal("service-needed", unnamed.Code);
        Assert.StartsWith("Several services have an operation 'get': accounts, stock.", unnamed.Message, StringComparison.Ordinal);
        var step = await Assert.ThrowsAsync<CsmrInvalidCallException>(
            () => caller.NewTransaction().Call("a", "get", new { key = "k" }).RunAsync(cancellationToken: Stop));
        Assert.Equal(("CSMR1102", "steps[0].call"), (step.Code, step.Argument));

        Assert.Equal(2, (await AcquireAsync("doors", "anna")).Count);
        Assert.Equal(2, (await AcquireAsync("gates", "ben")).Count);
        Assert.Empty(await AcquireAsync("doors", "ben"));

        async Task<int> ReadAsync(string name) => (await caller.InvokeAsync(name, new { key = "k" }, null, Stop)).Result.GetInt32();

        Task<IReadOnlyList<LockGrant>> AcquireAsync(string service, string owner) =>
            caller.Service<ILockService>(service).AcquireAllAsync(["a", "b"], owner, cancellationToken: Stop);
    }
}
