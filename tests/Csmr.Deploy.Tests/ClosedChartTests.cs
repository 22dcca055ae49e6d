using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;
using Csmr.TestKit.Released;

namespace Csmr.Deploy.Tests;

/// <summary>A release is closed unless its operator opens it.</summary>
[Trait("Long", "system")]
public sealed class ClosedChartTests
{
    private const string Guarded = "--access=/etc/csmr-access/access.yaml";

    public ClosedChartTests() => Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");

    [Theory]
    [InlineData("v32")]
    [InlineData("v35")]
    public async Task Keys_OfANewRelease_AreInItsAccessFile_AndStay(string version)
    {
        await using var kubernetes = await FakeKubernetes.StartAsync();
        var notes = await kubernetes.HelmAsync(version, "install", "csmr", HelmTool.Chart, "--set=replica.count=4");
        var key = Read(kubernetes, "csmr-keys", "admin");
        var file = Read(kubernetes, "csmr-access", "access.yaml");
        Assert.Matches("^csmr_[A-Za-z0-9]{43}$", key);
        Assert.Contains(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key))), file, StringComparison.Ordinal);
        Assert.DoesNotContain(key, file + notes, StringComparison.Ordinal);
        Assert.Equal((true, null), Describe(kubernetes));

        await kubernetes.HelmAsync(version, "upgrade", "csmr", HelmTool.Chart, "--set=replica.count=3");
        var check = kubernetes.Jobs.Single(static job => (string?)job["metadata"]!["name"] == "csmr-scale-check");
        Assert.Equal("csmr-keys", (string?)check["spec"]!["template"]!["spec"]!["volumes"]![0]!["secret"]!["secretName"]);
        await kubernetes.HelmAsync(version, "upgrade", "csmr", HelmTool.Chart, "--set=access.secret=own");
        await kubernetes.HelmAsync(version, "rollback", "csmr");
        await kubernetes.HelmAsync(version, "uninstall", "csmr");
        await kubernetes.HelmAsync(version, "install", "csmr", HelmTool.Chart);
        Assert.Equal((key, file), (Read(kubernetes, "csmr-keys", "admin"), Read(kubernetes, "csmr-access", "access.yaml")));
    }

    [Theory]
    [InlineData("log=quiet", "access.open=true", "rest")]
    [InlineData("networkPolicy.enabled=false", "access.open=true,tls.betweenServers=false", "rest,servers,clients")]
    public async Task Release_ThatAnEarlierChartLeftOpen_IsUpgradedOnlyAfterItsOperatorChooses(string values, string choice, string open)
    {
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync("v35", "install", "csmr", ReleasedFiles.Of("3d05524").Chart, "--set", values);
        string[] upgrade = ["upgrade", "csmr", HelmTool.Chart, "--reuse-values"];

        var refusal = (await Assert.ThrowsAsync<HarnessException>(() => kubernetes.HelmAsync("v35", upgrade))).Message;
        Assert.All(choice.Split(','), value => Assert.Contains($"--set {value}", refusal, StringComparison.Ordinal));
        Assert.Equal((false, null), Describe(kubernetes));

        await kubernetes.HelmAsync("v35", [.. upgrade, "--set", choice]);
        var key = Read(kubernetes, "csmr-keys", "admin");
        Assert.Equal((false, open), Describe(kubernetes));

        await kubernetes.HelmAsync("v35", [.. upgrade, "--set", "access.open=false"]);
        Assert.Equal((true, open == "rest" ? null : "servers,clients"), Describe(kubernetes));
        Assert.Equal(key, Read(kubernetes, "csmr-keys", "admin"));
    }

    [Fact]
    public async Task Release_BelowTheFloor_IsNotRolled()
    {
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync("v35", "install", "csmr", ReleasedFiles.Of("1.2.0").Chart);
        string[] upgrade = ["upgrade", "csmr", HelmTool.Chart, "--reuse-values", "--set", "access.open=true"];

        var refusal = (await Assert.ThrowsAsync<HarnessException>(() => kubernetes.HelmAsync("v35", upgrade))).Message;

        Assert.Contains("the release runs version 1.2.0", refusal, StringComparison.Ordinal);
        Assert.Contains("scale statefulset/csmr-replica deployment/csmr-gateway", refusal, StringComparison.Ordinal);
        kubernetes.Scale("csmr-replica", 0, "statefulsets");
        await kubernetes.HelmAsync("v35", [.. upgrade, "--force-conflicts", "--set", "checks.skipConflicts=always"]);
        Assert.Equal(3, (int)kubernetes.Find("statefulsets", "csmr-replica")!["spec"]!["replicas"]!);
    }

    private static string Read(FakeKubernetes kubernetes, string secret, string key) =>
        Encoding.UTF8.GetString(Convert.FromBase64String((string)kubernetes.Find("secrets", secret)!["data"]![key]!));

    /// <summary>Requires that all servers agree on it.</summary>
    private static (bool HasAccessFile, string? Open) Describe(FakeKubernetes kubernetes)
    {
        JsonObject?[] owners =
        [
            kubernetes.Find("statefulsets", "csmr-replica"), kubernetes.Find("deployments", "csmr-gateway"),
            kubernetes.Find("deployments", "csmr-backup"),
        ];
        var servers = owners.Select(static owner => owner!["spec"]!["template"]!["spec"]!["containers"]![0]!);
        return Assert.Single(servers.Select(static server => (
            server["args"]!.AsArray().GetValues<string>().Contains(Guarded),
            (string?)server["env"]!.AsArray().SingleOrDefault(static one => (string?)one!["name"] == "CSMR_OPEN")?["value"])).Distinct());
    }
}
