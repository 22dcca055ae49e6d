using System.Text.Json.Nodes;
using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;

namespace Csmr.Deploy.Tests;

/// <summary>The life of a release: Helm itself installs, upgrades and rolls back, at a Kubernetes API that only keeps the objects.</summary>
[Trait("Long", "system")]
public sealed class ReleaseTests
{
    [Theory]
    [InlineData("v32")]
    [InlineData("v35")]
    public async Task Rollback_AfterAnotherComposition_GivesThePodsTheFirstOne(string version)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync(version, "install", "csmr", HelmTool.Chart);
        var first = CompositionOf(kubernetes);
        await kubernetes.HelmAsync(version, "upgrade", "csmr", HelmTool.Chart, "--set-string", "manifest.text=services: {store: {machine: kv}}");
        var second = CompositionOf(kubernetes);
        Assert.NotEqual(first.Name, second.Name);

        // Pods that still have the first one may start again.
        Assert.True(JsonNode.DeepEquals(first.Data, kubernetes.Find("configmaps", first.Name)?["data"]));
        await kubernetes.HelmAsync(version, "rollback", "csmr", "1");
        Assert.Equal(first.Name, CompositionOf(kubernetes).Name);
        Assert.True(JsonNode.DeepEquals(first.Data, CompositionOf(kubernetes).Data));
    }

    [Theory]
    [InlineData("v32")]
    [InlineData("v35")]
    public async Task Upgrade_OfAReleaseWithoutHooks_LeavesThePodsTheirComposition(string version)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync(version, "install", "csmr", HelmTool.Chart, "--set", "manifest.withoutHooks=true");
        var before = CompositionOf(kubernetes);
        await kubernetes.HelmAsync(version, "upgrade", "csmr", HelmTool.Chart);
        Assert.Equal(before.Name, CompositionOf(kubernetes).Name);
        Assert.True(JsonNode.DeepEquals(before.Data, CompositionOf(kubernetes).Data));
    }

    [Theory]
    [InlineData("v32")]
    [InlineData("v35")]
    public async Task Autoscaling_TurnedOnInARunningRelease_NeverFallsBackToOnePod(string version)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync(version, "install", "csmr", HelmTool.Chart, "--set", "gateway.count=4");
        await UpgradeAsync("log=quiet");
        Assert.Equal(4, Gateways());

        // The autoscaler has its say; an upgrade leaves it, and a rollback does not stumble over it.
        kubernetes.Scale("csmr-gateway", 5);
        await UpgradeAsync("log=information");
        Assert.Equal(5, Gateways());
        kubernetes.Scale("csmr-gateway", 6);
        await UpgradeAsync("log=debug");
        await kubernetes.HelmAsync(version, "rollback", "csmr", "3");
        Assert.InRange(Gateways(), 5, 6);

        Task UpgradeAsync(string setting) => kubernetes.HelmAsync(version, "upgrade", "csmr", HelmTool.Chart, "--set", $"gateway.autoscaling.enabled=true,{setting}");
        int Gateways() => (int)kubernetes.Find("deployments", "csmr-gateway")!["spec"]!["replicas"]!;
    }

    /// <summary>They would stop half way: where Kubernetes refuses them, or where the first new replica does not find the others.</summary>
    [Theory]
    [InlineData("v32", "replica.storageSize=30Gi", "made with '10Gi'")]
    [InlineData("v35", "replica.storageSize=30Gi", "made with '10Gi'")]
    [InlineData("v35", "replica.storageClass=fast", "made with ''")]
    [InlineData("v35", "replica.accessMode=ReadWriteOncePod", "made with 'ReadWriteOnce'")]
    [InlineData("v35", "postgres.trial.storageSize=2Gi", "made with '1Gi'", "membership.kind=postgres")]
    [InlineData("v35", "membership.kind=seeds", "can only change while the cluster is stopped", "membership.kind=postgres")]
    [InlineData("v35", "membership.kind=postgres", "can only change while the cluster is stopped")]
    [InlineData("v35", "replica.count=5,membership.seeds=5", "can only change while the cluster is stopped")]
    [InlineData("v35", "replica.count=2", "the first 3 replica pods are the seeds")]
    [InlineData("v35", "tls.siloSecret=silos", "deployment/csmr-gateway deployment/csmr-backup --replicas=0", "tls.betweenServers=true")]
    [InlineData("v35", "tls.siloSecret=renewed", null, "tls.siloSecret=silos")]
    [InlineData("v35", "clusterName=other", "the cluster is called 'csmr-csmr'")]
    [InlineData("v35", "tls.siloSecret=silos", "scale statefulset/csmr-replica deployment/csmr-gateway --replicas=0",
        "backup.enabled=false")]
    [InlineData("v35", "replica.storageSize=10240Mi", null)]
    [InlineData("v32", "clusterName=csmr-csmr", null)]
    public async Task Upgrade_ThatCannotBeFinished_ChangesNothing(
        string version, string setting, string? reason, string installed = "log=quiet")
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync(version, "install", "csmr", HelmTool.Chart, "--set", $"tls.betweenServers=false,{installed}");
        var upgrade = kubernetes.HelmAsync(version, "upgrade", "csmr", HelmTool.Chart, "--reuse-values", "--set", $"image.tag=0.1.2,{setting}");
        if (reason is null)
        {
            await upgrade;
        }
        else
        {
            var refusal = await Assert.ThrowsAsync<Csmr.Harness.HarnessException>(() => upgrade);
            Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
            Assert.Matches("[Nn]othing was changed", refusal.Message);
        }

        var image = (string)kubernetes.Find("deployments", "csmr-gateway")!["spec"]!["template"]!["spec"]!["containers"]![0]!["image"]!;
        Assert.Equal(reason is null ? "csmr-orleans:0.1.2" : $"csmr-orleans:{HelmTool.ChartVersion}", image);
    }

    [Theory]
    [InlineData("gateway.service.type=LoadBalancer", "LoadBalancer")]
    [InlineData("gateway.ingress.enabled=true,gateway.ingress.hosts[0]=csmr.example.com", "Ingress")]
    [InlineData("gateway.service.type=NodePort,networkPolicy.callers[0].ipBlock.cidr=10.0.0.0/8", null)]
    [InlineData("gateway.service.type=NodePort,networkPolicy.enabled=false", null)]
    [InlineData("gateway.service.type=ClusterIP", null)]
    public async Task Notes_WhereCallersFromOutsideAreKeptOut_SaySo(string settings, string? named)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        await using var kubernetes = await FakeKubernetes.StartAsync();
        var notes = await kubernetes.HelmAsync("v35", "install", "csmr", HelmTool.Chart, "--set", settings);
        Assert.Contains("helm --namespace csmr test csmr", notes, StringComparison.Ordinal);
        Assert.Equal(named is not null, notes.Contains($"keeps out what comes through the\n{named}. Say in networkPolicy.callers", StringComparison.Ordinal));
    }

    /// <summary>The ConfigMap that the replica pods are given, and what is in it.</summary>
    private static (string Name, JsonNode? Data) CompositionOf(FakeKubernetes kubernetes)
    {
        var volumes = kubernetes.Find("statefulsets", "csmr-replica")!["spec"]!["template"]!["spec"]!["volumes"]!.AsArray();
        var name = (string)volumes.Single(static volume => (string?)volume!["name"] == "manifest")!["configMap"]!["name"]!;
        return (name, kubernetes.Find("configmaps", name)?["data"]);
    }
}
