using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;
using k8s.Models;

namespace Csmr.Deploy.Tests;

/// <summary>A new installation looks after itself, and one that exists keeps what it has.</summary>
[Trait("Long", "system")]
public sealed class SetupTests
{
    private static readonly string[] OfNewOnes =
    [
        "--clustering=seeds", "--balance=on", "--verify-minutes=10", "--silo-tls=/etc/csmr-silo-tls", "--zone-from-service=csmr-replica",
        "--access=/etc/csmr-access/access.yaml",
    ];

    public SetupTests() => Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");

    [Theory]
    [InlineData("v32")]
    [InlineData("v35")]
    public async Task Install_GetsEverything_AndAnUpgradeWithoutValuesKeepsIt(string version)
    {
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync(version, "install", "csmr", HelmTool.Chart);
        var (pod, secret) = (PodOf(kubernetes), kubernetes.Find("secrets", "csmr-silo-tls")!["data"]);
        Assert.Empty(OfNewOnes.Except(FlagsOf(kubernetes)));
        Assert.Null(kubernetes.Find("statefulsets", "csmr-postgres"));

        await kubernetes.HelmAsync(version, "upgrade", "csmr", HelmTool.Chart);
        Assert.True(JsonNode.DeepEquals(pod, PodOf(kubernetes)));
        Assert.True(JsonNode.DeepEquals(secret, kubernetes.Find("secrets", "csmr-silo-tls")!["data"]));
        Assert.NotNull(kubernetes.Find("deployments", "csmr-backup"));

        await kubernetes.HelmAsync(version, "uninstall", "csmr");
        Assert.NotNull(kubernetes.Find("persistentvolumeclaims", "csmr-backups"));
    }

    [Fact]
    public async Task Upgrade_OfAReleaseThatHasNothingOfIt_ChangesNoPod()
    {
        // Today's templates with the values of an earlier chart. Another header of the manifest would restart the pods.
        using var copy = new TemporaryDirectory();
        HelmTool.CopyChart(copy.Sub("csmr"));
        var values = File.ReadAllText(Repository.At("tests", "Csmr.Deploy.Tests", "Released", "values-0.1.0.yaml"));
        File.WriteAllText(Path.Combine(copy.Sub("csmr"), "values.yaml"), values.Replace("csmr/v1", "csmr/v3", StringComparison.Ordinal));
        await using var kubernetes = await FakeKubernetes.StartAsync();
        const string Released =
            "membership.kind=postgres,upkeep.balance=false,upkeep.verifyMinutes=0,backup.enabled=false,tls.betweenServers=false";
        await kubernetes.HelmAsync("v35", "install", "csmr", copy.Sub("csmr"), "--set", Released, "--set", "access.open=true");
        var pod = PodOf(kubernetes);

        await kubernetes.HelmAsync("v35", "upgrade", "csmr", HelmTool.Chart, "--reset-values");
        Assert.True(JsonNode.DeepEquals(pod, PodOf(kubernetes)));
        Assert.Empty(OfNewOnes.Intersect(FlagsOf(kubernetes)));
        Assert.Contains("--verify-minutes=0", FlagsOf(kubernetes));
        Assert.NotNull(kubernetes.Find("statefulsets", "csmr-postgres"));
        Assert.Null(kubernetes.Find("deployments", "csmr-backup"));

        // With --reuse-values the new values are missing, and each can be turned on alone.
        await kubernetes.HelmAsync(
            "v35", "upgrade", "csmr", copy.Sub("csmr"), "--set", "upkeep.balance=true,backup.enabled=true,tls.rest=true");
        Assert.Contains("--balance=on", FlagsOf(kubernetes));
        Assert.NotNull(kubernetes.Find("deployments", "csmr-backup"));
    }

    [Fact]
    public async Task Template_WhichCannotSeeTheCluster_GuessesNothing()
    {
        var refusal = (await Assert.ThrowsAsync<HarnessException>(() => HelmTool.TemplateAsync())).Message;
        string[] asked =
            ["membership.kind", "upkeep.balance", "upkeep.verifyMinutes", "backup.enabled", "tls.betweenServers", "access.secret"];
        Assert.All(asked, value => Assert.Contains(value, refusal, StringComparison.Ordinal));

        var chart = await RenderedChart.OfAsync("minimal");
        Assert.Empty(OfNewOnes.Intersect(chart.Replicas.Spec.Template.Spec.Containers[0].Args));
        Assert.Single(chart.Of<V1Deployment>());
        Assert.Empty(OfNewOnes.Except((await RenderedChart.OfAsync("no-database")).Replicas.Spec.Template.Spec.Containers[0].Args));
    }

    [Theory]
    [InlineData("postgres.existingSecret=mine", "--clustering=seeds")]
    [InlineData("networkPolicy.enabled=false,access.open=true", "--access=/etc/csmr-access/access.yaml")]
    [InlineData("tls.betweenServers=false", "--silo-tls=/etc/csmr-silo-tls")]
    public async Task Install_WithValuesThatNeedTheEarlierDefault_GetsAllElse(string values, string missing)
    {
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync("v35", "install", "csmr", HelmTool.Chart, "--set", values);
        Assert.Equal([missing], OfNewOnes.Except(FlagsOf(kubernetes)));
    }

    [Fact]
    public async Task Certificates_OfTheChart_HaveTheNamesOfTheValues_AndOneAuthority()
    {
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync("v35", "install", "csmr", HelmTool.Chart, "--set", "tls.rest=true");
        using var authority = Read("csmr-rest-tls", "ca.crt");
        await kubernetes.HelmAsync("v35", "upgrade", "csmr", HelmTool.Chart, "--reuse-values", "--set", "rest.hosts={api.example.com}");
        foreach (var (secret, host) in new[] { ("silo", "silo.csmr-csmr"), ("rest", "localhost"), ("rest", "api.example.com") })
        {
            using var certificate = Read($"csmr-{secret}-tls", "tls.crt");
            using var chain = new X509Chain();
            (chain.ChainPolicy.TrustMode, chain.ChainPolicy.RevocationMode) =
                (X509ChainTrustMode.CustomRootTrust, X509RevocationMode.NoCheck);
            chain.ChainPolicy.CustomTrustStore.Add(authority);
            Assert.True(chain.Build(certificate) && certificate.MatchesHostname(host), host);
        }

        X509Certificate2 Read(string secret, string file) =>
            X509CertificateLoader.LoadCertificate(Convert.FromBase64String((string)kubernetes.Find("secrets", secret)!["data"]![file]!));
    }

    [Theory]
    [InlineData("v32")]
    [InlineData("v35")]
    public async Task Authority_OutlivesARollbackAndTheRelease_SoCallersStillTrustIt(string version)
    {
        await using var kubernetes = await FakeKubernetes.StartAsync();
        string[] install = ["install", "csmr", HelmTool.Chart, "--set=tls.rest=true,tls.betweenServers=false"];
        await kubernetes.HelmAsync(version, install);
        var trusted = ReadAuthority();
        await kubernetes.HelmAsync(version, "upgrade", "csmr", HelmTool.Chart, "--set=tls.secret=own");
        await kubernetes.HelmAsync(version, "rollback", "csmr", "1");
        await kubernetes.HelmAsync(version, "uninstall", "csmr");
        await kubernetes.HelmAsync(version, install);
        Assert.Equal(trusted, ReadAuthority());

        string ReadAuthority() => (string)kubernetes.Find("secrets", "csmr-rest-tls")!["data"]!["ca.crt"]!;
    }

    [Fact]
    public async Task RestCertificate_WithItsOwnDays_IsRenewedByEachUpgrade()
    {
        await using var kubernetes = await FakeKubernetes.StartAsync();
        var serials = new HashSet<string>();
        foreach (var (given, days) in new[] { (0, 3650), (825, 825), (825, 825), (0, 3650) })
        {
            await kubernetes.HelmAsync("v35", "upgrade", "--install", "csmr", HelmTool.Chart, $"--set=tls.rest=true,tls.restDays={given}");
            using X509Certificate2 rest = Read("csmr-rest-tls"), silo = Read("csmr-silo-tls");
            Assert.Equal((days, 3650), (CountDays(rest), CountDays(silo)));
            Assert.True(serials.Add(rest.SerialNumber));
        }

        static int CountDays(X509Certificate2 certificate) => (int)Math.Round((certificate.NotAfter - certificate.NotBefore).TotalDays);
        X509Certificate2 Read(string secret) =>
            X509CertificateLoader.LoadCertificate(
                Convert.FromBase64String((string)kubernetes.Find("secrets", secret)!["data"]!["tls.crt"]!));
    }

    [Fact]
    public async Task Objects_ThatHelmKeeps_AreKeptByArgoCdToo()
    {
        var chart = await RenderedChart.OfAsync("minimal", "--set=membership.kind=seeds,backup.enabled=true,manifest.withoutHooks=true");
        var kept = chart.Objects.Where(static one => one.GetAnnotation("helm.sh/resource-policy") == "keep").ToArray();

        Assert.Contains(kept, static one => one.Name() == "csmr-backups");
        Assert.All(kept, static one => Assert.Equal("Prune=false,Delete=false", one.GetAnnotation("argocd.argoproj.io/sync-options")));
    }

    [Theory]
    [InlineData("writer", "csmr-backup 169.254.170.23/32 80, csmr-backup fd00:ec2::23/128 80")]
    [InlineData("", "")]
    public async Task BackupPod_WithAServiceAccount_MayFetchItsKeys(string account, string expected)
    {
        var chart = await RenderedChart.OfAsync("no-database", $"--set=backup.s3.secret=,backup.s3.serviceAccount={account}");
        var allowed = from policy in chart.Of<V1NetworkPolicy>()
                      from rule in policy.Spec.Egress ?? []
                      from peer in rule.To ?? []
                      where peer.IpBlock is not null
                      select $"{policy.Name()} {peer.IpBlock.Cidr} {rule.Ports.Single().Port.Value}";

        Assert.Equal(expected, string.Join(", ", allowed));
        Assert.Equal(
            account.Length > 0, chart.Named<V1NetworkPolicy>("csmr-backup")
                .Spec.Egress.Any(static rule => rule.Ports[0].Port.Value == "443"));
    }

    [Fact]
    public async Task Pods_TakeLabelsAndASecurityContext()
    {
        var chart = await RenderedChart.OfAsync(
            "no-database", "--set",
                "checks.podLabels.team=storage,securityContext.pod.runAsNonRoot=true,securityContext.container.runAsUser=9");
        Assert.Equal(5, chart.Pods.Count());
        Assert.All(chart.Pods, static pod =>
        {
            Assert.Equal(("storage", null), (pod.Metadata.Labels["team"], pod.Spec.SecurityContext.RunAsUser));
            Assert.All(pod.Containers, static container => Assert.Equal(9, container.SecurityContext.RunAsUser));
        });
    }

    [Theory]
    [InlineData(false, "true", "drain")]
    [InlineData(true, "false", "verify-empty")]
    public async Task ScalingDown_FollowsTheBalanceOfTheComposition_AndKeepsTheBackupsClaim(bool flag, string replicas, string command)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        await using var kubernetes = await FakeKubernetes.StartAsync();
        await kubernetes.HelmAsync(
            "v35",
            ["install", "csmr", HelmTool.Chart, $"--set=upkeep.balance={flag},replica.count=4,tls.betweenServers=false",
                "--set=backup.storageSize=1Ti", $"--set-string=manifest.text=balance:\n  replicas: {replicas}\nservices:\n  s: 1"]);
        await kubernetes.HelmAsync("v35", "upgrade", "csmr", HelmTool.Chart, "--reset-values");
        var job = kubernetes.Jobs.Single(static job => (string?)job["metadata"]!["name"] == "csmr-scale-check");
        Assert.Equal(command, (string?)job["spec"]!["template"]!["spec"]!["containers"]![0]!["args"]![0]);
        var claim = kubernetes.Find("persistentvolumeclaims", "csmr-backups")!;
        Assert.Equal("1Ti", (string?)claim["spec"]!["resources"]!["requests"]!["storage"]);
    }

    [Fact]
    public async Task Zone_FromKubernetes135On_ComesFromThePodsLabel()
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        await using var kubernetes = await FakeKubernetes.StartAsync();
        kubernetes.Minor = "35";
        await kubernetes.HelmAsync("v35", "install", "csmr", HelmTool.Chart, "--set=tls.betweenServers=false");
        var server = kubernetes.Find("statefulsets", "csmr-replica")!["spec"]!["template"]!["spec"]!["containers"]![0]!;
        var zone = server["env"]!.AsArray().Single(static variable => (string?)variable!["name"] == "CSMR_ZONE")!;
        Assert.Equal("metadata.labels['topology.kubernetes.io/zone']", (string?)zone["valueFrom"]!["fieldRef"]!["fieldPath"]);
        Assert.Null(kubernetes.Find("roles", "csmr-zone"));
    }

    [Fact]
    public async Task Chart_MakesAnIssuerAndAClientsCertificate_AndTakesAnAccountForBackups()
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var text = await HelmTool.TemplateAsync(
            "--set=membership.kind=seeds,tls.betweenServers=true,tls.issuer=own,tls.createIssuer=true,networkPolicy.enabled=false",
            "--set=access.secret=access,backup.to=s3://backups,backup.s3.serviceAccount=writer");
        Assert.Equal(2, text.Split("\nkind: Issuer\n").Length - 1);
        Assert.Contains("  ca:\n    secretName: own\n", text, StringComparison.Ordinal);
        Assert.Contains("secretName: csmr-client-issued\n  dnsNames: [\"client.csmr-csmr\"]", text, StringComparison.Ordinal);
        Assert.Single(text.Split("\n---\n"), static made => made.Contains("serviceAccountName: \"writer\"", StringComparison.Ordinal));
    }

    private static JsonNode PodOf(FakeKubernetes kubernetes) => kubernetes.Find("statefulsets", "csmr-replica")!["spec"]!["template"]!;

    private static IEnumerable<string> FlagsOf(FakeKubernetes kubernetes) =>
        PodOf(kubernetes)["spec"]!["containers"]![0]!["args"]!.AsArray().GetValues<string>();
}
