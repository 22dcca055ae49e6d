using System.Text.Json.Nodes;
using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;
using k8s;
using k8s.Models;

namespace Csmr.Deploy.Tests;

/// <summary>Upgrades that would stop a group, or end half done, are refused before anything is changed.</summary>
[Trait("Long", "system")]
public sealed class GuardTests
{
    [Theory]
    [InlineData("upkeep.balance=false", "verify-empty", "--allow-unknown")]
    [InlineData("upkeep.balance=auto", "drain", "--wait-seconds=86400")]
    public async Task ScalingDown_AsksTheRunningGatewaysAboutThePodsThatGo(string balance, string command, string flag)
    {
        await using var kubernetes =
            await InstallAsync("v35", $"replica.count=4,tls.secret=rest,access.secret=access,membership.seeds=1,{balance}");
        await UpgradeAsync(kubernetes, "replica.count=5");
        await RefusedAsync(kubernetes, "replica.count=3", "give its secret as checks.keySecret");
        Assert.Empty(ScaleChecks());

        await UpgradeAsync(kubernetes, "replica.count=3,checks.keySecret=operator,gateway.service.port=443,tls.secret=other");
        var job = Assert.Single(ScaleChecks());
        var pod = job.Spec.Template.Spec;
        Assert.Equal("pre-upgrade", job.Metadata.Annotations["helm.sh/hook"]);
        Assert.Equal([command, "csmr-replica-3,csmr-replica-4", flag, "--url", "https://csmr-gateway:80"], pod.Containers[0].Args);
        Assert.Equal(["rest", "operator"], pod.Volumes.Select(static volume => volume.Secret?.SecretName).OfType<string>());

        // The number of a revision holds for this revision alone.
        await UpgradeAsync(kubernetes, "replica.count=2,checks.skipScaleDown=4");
        Assert.Single(ScaleChecks());
        await UpgradeAsync(kubernetes, "replica.count=1");
        Assert.Equal(2, ScaleChecks().Count());

        IEnumerable<V1Job> ScaleChecks() =>
            kubernetes.Jobs.Select(static job => KubernetesJson.Deserialize<V1Job>(job.ToJsonString())).Where(static job => job.Name() == "csmr-scale-check");
    }

    [Fact]
    public async Task Update_WhileAPodIsMissing_IsRefusedUnlessItReplacesThatPodFirst()
    {
        await using var kubernetes = await InstallAsync("v35", "log=quiet");
        SetReady(false, true, true);
        await RefusedAsync(kubernetes, "image.tag=v2", "csmr-replica-0 is not ready, and this upgrade would stop csmr-replica-1");

        // This one replaces no replica pod.
        await UpgradeAsync(kubernetes, "gateway.count=3");
        SetReady(true, false, true);
        await RefusedAsync(kubernetes, "image.tag=v2", "--set checks.skipMissingPods=3");
        await UpgradeAsync(kubernetes, "image.tag=v2,checks.skipMissingPods=3");
        SetReady(true, true, false);
        await UpgradeAsync(kubernetes, "image.tag=v3");
        Assert.Equal("csmr-orleans:v3", (string?)ContainerOf(kubernetes.Find("statefulsets", "csmr-replica")!)["image"]);

        void SetReady(params bool[] pods)
        {
            kubernetes.Change("statefulsets", "csmr-replica", set => set["status"] = new JsonObject { ["readyReplicas"] = pods.Count(static isReady => isReady) });
            foreach (var (ordinal, isReady) in pods.Index())
            {
                kubernetes.Change("pods", $"csmr-replica-{ordinal}", pod =>
                {
                    (pod["apiVersion"], pod["kind"]) = ("v1", "Pod");
                    pod["status"] = JsonNode.Parse($$"""{"conditions": [{"type": "Ready", "status": "{{isReady}}"}]}""");
                });
            }
        }
    }

    [Fact]
    public async Task Upgrade_AfterKubectlHasChangedAField_IsRefusedUnderHelm4()
    {
        await using var kubernetes = await InstallAsync("v35", "log=quiet");
        kubernetes.Scale("csmr-gateway", 1);
        await RefusedAsync(kubernetes, "image.tag=v2", "csmr-gateway was scaled to 1 without Helm, and gateway.count is 2");
        await UpgradeAsync(kubernetes, "gateway.count=1");

        kubernetes.Scale("csmr-replica", 4, "statefulsets");
        await RefusedAsync(kubernetes, "image.tag=v2", "add --force-conflicts --set checks.skipConflicts=3");
        await UpgradeAsync(kubernetes, "checks.skipConflicts=3", "--force-conflicts");

        kubernetes.Change("deployments", "csmr-gateway", static gateways =>
        {
            ContainerOf(gateways)["image"] = "by-hand";
            gateways["metadata"]!["managedFields"]!.AsArray().Add(JsonNode.Parse("""
                {"manager": "kubectl-set", "operation": "Update", "fieldsV1": {"f:spec": {"f:template": {"f:spec": {"f:containers": {"k:{\"name\":\"gateway\"}": {"f:image": {}}}}}}}}
                """));
        });
        await RefusedAsync(kubernetes, "image.tag=v2", "csmr-gateway got the image by-hand without Helm");
    }

    [Fact]
    public async Task Upgrade_AfterKubectlScale_GoesOnUnderHelm3()
    {
        await using var kubernetes = await InstallAsync("v32", "log=quiet");
        kubernetes.Scale("csmr-gateway", 1);
        await kubernetes.HelmAsync("v32", "upgrade", "csmr", HelmTool.Chart, "--reuse-values", "--set", "gateway.count=3");
        Assert.Equal(3, (int?)kubernetes.Find("deployments", "csmr-gateway")!["spec"]!["replicas"]);
    }

    [Theory]
    [InlineData("replica.count=5,replica.spreadOverZones=required,upkeep.balance=false", true)]
    [InlineData("replica.count=3,replica.spreadOverZones=required,upkeep.balance=false", false)]
    [InlineData("replica.count=5,replica.spreadOverZones=required", false)]
    public async Task Notes_WarnOfZones_AndWaitForTheReplicas(string values, bool warns)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        await using var kubernetes = await FakeKubernetes.StartAsync();
        var notes = await kubernetes.HelmAsync("v35", "install", "csmr", HelmTool.Chart, "--set", values);
        Assert.Equal(warns, notes.Contains("groups know no zones", StringComparison.Ordinal));
        Assert.Contains("rollout status statefulset/csmr-replica", notes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pods_OfChecksAndOfTheDatabase_FindAHostIfTheServersDo()
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var chart = await RenderedChart.OfAsync(
            "minimal", "--set", "replica.tolerations[0].key=disks,gateway.tolerations[0].key=edge,replica.nodeSelector.pool=csmr,checks.podAnnotations.mesh=none");
        var others = chart.Pods.Except(ObjectChecks.Servers(chart).Select(static server => server.Pod)).ToArray();
        Assert.Equal(3, others.Length);
        Assert.All(others, static pod => Assert.Equal(["disks", "edge"], pod.Spec.Tolerations.Select(static toleration => toleration.Key)));
        Assert.All(others.Where(static pod => RenderedChart.IsHook(pod.Owner)), static pod => Assert.Equal(("csmr", "none"), (pod.Spec.NodeSelector["pool"], pod.Metadata.Annotations["mesh"])));
    }

    /// <summary>A pod whose replicas are outcast is not ready, while the gateways are.</summary>
    [Fact]
    public async Task Test_OfARelease_AsksEachReplicaPod()
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var chart = await RenderedChart.OfAsync("minimal");
        var test = chart.Pods.Single(static pod => pod.Owner is V1Pod);
        Assert.Equal(
            Enumerable.Range(0, 3).Select(static ordinal => $"http://csmr-replica-{ordinal}.csmr-replica:8081"), test.Spec.InitContainers.Select(static check => check.Args[2]));
        Assert.Contains(
            chart.Named<V1NetworkPolicy>("csmr-replica").Spec.Ingress,
            rule => rule.Ports[0].Port.Value == "probes" && test.HasLabels(rule.FromProperty[0].PodSelector.MatchLabels));
    }

    private static JsonNode ContainerOf(JsonObject owner) => owner["spec"]!["template"]!["spec"]!["containers"]![0]!;

    private static async Task<FakeKubernetes> InstallAsync(string version, string values)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync(version, "install", "csmr", HelmTool.Chart, "--set", values);
        return kubernetes;
    }

    private static Task<string> UpgradeAsync(FakeKubernetes kubernetes, string values, params string[] flags) =>
        kubernetes.HelmAsync("v35", ["upgrade", "csmr", HelmTool.Chart, "--reuse-values", "--set", values, .. flags]);

    private static async Task RefusedAsync(FakeKubernetes kubernetes, string values, string reason)
    {
        var before = kubernetes.Find("statefulsets", "csmr-replica");
        var refusal = await Assert.ThrowsAsync<HarnessException>(() => UpgradeAsync(kubernetes, values));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.True(JsonNode.DeepEquals(before, kubernetes.Find("statefulsets", "csmr-replica")));
    }
}
