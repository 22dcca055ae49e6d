using System.Net;
using System.Text.Json;
using Csmr.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.UseCases;

/// <summary>Operations that callers make up happen everywhere or nowhere (<c>docs/use/transactions.md</c>).</summary>
public sealed class TransactionTests
{
    private const string Locks = """
        {"steps":[
          {"id":"a","call":"acquire","with":{"key":"door","owner":"w1","leaseSeconds":30},"require":"$a.ok"},
          {"id":"b","call":"acquire","with":{"key":"gate","owner":"w1","leaseSeconds":30},"require":"$b.ok"}]}
        """;

    [Fact]
    public async Task RefusedTransfer_LeavesThePayersBalance()
    {
        await using var sample = await RunningSample.StartAsync("sharded.yaml");
        await sample.DoneAsync("put", """{"key":"anna","value":1000}""");
        await sample.DoneAsync("put", """{"key":"ben","value":"a text"}""");

        var problem = await sample.CallAsync("transfer", """{"from":"anna","to":"ben","amount":300}""", HttpStatusCode.Conflict);
        Assert.Equal(("kv.not-an-integer", "not-done"), (problem.GetProperty("code").GetString(), problem.GetProperty("outcome").GetString()));
        Assert.Equal(["taken undone", "given refused"], problem.GetProperty("steps").EnumerateArray().Select(static step => $"{step.GetProperty("step")} {step.GetProperty("state")}"));
        Assert.Equal("""{"result":1000,"version":1}""", (await sample.DoneAsync("get", """{"key":"anna"}""")).GetRawText());
    }

    [Fact]
    public async Task SeveralLocks_AreTakenTogetherOrNotAtAll()
    {
        await using var sample = await RunningSample.StartAsync("orders.yaml");
        await sample.DoneAsync("acquire", """{"key":"gate","owner":"other"}""");

        var problem = await sample.CallAsync("transactions", Locks, HttpStatusCode.Conflict);
        Assert.Equal(("step.not-met", "not-done"), (problem.GetProperty("code").GetString(), problem.GetProperty("outcome").GetString()));
        Assert.StartsWith(
            "Step 'b' does not meet its condition $b.ok. Step 'b' answered {\"result\":false,",
            problem.GetProperty("detail").GetString(),
            StringComparison.Ordinal);
        Assert.True((await sample.DoneAsync("acquire", """{"key":"door","owner":"third"}""")).GetProperty("result").GetBoolean());

        // It waits until both are free.
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/transactions") { Content = Gateway.Bodies.Json(Locks) };
        request.Headers.Add("Csmr-Wait-While", "none");
        var waiting = sample.Rest.Http.SendAsync(request);
        await sample.DoneAsync("release", """{"key":"gate","owner":"other"}""");
        await sample.DoneAsync("release", """{"key":"door","owner":"third"}""");
        using var answer = await waiting;
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        using var taken = JsonDocument.Parse(text);
        foreach (var step in new[] { "a", "b" })
        {
            var grant = taken.RootElement.GetProperty("result").GetProperty(step);
            Assert.True(grant.GetProperty("result").GetBoolean());
            Assert.True(grant.GetProperty("token").GetInt64() > 0 && grant.GetProperty("expiresAtMs").GetInt64() > 0);
        }

        await using var client = new CsmrClient(sample.Cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>());
        var locks = client.Service<ILockService>();
        Assert.Empty(await locks.AcquireAllAsync(["window", "door"], "w2"));
        Assert.Equal(2, (await locks.AcquireAllAsync(["window", "roof"], "w2", leaseSeconds: 30)).Count(static grant => grant is { IsHeld: true, Token: > 0, ExpiresAt: not null }));
    }

    [Fact]
    public async Task CompareAndSet_OverTwoKeysInTwoGroups()
    {
        await using var sample = await RunningSample.StartAsync("sharded.yaml");
        var stock = await VersionAsync(sample, "stock", "10");
        var order = await VersionAsync(sample, "order-7", "\"open\"");
        var text = $$$"""
            {"in":{"left":9,"order":"paid"},"steps":[
              {"id":"a","call":"cas","with":{"key":"stock","value":"$in.left","expectedVersion":{{{stock}}}},"require":"$a.ok"},
              {"id":"b","call":"cas","with":{"key":"order-7","value":"$in.order","expectedVersion":{{{order}}}},"require":"$b.ok"}]}
            """;

        var result = (await sample.DoneAsync("transactions", text, key: "pay-7")).GetProperty("result");
        Assert.True(result.GetProperty("a").GetProperty("result").GetBoolean() && result.GetProperty("b").GetProperty("version").GetInt64() > order);
        Assert.Equal(result.GetRawText(), await sample.ResultAsync("transactions", text, key: "pay-7"));
        Assert.Equal("step.not-met", await sample.RefusedAsync("transactions", text));
        Assert.Equal(("9", "\"paid\""), (await sample.ResultAsync("get", """{"key":"stock"}"""), await sample.ResultAsync("get", """{"key":"order-7"}""")));

        // The same from a program. Its values are never read as expressions.
        await using var client = new CsmrClient(sample.Cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>());
        var answer = await client.NewTransaction()
            .Call("seen", "get", new { key = "stock" }, require: new { equals = new[] { "$seen.value", "$in.left" } })
            .Call("note", "put", new { key = "note", value = "$seen.value" })
            .Call("copy", "put", new { key = "copy" }, results: new { value = "$seen.value" })
            .Value("left", 9)
            .Return(new { left = "$seen.value" })
            .RunAsync();
        Assert.Equal("""{"left":9}""", answer.Result.GetRawText());
        Assert.Equal(("\"$seen.value\"", "9"), (await sample.ResultAsync("get", """{"key":"note"}"""), await sample.ResultAsync("get", """{"key":"copy"}""")));
    }

    [Fact]
    public async Task WrongTransaction_Is400WithItsPlace()
    {
        await using var sample = await RunningSample.StartAsync("sharded.yaml");
        var problem = await sample.CallAsync("transactions", """{"steps":[{"call":"get","with":{"key":"a"}},{"call":"put","with":{"kee":"b","value":1}}]}""", HttpStatusCode.BadRequest);
        Assert.Equal(("CSMR1004", "steps[1].with.kee"), (problem.GetProperty("code").GetString(), problem.GetProperty("argument").GetString()));
    }

    private static async Task<long> VersionAsync(RunningSample sample, string key, string value) =>
        (await sample.DoneAsync("put", $$"""{"key":"{{key}}","value":{{value}}}""")).GetProperty("version").GetInt64();
}
