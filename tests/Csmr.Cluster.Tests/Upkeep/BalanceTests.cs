using System.Text;
using Csmr.Administration.Balancing;
using Csmr.Administration.Status;
using Csmr.Cli;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Security;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Routing;
using Csmr.Grains.Upkeep;
using Csmr.Services;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upkeep;

/// <summary>The balancer of a running cluster (<c>docs/operate/balance.md</c>).</summary>
public sealed class BalanceTests
{
    [Fact]
    [Trait("Long", "silos")]
    public async Task Cluster_UnderLoad_UsesItsZones_HealsADiskAndADeadNode_AndEmptiesADrainedOne()
    {
        // Both groups begin on n1 to n3, of which two are in one zone.
        var zones = new Dictionary<string, string> { ["n1"] = "a", ["n2"] = "a", ["n3"] = "b", ["n4"] = "c", ["n5"] = "b" };
        var plan = Plans.Store() with { Nodes = [.. zones.Keys], Balance = new BalanceSettings { DeadAfter = TimeSpan.FromSeconds(5) } };
        await using var cluster =
            await SiloCluster.StartAdjustedAsync(plan, silo => silo with { FindZone = () => zones.GetValueOrDefault(silo.Name) }, Hurry);
        await using var rest = await RestHost.OverAsync(cluster);
        var load = AppendLoad.Start(cluster, workers: 1);
        await UntilAsync(cluster, "1 1 1 2 1");
        await rest.RequireAsync(ExitCode.Good, @"n4 +c +2 .*\n(.*\n)+.*add a replica on n4 \(zone a has 2 of the group's replicas\)",
            "balance");

        await cluster.StopSiloAsync("n4");
        Directory.Delete(cluster.DirectoryOf("n4"), recursive: true);
        await cluster.StartSiloAsync("n4");
        await UntilAsync(cluster, "1 1 1 2 1", static balance => balance.Done.Any(static step =>
            step.Reason == "n4 has lost its disk" || step.Reason.Contains("@n4 has been silent", StringComparison.Ordinal)));

        // The balancer's own server goes.
        await cluster.StopSiloAsync("n1");
        await UntilAsync(cluster, "0 2 1 2 1");

        await rest.RequireAsync(ExitCode.Bad, "needs 3 nodes, but fewer are left without n1, n2, n3", "drain", "n1,n2", "n3");
        await rest.RequireAsync(ExitCode.Bad, "there is no node 'n9'", "drain", "n9");
        await rest.RequireAsync(ExitCode.Good, "n5 has no replicas\n$", "drain", "n5", "--wait-seconds", "60");
        await UntilAsync(cluster, "0 2 2 2 0");
        await rest.RequireAsync(ExitCode.Good, "^the drains have ended\n$", "drain", "--cancel");
        await UntilAsync(cluster, "0 2 1 2 1");
        await rest.RequireAsync(ExitCode.Good, "^nothing to do\n$", "balance", "--plan");

        await load.UntilMoreAsync(10);
        await load.StopAsync();
        await load.CheckAsync();
        await cluster.UntilEqualAsync("events", 3);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Server_ThatReturnsAfterTheBalancersLook_TellsItsZoneBeforeTheNextOne()
    {
        await using var cluster = await SiloCluster.StartAdjustedAsync(
            Plans.Store(),
            static silo => silo with { FindZone = () => $"zone of {silo.Name}" },
            static silo => silo.Services.Configure<UpkeepOptions>(static options => options.Period = TimeSpan.FromHours(1)));
        await cluster.StopSiloAsync("n3");
        var upkeep = cluster.ServicesOf("gateway").GetRequiredService<IClusterUpkeep>();
        Assert.Null((await upkeep.GetBalanceAsync()).Nodes[2].Zone);

        await cluster.StartSiloAsync("n3");
        await Until.TrueAsync(async () => (await upkeep.GetBalanceAsync()).Nodes[2].Zone == "zone of n3", "the balancer knows the zone");
    }

    [Fact]
    public async Task Store_ThatGrows_IsSplit_AndItsLeadersAreSpread()
    {
        var plan = ManifestCompiler.Compile(ManifestSource.FromText("test.yaml", """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: shop}
            balance: {leaders: spread, splitMib: 1}
            services:
              store: {machine: kv, partitions: {hash: {groups: 1}}, spares: 2}
            expose: [store]
            """), ShippedMachines.Catalog).Plan!;
        await using var cluster = await SiloCluster.StartAsync(plan, Hurry);
        await using var rest = await RestHost.OverAsync(cluster);
        await UntilAsync(cluster, "3 3 3", static balance => balance.Nodes.All(static node => node.Leaders == 1));
        var padding = new string('x', 30_000);
        for (var key = 0; key < 50; key++)
        {
            Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", $$"""{"key": "k{{key:00}}", "value": "{{key}} {{padding}}"}"""))
                .Status);
        }

        await UntilAsync(cluster, "3 3 3", static balance => balance.Done.Any(static step =>
            step is { Group: "store.0", Error: null } && step.Action.EndsWith("on into store.spare0", StringComparison.Ordinal)));
        await rest.RequireAsync(ExitCode.Good, @"keys of store.0 \[k\d\d, \) are in store.spare0", "groups", "store.0");
        for (var key = 0; key < 50; key++)
        {
            var reply = await cluster.CallAsync("get", $$"""{"key": "k{{key:00}}"}""");
            Assert.Contains($"\"{key} {padding}\"", Encoding.UTF8.GetString(reply.Body), StringComparison.Ordinal);
        }

        Assert.Empty(await ListRoutesWithKeysAsync(cluster, static files => files.Watcher));
        Assert.Equal(
            ["/v1/cluster/balance", "/v1/groups/store.0", "/v1/moves"],
            await ListRoutesWithKeysAsync(cluster, static files => files.Operator));
    }

    [Fact]
    public void Move_ThatRunsOrHasFailed_ShowsNoKeyToTheRoleStatus()
    {
        const string Move = "move the keys from \"anna\" to \"anna into b\" into store.spare0";
        BalanceStepAnswer[] steps = [new("store", Move, "large", Error: "the first is 'anna'"), new("store", "remove r1", "", Error: "no")];
        var hidden = BalanceReport.HideKeys(
            new BalanceAnswer(true, "n1", [], [$"store: {Move}"], steps, [$"store: could not {Move}: {steps[0].Error}"], steps, []));

        Assert.DoesNotContain("anna", Encoding.UTF8.GetString(StatusJson.Write(hidden)), StringComparison.Ordinal);
        Assert.Equal(["store: could not move a part of the keys into a spare group"], hidden.Obstacles);
        Assert.NotNull(hidden.Done[0].Error);
        Assert.Equal(steps[1], hidden.Done[1]);
    }

    /// <summary>Asks each route of the API, and looks for a key of the store in its answer.</summary>
    private static async Task<List<string>> ListRoutesWithKeysAsync(SiloCluster cluster, Func<AccessFiles, string> caller)
    {
        using var files = new AccessFiles();
        await using var host = new RestHost
        {
            Plan = cluster.Plan,
            Cluster = cluster,
            Options = new RestOptions { AccessFile = files.Path },
            AddServices = services =>
                services.AddSingleton(cluster.Upgrade).AddSingleton(cluster.ServicesOf("gateway").GetRequiredService<IClusterHistory>()),
        };
        await host.InitializeAsync();
        host.Http.DefaultRequestHeaders.Authorization = new("Bearer", caller(files));
        var paths = host.Endpoints.OfType<RouteEndpoint>()
            .Select(static route => route.RoutePattern.RawText!.Replace("{group}", "store.0", StringComparison.Ordinal));
        var found = new List<string>();
        foreach (var path in paths.Where(static path => path.StartsWith("/v1/", StringComparison.Ordinal))
            .Distinct().Order(StringComparer.Ordinal))
        {
            using var answer = await host.Http.GetAsync(path, TestContext.Current.CancellationToken);
            var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            if (Enumerable.Range(0, 50).Any(key => text.Contains($"k{key:00}", StringComparison.Ordinal)))
            {
                found.Add(path);
            }
        }

        return found;
    }

    private static void Hurry(ISiloBuilder silo) =>
        silo.Services.Configure<UpkeepOptions>(static options => options.Period = TimeSpan.FromMilliseconds(250));

    /// <summary>Waits until the balancer has nothing to do, and the nodes have these numbers of replicas.</summary>
    private static Task UntilAsync(SiloCluster cluster, string replicas, Func<BalanceAnswer, bool>? isSo = null)
    {
        BalanceAnswer? last = null;
        return Until.TrueAsync(
            async () =>
            {
                last = await cluster.ServicesOf("gateway").GetRequiredService<IClusterUpkeep>().GetBalanceAsync();
                return last is { Running: [], Next: [], Obstacles: [], ZoneRisks: [] }
                    && string.Join(' ', last.Nodes.Select(static node => node.Replicas)) == replicas && isSo?.Invoke(last) != false;
            },
            $"the nodes have {replicas} replicas",
            () => Task.FromResult(Encoding.UTF8.GetString(StatusJson.Write(last))));
    }
}
