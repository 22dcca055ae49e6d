using System.Text.Json;
using Csmr.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.UseCases;

/// <summary>Instances that come and go (<c>docs/use/services/registry.md</c>).</summary>
public sealed class DiscoveryTests
{
    [Fact]
    public async Task List_ThatSomebodyFollows_HasWhoeverIsThere()
    {
        await using var sample = await RunningSample.StartAsync("discovery.yaml");
        await using var client = new CsmrClient(sample.Cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>());
        await using var lists = client.NewSession().FollowAsync("list", new { prefix = "search/" }, cancellationToken: TestContext.Current.CancellationToken).GetAsyncEnumerator();
        Assert.Equal("", await NextAsync());

        // One lives, and one dies without a word.
        var living = await JoinAsync(sample, "search/a");
        Assert.Equal("search/a", await NextAsync());
        await JoinAsync(sample, "other/a");
        var dying = await JoinAsync(sample, "search/b");
        Assert.Equal("search/a search/b", await NextAsync());
        Assert.Equal("true", await sample.ResultAsync("refresh", $$"""{"key": "search/a", "token": {{living}}, "leaseSeconds": 300}"""));
        Assert.Equal("true", await sample.ResultAsync("refresh", $$"""{"key": "search/b", "token": {{dying}}, "leaseSeconds": 1}"""));
        Assert.Equal("search/a", await NextAsync());
        Assert.Equal(3, (await sample.DoneAsync("arrivals", """{"first": 1, "last": 9}""")).GetProperty("end").GetInt64());

        async Task<string> NextAsync()
        {
            Assert.True(await lists.MoveNextAsync());
            return string.Join(' ', lists.Current.Result.EnumerateArray().Select(static item => item.GetProperty("key").GetString()));
        }
    }

    [Fact]
    public async Task Instance_ThatWasReplaced_CannotTouchItsSuccessor()
    {
        await using var sample = await RunningSample.StartAsync("discovery.yaml");
        var old = await JoinAsync(sample, "search/a");
        var now = await JoinAsync(sample, "search/a");
        Assert.Equal("false", await sample.ResultAsync("refresh", $$"""{"key": "search/a", "token": {{old}}}"""));
        Assert.Equal("false", await sample.ResultAsync("unregister", $$"""{"key": "search/a", "token": {{old}}}"""));
        Assert.Equal("true", await sample.ResultAsync("unregister", $$"""{"key": "search/a", "token": {{now}}}"""));
        Assert.Equal("[]", await sample.ResultAsync("list", "{}"));
    }

    private static async Task<long> JoinAsync(RunningSample sample, string key) =>
        JsonElement.Parse(await sample.ResultAsync("join", $$"""{"key": "{{key}}", "value": {"port": 80} }""")).GetProperty("token").GetInt64();
}
