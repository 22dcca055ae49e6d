using System.Net;
using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Csmr.Grains.Upgrades;
using Csmr.Grains.Upkeep;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Troubles;

/// <summary>A service leaves the manifest. It comes back with its data (J5), or is dropped and comes back empty (M16).</summary>
public sealed class RemovedServiceTests
{
    private static readonly Plan WithoutCache = Make("orders: {machine: kv}", "orders");

    [Fact]
    public async Task Drop_EndsTheCallsThatWait_AndTheNameGetsAnEmptyService()
    {
        var lost = new LostCalls();
        await using var cluster = await SiloCluster.StartForFailoverAsync(TroubledShop.Plan, lost.Use);
        await cluster.DoAsync("both", new { key = "z" });
        var checkpoint = await cluster.CheckpointAsync();
        lost.DeafGroup = "cache";
        var open = await cluster.TryAsync("both", new { key = "a" }, timeoutMs: 1_000);
        Assert.Contains("is in the manifest of gateway, n1, n2, n3", await RefuseAsync(cluster, "cache"), StringComparison.Ordinal);

        await RestartAsync(cluster, WithoutCache);
        lost.DeafGroup = null;
        var upkeep = cluster.Get<IClusterUpkeep>();
        var removed = Assert.Single((await upkeep.ListRemovedAsync()).Removed);
        Assert.Equal("cache on n2 n3", $"{removed.Service} on {string.Join(' ', removed.Servers)}");
        Assert.Contains("did you mean 'cache'", await RefuseAsync(cluster, "cach"), StringComparison.Ordinal);
        Assert.Contains(open.RequestId!, await RefuseAsync(cluster, "cache"), StringComparison.Ordinal);
        var blocked = await cluster.EndAsync(cluster.Get<ICheckpoints>().Create(null, null));
        Assert.EndsWith("csmr drop-service cache", blocked.Error, StringComparison.Ordinal);
        var dropped = await upkeep.DropAsync(["cache"], keepsInDoubt: true);

        Assert.Equal(["cache", "cache.spare0"], dropped.Groups);
        Assert.Equal(open.RequestId, Assert.Single(dropped.Calls, static call => call.InDoubt).RequestId);
        Assert.Equal("1", await cluster.DoAsync("get", new { key = "a" }));
        Assert.Empty((await upkeep.ListRemovedAsync()).Removed);
        Assert.Empty((await upkeep.DropAsync(["cache"], keepsInDoubt: null)).Calls);
        var restored = await cluster.EndAsync(cluster.Get<ICheckpoints>().Restore(checkpoint.Checkpoint!, null, null));
        Assert.Equal((null, "cache"), (restored.Error, Assert.Single(restored.Skipped!)));

        await RestartAsync(cluster, TroubledShop.Plan);
        Assert.Equal("null", await cluster.DoAsync("cache.get", new { key = "z" }));
        Assert.Equal("2", await cluster.DoAsync("both", new { key = "z" }));
        Assert.Equal("1", await cluster.DoAsync("cache.get", new { key = "z" }));
    }

    [Theory]
    [InlineData("kv", "put", "get", """{"key": "a", "value": 1}""", """{"key": "a"}""")]
    [InlineData("counter", "add", "get", """{"amount": 1}""", "{}", Traits = ["Long", "silos"])]
    public async Task Checkpoint_FromTheMiddleOfARename_IsRestoredOnlyWithBothNames(
        string machine, string write, string read, string written, string asked)
    {
        var fresh = $"fresh: {{machine: {machine}}}";
        await using var cluster = await SiloCluster.StartForFailoverAsync(Make($"old: {{machine: {machine}}}, {fresh}", "old, fresh"));
        var bothEmpty = (await cluster.CheckpointAsync()).Checkpoint!;
        await cluster.DoAsync($"old.{write}", JsonElement.Parse(written));
        var middle = (await cluster.CheckpointAsync()).Checkpoint!;
        Assert.Null(await RestoreAsync(middle, new() { ["old"] = "fresh" }));
        var copied = (await cluster.CheckpointAsync()).Checkpoint!;
        await RestartAsync(cluster, Make(fresh, "fresh"));

        Assert.Contains("--service old=fresh", await RestoreAsync(middle, services: null), StringComparison.Ordinal);

        Assert.Equal("1", await cluster.DoAsync(read, JsonElement.Parse(asked)));
        Assert.Null(await RestoreAsync(middle, new() { ["old"] = "fresh" }));
        Assert.Null(await RestoreAsync(bothEmpty, services: null));
        Assert.Null(await RestoreAsync(copied, services: null));
        Assert.Equal("1", await cluster.DoAsync(read, JsonElement.Parse(asked)));

        async Task<string?> RestoreAsync(string checkpoint, Dictionary<string, string>? services) =>
            (await cluster.EndAsync(cluster.Get<ICheckpoints>().Restore(checkpoint, services, null))).Error;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("Long", "silos")]
    public async Task Service_ThatIsPutBack_HasItsData_AfterAnErasure(int lanes)
    {
        var whole = Plans.Store(lanes: lanes);
        await using var cluster = await SiloCluster.StartForFailoverAsync(whole);
        await cluster.DoAsync("record-atomic", new { key = "a", value = 1 });
        var events = whole.Groups[0];

        await RestartAsync(cluster, whole with { Groups = [events], Operations = [.. whole.Operations.Where(IsOfEvents)] });
        Assert.Null((await cluster.EndAsync(cluster.Get<IClusterErasure>().Begin(TimeSpan.Zero))).Error);
        Assert.Equal(lanes, CountParked(cluster, "n1"));
        await cluster.StopSiloAsync("n3");
        Assert.Contains("do not answer: n3", await RefuseAsync(cluster, "kv"), StringComparison.Ordinal);
        await cluster.StartSiloAsync("n3");
        await RequireBadRequestsFailAsync(cluster);

        await RestartAsync(cluster, whole);
        Assert.Equal("1", await cluster.DoAsync("get", new { key = "a" }));
        await cluster.DoAsync("record-atomic", new { key = "b", value = 1 });
        await cluster.UntilEqualAsync("kv", 3);
        Assert.Equal(0, CountParked(cluster, "n1"));

        bool IsOfEvents(OperationPlan operation) => operation.Steps.All(step => step.Router.Groups is [var only] && only == events.Id);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Group_WithKeysOfAnother_IsDroppedOnlyAfterTheyHaveLeft()
    {
        var withSpare = Make("cache: {machine: kv, spares: 1}", "cache");
        var withoutSpare = Make("cache: {machine: kv}", "cache");
        await using var cluster = await SiloCluster.StartForFailoverAsync(withSpare);
        await cluster.DoAsync("put", new { key = "z", value = 1 });
        await cluster.MoveAsync("m", TroubledShop.Spare);

        await RestartAsync(cluster, withoutSpare);
        Assert.Equal("cache.spare0", Assert.Single((await cluster.Get<IClusterUpkeep>().ListRemovedAsync()).Removed).Service);
        Assert.EndsWith("csmr move-keys cache --into cache", await RefuseAsync(cluster, "cache.spare0"), StringComparison.Ordinal);
        await RestartAsync(cluster, withSpare);
        await cluster.MoveAsync("m", TroubledShop.Cache);
        await RestartAsync(cluster, withoutSpare);
        await cluster.Get<IClusterUpkeep>().DropAsync(["cache.spare0"], keepsInDoubt: null);

        await RestartAsync(cluster, withSpare);
        await cluster.MoveAsync("m", TroubledShop.Spare);
        Assert.Equal("1", await cluster.DoAsync("get", new { key = "z" }));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Services_ThatAreRemovedTogether_AreDroppedOnlyTogether()
    {
        var whole = Make("orders: {machine: kv}, one: {machine: kv}, two: {machine: kv}", "orders, one, two");
        await using var cluster = await SiloCluster.StartForFailoverAsync(whole);
        await cluster.DoAsync("two.put", new { key = "a", value = 1 });
        await RestartAsync(cluster, WithoutCache);

        Assert.Contains("may have calls or keys with it: two.", await RefuseAsync(cluster, "one"), StringComparison.Ordinal);
        var dropped = await cluster.Get<IClusterUpkeep>().DropAsync(["one", "two"], keepsInDoubt: null);

        Assert.Equal(["one", "two"], dropped.Groups);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Disk_ThatHasMissedTheDrop_DoesNotServe()
    {
        const string Services = "orders: {machine: kv, placement: {nodes: [n1, n2, n3]}}";
        var whole = Make($"{Services}, cache: {{machine: kv, f: 0, placement: {{nodes: [n4]}}}}", "orders, cache", "n1, n2, n3, n4");
        await using var cluster = await SiloCluster.StartForFailoverAsync(whole);
        await cluster.DoAsync("cache.put", new { key = "a", value = 1 });
        var formed = cluster.ServicesOf("n1").GetRequiredService<Grains.Replicas.LocalReplicas>().Formed;
        await Until.TrueAsync(() => formed.Contains(TroubledShop.Cache), "n1 has seen the group");
        await RestartAsync(cluster, Make(Services, "orders"));
        await cluster.Get<IClusterUpkeep>().DropAsync(["cache"], keepsInDoubt: null);

        await RestartAsync(cluster, whole, isReady: false);
        await Until.TrueAsync(() => cluster.NodeOf("n4").StoppedGroups.Contains(TroubledShop.Cache), "the old replica has stopped");
        Assert.Equal(CallStatus.Unavailable, (await cluster.TryAsync("cache.get", new { key = "a" }, timeoutMs: 500)).Status);

        await cluster.StopSiloAsync("n4");
        Directory.Delete(cluster.DirectoryOf("n4"), recursive: true);
        await cluster.StartSiloAsync("n4");

        // The old disk may have told the others that the group exists.
        var leaders = cluster.Get<GroupClient>()[TroubledShop.Cache].Leaders;
        await Until.TrueAsync(
            async () => (await cluster.TryAsync("cache.get", new { key = "a" }, timeoutMs: 500)).Status == CallStatus.Done
                || (leaders.IsLost && await TryResetAsync(cluster)),
            "the group serves");
        Assert.Equal("null", await cluster.DoAsync("cache.get", new { key = "a" }));
        await cluster.DoAsync("cache.put", new { key = "a", value = 2 });
        await RestartAsync(cluster, whole);
        Assert.Equal("2", await cluster.DoAsync("cache.get", new { key = "a" }));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Service_StaysInTheSegments_UntilTheUpgradeIsFinished()
    {
        var version = new ProtocolVersion(Levels.Floor, Levels.First);
        await using var cluster = await SiloCluster.StartForFailoverAsync(TroubledShop.Plan, silo => silo.Services.AddSingleton(version));
        await cluster.UntilUpgradeAsync(static status => status is { IsFinished: true, Level: Levels.Floor });
        await cluster.DoAsync("both", new { key = "a" });

        // The groups finish the call after its answer, and the read waits for that. A call that is stuck would hold the upgrade up.
        Assert.Equal("1", await cluster.DoAsync("shop.get", new { key = "a" }));

        version = ProtocolVersion.OfThisProgram;
        await RestartAsync(cluster, WithoutCache);
        Assert.EndsWith("csmr upgrade finish", await RefuseAsync(cluster, "cache"), StringComparison.Ordinal);
        Assert.Equal(0, CountParked(cluster, "n2"));

        UpgradeStatus upgrade = null!;
        await Until.TrueAsync(
            async () => (upgrade = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken)).IsFinished,
            "the upgrade is finished",
            () => Task.FromResult(string.Join("; ", upgrade.Obstacles)));
        await Until.TrueAsync(() => CountParked(cluster, "n2") > 0, "the group is parked");
    }

    private static Plan Make(string services, string exposed, string nodes = "n1, n2, n3") => SamplePlan.OfText($$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        nodes: [{{nodes}}]
        services: { {{services}} }
        expose: [{{exposed}}]
        """);

    private static int CountParked(SiloCluster cluster, string node) => Directory.GetFiles(cluster.DirectoryOf(node), "*.parked").Length;

    private static async Task RestartAsync(SiloCluster cluster, Plan plan, bool isReady = true)
    {
        await Task.WhenAll(cluster.Plan.Nodes.Append("gateway").Select(cluster.StopSiloAsync));
        cluster.Plan = plan;
        foreach (var silo in plan.Nodes.Append("gateway"))
        {
            await cluster.StartSiloAsync(silo);
        }

        await (isReady ? cluster.UntilReadyAsync() : Task.CompletedTask);
    }

    private static async Task<bool> TryResetAsync(SiloCluster cluster) =>
        await Record.ExceptionAsync(() => cluster.Get<IClusterUpkeep>().ResetAsync([TroubledShop.Cache], keepsInDoubt: null)) is null;

    private static async Task<string> RefuseAsync(SiloCluster cluster, string name) =>
        (await Assert.ThrowsAsync<JobRefusedException>(() => cluster.Get<IClusterUpkeep>().DropAsync([name], null))).Message;

    private static async Task RequireBadRequestsFailAsync(SiloCluster cluster)
    {
        await using var rest = await RestHost.OverAsync(cluster);
        (string Path, string Body)[] requests =
        [
            ("drop-service", ""),
            ("drop-service", """{"services": [1]}"""),
            ("drop-service", """{"services": ["kv"], "inDoubt": "yes"}"""),
            ("services/events/delete-key", """{"key": "a"}"""),
            ("services/kv/delete-key", """{"key": "a"}"""),
        ];
        foreach (var (path, body) in requests)
        {
            using var content = new StringContent(body, null, "application/json");
            using var answer = await rest.Http.PostAsync(new Uri($"/v1/cluster/{path}", UriKind.Relative), content);
            Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        }
    }
}
