using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;
using Csmr.Hosting.Options;
using k8s;
using k8s.Models;

namespace Csmr.Deploy.Tests;

/// <summary>What users give the chart, in all forms that it may have, reaches the pods as it is meant.</summary>
[Trait("Long", "system")]
public sealed class GivenValueTests
{
    private const string Lines = "apiVersion: csmr/v3\nkind: Composition\nmetadata: {name: store}\nservices:\n  store: {machine: kv}\nexpose: [store]\n";
    private const string Braces = """{"apiVersion": "csmr/v3", "kind": "Composition", "metadata": {"name": "store"}, "services": {"store": {"machine": "kv"}}, "expose": ["store"]}""";

    private static readonly string Indented = string.Concat(Lines.TrimEnd().Split('\n').Select(static line => $"  {line}\n"));

    public static TheoryData<string> Compositions =>
    [
        Lines, Lines.TrimEnd(), $"{Lines}\n  \n", Lines.Replace("\n", "\r\n", StringComparison.Ordinal), $"\uFEFF{Lines}", $"---\n{Lines}", $"%YAML 1.2\n---\n{Lines}",
        $"{Lines}...\n", $"{Lines}...", $"{Lines}... # the end\n\n# of it\n", $"{Lines}...\n".Replace("\n", "\r\n", StringComparison.Ordinal), $"{Lines}# at last",
        Indented, $"# first\n\n{Indented}", $"--- # first\n{Indented}...\n", $"\uFEFF{Indented}",
        Braces, Braces.Replace(", ", ",\n  ", StringComparison.Ordinal), $"\uFEFF{Braces}\n", $"--- {Braces}", $"# first\n---\n{Braces}\n...\n",
    ];

    /// <summary>The command <c>csmr check</c> calls them all good.</summary>
    [Theory]
    [MemberData(nameof(Compositions))]
    public async Task Composition_InAnyForm_GetsTheReplicasAsNodes(string text)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Sub("composition.yaml"), text, TestContext.Current.CancellationToken);
        var chart = await RenderedChart.OfAsync("minimal", "--set-file", $"manifest.text={folder.Sub("composition.yaml")}");
        Assert.Equal(["csmr-replica-0", "csmr-replica-1", "csmr-replica-2"], PodManifest.PlanOf(chart)!.Nodes);
    }

    /// <summary>Numbers of a file of values have another type than those of the command line.</summary>
    [Fact]
    public async Task Numbers_OfAFileOfValues_AreWrittenInFull()
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(
            folder.Sub("values.yaml"),
            """
            access: {secret: access, requestsPerSecond: 1000000}
            rest: {bodyKib: 16384, requestsAtOnce: 1000000, connections: 1000000}
            replica:
              checkpointsKept: 1000000
              snapshotJournalMib: 1048576
              resources: {requests: {cpu: 2, memory: 4294967296}, limits: {memory: 8589934592}}
            """,
            TestContext.Current.CancellationToken);
        var chart = await RenderedChart.OfAsync("minimal", "--values", folder.Sub("values.yaml"));
        ObjectChecks.ArgumentsAreAccepted(chart);
        var replica = chart.Replicas.Spec.Template.Spec.Containers.Single();
        var options = CommandLine.Read([.. replica.Args.Where(static argument => !argument.Contains("$(", StringComparison.Ordinal) && !argument.Contains("postgres", StringComparison.Ordinal) && argument != "--role=replica" && !argument.StartsWith("--silo-port", StringComparison.Ordinal) && !argument.StartsWith("--drain", StringComparison.Ordinal))], static _ => null);
        Assert.Equal((1_000_000, 16 << 20, 1_000_000, 1_000_000), (options.Rest.RequestsPerSecondMax, options.Rest.BodyBytesMax, options.Rest.RequestsAtOnceMax, options.Rest.ConnectionsMax));
        Assert.Equal((1_000_000, 1_048_576), (options.CheckpointsKept, options.SnapshotJournalMib));
        Assert.Equal(("2", "4294967296"), (replica.Resources.Requests["cpu"].ToString(), replica.Resources.Requests["memory"].ToString()));
    }

    /// <summary>Pods of the cluster call the service, whatever names callers from outside have.</summary>
    [Theory]
    [InlineData("rest.hosts={api.example.com,*.example.org}", "api.example.com,*.example.org,csmr-gateway,csmr-gateway.csmr,csmr-gateway.csmr.svc,csmr-gateway.csmr.svc.cluster.local")]
    [InlineData(
        "rest.hosts={api.example.com},gateway.ingress.enabled=true,gateway.ingress.hosts={api.example.com,shop.example.com}",
        "api.example.com,shop.example.com,csmr-gateway,csmr-gateway.csmr,csmr-gateway.csmr.svc,csmr-gateway.csmr.svc.cluster.local")]
    [InlineData("gateway.extraArgs[0]=--hosts=api.example.com", "api.example.com")]
    [InlineData("rest.hosts=null", "")]
    public async Task Hosts_OfCallers_HaveThoseOfTheServiceAndTheIngressBesideThem(string values, string expected)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var chart = await RenderedChart.OfAsync("minimal", "--set", values);
        ObjectChecks.ArgumentsAreAccepted(chart);
        string[] given = [.. chart.Gateways.Spec.Template.Spec.Containers[0].Args.Where(static argument => argument.StartsWith("--hosts", StringComparison.Ordinal))];
        Assert.Equal(expected.Length > 0 ? [$"--hosts={expected}"] : [], given);
    }

    /// <summary>Kubernetes wants texts where YAML without quotes has numbers and bools.</summary>
    [Fact]
    public async Task Names_ThatLookLikeNumbersAndBools_StayTexts()
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var chart = RenderedChart.Read(await HelmTool.HelmAsync(
            "v35",
            "template",
            "123",
            HelmTool.Chart,
            "--namespace",
            "2026",
            "--values",
            HelmTool.ValuesFile("minimal"),
            "--set-string",
            "fullnameOverride=no,tls.secret=1e5,access.secret=0123,access.audit=/var/log/a: b #c,image.pullSecrets={true},replica.priorityClassName=1000,manifest.key=on,manifest.files.7=x"));
        var pod = chart.Replicas.Spec.Template;
        Assert.Equal(("2026", "123", "no"), (chart.Replicas.Namespace(), pod.Metadata.Labels["app.kubernetes.io/instance"], pod.Spec.ServiceAccountName));
        Assert.Equal(("1000", "true"), (pod.Spec.PriorityClassName, Assert.Single(pod.Spec.ImagePullSecrets).Name));
        Assert.Equal(["1e5", "0123"], pod.Spec.Volumes.Where(static volume => volume.Name is "tls" or "access").Select(static volume => volume.Secret.SecretName));
        Assert.Contains("--audit=/var/log/a: b #c", pod.Spec.Containers[0].Args);
        Assert.Contains(chart.Of<V1ConfigMap>(), static map => map.Data.ContainsKey("on") && map.Data.ContainsKey("7"));
    }

    [Theory]
    [InlineData("image.repository=registry:5000/team/csmr", "registry:5000/team/csmr:VERSION", "10Gi")]
    [InlineData("image.repository=registry:5000/team/csmr:7", "registry:5000/team/csmr:7", "10Gi")]
    [InlineData("replica.storageSize=500G", "csmr-orleans:VERSION", "500G")]
    [InlineData("replica.storageSize=0.5Ti", "csmr-orleans:VERSION", "512Gi")]
    [InlineData("replica.storageSize=10737418240", "csmr-orleans:VERSION", "10737418240")]
    [InlineData("replica.resources.limits.cpu=null", "csmr-orleans:VERSION", "10Gi")]
    public async Task ImagesAndSizes_InTheirUsualForms_AreTaken(string value, string image, string size)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var set = (await RenderedChart.OfAsync("minimal", "--set", value)).Replicas.Spec;
        Assert.Equal(image.Replace("VERSION", HelmTool.ChartVersion, StringComparison.Ordinal), set.Template.Spec.Containers[0].Image);
        Assert.Equal(size, set.VolumeClaimTemplates[0].Spec.Resources.Requests["storage"].ToString());
        Assert.DoesNotContain("cpu", set.Template.Spec.Containers[0].Resources.Limits.Keys);
    }

    /// <summary>The Kubernetes API refuses these, in the middle of an installation.</summary>
    [Theory]
    [InlineData("gateway.ingress.enabled=true,gateway.ingress.hosts={https://api.example.com}", "hosts")]
    [InlineData("gateway.ingress.enabled=true,gateway.ingress.hosts={api.example.com:443}", "hosts")]
    [InlineData("image.repository=https://registry/csmr", "repository")]
    [InlineData("image.repository=registry/csmr:7,image.tag=v8", "keep one of them")]
    [InlineData("networkPolicy.callers[0].ipBlock.cidr=10.0.0.1", "cidr")]
    public async Task Values_ThatKubernetesRefuses_AreRefusedBefore(string value, string named)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var error = await Assert.ThrowsAsync<HarnessException>(() => RenderedChart.OfAsync("minimal", "--set", value));
        Assert.Contains(named, error.Message, StringComparison.Ordinal);
    }

    /// <summary>With <c>--reuse-values</c> an upgrade brings none of the values that are new in the chart.</summary>
    [Theory]
    [InlineData("0.1.0")]
    [InlineData("1.3.0")]
    public async Task Values_OfAReleasedChartAlone_GiveWhatTheDefaultsGive(string released)
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        using var copy = new TemporaryDirectory();
        HelmTool.CopyChart(copy.Sub("csmr"));
        var values = File.ReadAllText(Repository.At("tests", "Csmr.Deploy.Tests", "Released", $"values-{released}.yaml"));

        // The header of the manifest is another spelling of today's.
        File.WriteAllText(Path.Combine(copy.Sub("csmr"), "values.yaml"), values.Replace("csmr/v1", "csmr/v3", StringComparison.Ordinal));

        // The password for trials is drawn anew in every rendering.
        string[] arguments =
            ["--namespace", "csmr", "--values", HelmTool.ValuesFile("minimal"), "--set", "postgres.trial.existingSecret=trial"];
        var reused = RenderedChart.Read(await HelmTool.HelmAsync("v35", ["template", "csmr", copy.Sub("csmr"), .. arguments]));
        var usual = RenderedChart.Read(await HelmTool.HelmAsync("v35", ["template", "csmr", HelmTool.Chart, .. arguments]));
        Assert.Equal(usual.Objects.Select(KubernetesYaml.Serialize), reused.Objects.Select(KubernetesYaml.Serialize));
    }

    /// <summary>Kubernetes refuses to change them in a release that is installed.</summary>
    [Fact]
    public async Task Claims_OfTheDefaults_AreThoseOfTheFirstRelease()
    {
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var chart = await RenderedChart.OfAsync("minimal");
        Assert.All(chart.Of<V1StatefulSet>(), static set =>
        {
            var component = set.Name().Replace("csmr-", "", StringComparison.Ordinal);
            var claim = Assert.Single(set.Spec.VolumeClaimTemplates);
            Assert.Equal("data", claim.Name());
            Assert.Equal(
                new Dictionary<string, string> { ["app.kubernetes.io/name"] = "csmr", ["app.kubernetes.io/instance"] = "csmr", ["app.kubernetes.io/component"] = component },
                claim.Metadata.Labels);
            Assert.Null(claim.Metadata.Annotations);
            Assert.Equal(["ReadWriteOnce"], claim.Spec.AccessModes);
            Assert.Null(claim.Spec.StorageClassName);
            Assert.Equal(component == "replica" ? "10Gi" : "1Gi", Assert.Single(claim.Spec.Resources.Requests).Value.ToString());
        });
    }
}
