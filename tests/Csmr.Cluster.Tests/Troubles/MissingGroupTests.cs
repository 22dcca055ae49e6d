using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos.Relays;

namespace Csmr.Cluster.Tests.Troubles;

/// <summary>A group that does not answer, or a link that is cut, stops nothing else (M8 to M11, M13).</summary>
public sealed class MissingGroupTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task WriteInDoubt_HoldsOnlyItsKeys_AndEachAnswerNamesTheMissingGroup()
    {
        var lost = new LostCalls { DeafGroup = "cache" };
        await using var cluster = await SiloCluster.StartForFailoverAsync(TroubledShop.Plan, lost.Use);
        var open = await cluster.CallAsync("both", """{"key": "a"}""", key: "open", timeoutMs: 1_500);
        Assert.Equal(CallStatus.OutcomeUnknown, open.Status);

        // These arrive before the call is overdue, so they wait behind it at first.
        var (range, checkpoint) = (cluster.TryAsync("shop.range", new { }), cluster.CheckpointAsync());
        var put = cluster.TryAsync("shop.put", new { key = "a", value = 7 });
        await cluster.DoAsync("shop.put", new { key = "b", value = 1 });
        foreach (var reply in (InvocationReply[])[await range, await put])
        {
            Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (reply.Status, reply.Certainty));
            Assert.StartsWith("Group 'orders' waits for group 'cache'.", reply.Message, StringComparison.Ordinal);
        }

        Assert.StartsWith("Group 'cache' did not say", open.Message, StringComparison.Ordinal);
        Assert.Contains("it waits for group cache.", (await checkpoint).Error, StringComparison.Ordinal);
        await RequireStatusNamesAsync(cluster, open.RequestId);

        lost.DeafGroup = null;
        Assert.Equal("1", await cluster.DoAsync("shop.get", new { key = "a" }));
        Assert.True((await cluster.CallAsync("both", """{"key": "a"}""", key: "open")).IsReplayed);
        Assert.Equal("2", await cluster.DoAsync("both", new { key = "a" }));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task WideCalls_WithAGroupThatIsDown_FailAlone()
    {
        var lost = new LostCalls();
        await using var cluster = await SiloCluster.StartForFailoverAsync(TroubledShop.Plan, lost.Use);
        await cluster.DoAsync("cache.put", new { key = "kept", value = 1 });

        // The first wide call compiles much code. On a busy machine, the healthy group would miss its second too.
        Assert.Equal("1", await cluster.DoAsync("cache.count", new { }));
        lost.DeafGroup = TroubledShop.Spare.Name;
        var count = await cluster.TryAsync("cache.count", new { }, timeoutMs: 1_000);
        await cluster.TryAsync("cache.delete-all", new { prefix = "k" }, timeoutMs: 500);
        await cluster.DoAsync("cache.put", new { key = "new", value = 1 });
        Assert.Equal("1", await cluster.DoAsync("cache.get", new { key = "kept" }));
        Assert.Contains("'cache.spare0'", count.Message, StringComparison.Ordinal);

        await cluster.StopSiloAsync("n3");
        await Until.TrueAsync(() => cluster.Get<GroupClient>()[TroubledShop.Spare].Leaders.Known is null, "the gateway misses the leader");
        var refused = await cluster.TryAsync("cache.delete-all", new { prefix = "k" }, timeoutMs: 500);
        Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (refused.Status, refused.Certainty));
        Assert.StartsWith("No leader of group 'cache.spare0'", refused.Message, StringComparison.Ordinal);

        lost.DeafGroup = null;
        await cluster.StartSiloAsync("n3");
        Assert.Equal("2", await cluster.DoAsync("cache.count", new { }));
    }

    [Fact]
    public async Task Calls_GoRoundACutLink_AndTakeTheDirectWayAgainAfterwards()
    {
        var lost = new LostCalls();
        await using var cluster = await SiloCluster.StartForFailoverAsync(TroubledShop.Plan, lost.Use);

        // The two groups of the store are apart, and then the gateway is apart from one of them.
        foreach (var (number, link) in new string[][] { ["n2", "n3"], ["gateway", "n2"] }.Index())
        {
            lost.CutLink = link;
            await cluster.MoveAsync("m", number == 0 ? TroubledShop.Spare : TroubledShop.Cache);
            Assert.Equal($"{number + 1}", await cluster.DoAsync("both", new { key = "z" }));
            Assert.Equal("1", await cluster.DoAsync("cache.count", new { }));
            Assert.Null((await cluster.CheckpointAsync()).Error);
        }

        lost.CutLink = [];
        await Until.TrueAsync(() => cluster.Get<RelayFilter>().Relays.IsEmpty, "the gateway needs no relay");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [Trait("Long", "silos")]
    public async Task Count_LeavesOutASpareGroup_ThatWasNeverFormed(int spares)
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(MakePlan(spares));
        await cluster.DoAsync("put", new { key = "a", value = 1 });
        await cluster.StopSiloAsync("n2");
        cluster.Plan = MakePlan(spares + 1);
        foreach (var silo in new[] { "n1", "gateway" })
        {
            await cluster.StopSiloAsync(silo);
            await cluster.StartSiloAsync(silo);
        }

        await Until.TrueAsync(() => cluster.Get<GroupClient>()[new GroupId($"store.spare{spares}")].Leaders.IsNew, "the spare is new");
        Assert.Equal("1", await cluster.DoAsync("count", new { }));
        Assert.Contains("\"a\"", await cluster.DoAsync("range", new { }), StringComparison.Ordinal);
        var write = await cluster.TryAsync("delete-all", new { prefix = "a" }, timeoutMs: 500);
        Assert.Contains($"'store.spare{spares}'", write.Message, StringComparison.Ordinal);

        static Plan MakePlan(int spares) => SamplePlan.OfText($$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: shop}
            nodes: [n1, n2]
            services:
              store: {machine: kv, f: 0, placement: {nodes: [n1]}, spares: {{spares}} }
            expose: [store]
            """);
    }

    private static async Task RequireStatusNamesAsync(SiloCluster cluster, string requestId)
    {
        await Until.TrueAsync(
            async () => (await cluster.View.GetGroupAsync(new GroupId("orders")))!.FindLeader()?.Stuck is not null, "a call is stuck");
        await using var rest = await RestHost.OverAsync(cluster);
        var groups = await rest.Http.GetFromJsonAsync<JsonElement>("/v1/groups", Cancellation);
        var stuck = groups.GetProperty("groups").EnumerateArray().Last().GetProperty("stuck");
        Assert.Equal(
            [requestId, "orders.add, cache.add", "cache", "proposal"],
            ((string[])["requestId", "operation", "waitsFor", "lacks"]).Select(name => stuck.GetProperty(name).GetString()));
    }
}
