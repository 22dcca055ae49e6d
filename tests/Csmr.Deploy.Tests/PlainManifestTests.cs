using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;
using Csmr.TestKit.Documents;
using k8s.Models;

namespace Csmr.Deploy.Tests;

/// <summary>What <c>kubectl apply -k k8s</c> applies is the chart, rendered with the values that stand beside it. <c>CSMR_APPROVE=1</c> writes it.</summary>
[Trait("Long", "system")]
public sealed class PlainManifestTests
{
    public static TheoryData<string> Folders => ["k8s", "k8s/seeds"];

    [Theory]
    [MemberData(nameof(Folders))]
    public async Task Csmr_OfTheFolder_IsTheChartRendered(string name)
    {
        var folder = Repository.At(name);
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var file = Path.Combine(folder, "csmr.yaml");
        var rendered = await HelmTool.TemplateAsync("--no-hooks", "--skip-tests", "--values", Path.Combine(folder, "values.yaml"));
        Assert.Equal(Approval.Read(file, rendered), rendered);
    }

    [Theory]
    [MemberData(nameof(Folders))]
    public async Task Kustomization_Built_HasEveryObject(string name)
    {
        var folder = Repository.At(name);
        Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");
        var built = RenderedChart.Read(await HelmTool.KubectlAsync("kustomize", folder));
        var rendered = RenderedChart.Read(await File.ReadAllTextAsync(Path.Combine(folder, "csmr.yaml")));
        var names = rendered.Objects.Select(static candidate => $"{candidate.Kind} {candidate.Metadata.NamespaceProperty}/{candidate.Name()}").Append("Namespace /csmr");
        Assert.Equal(names.Order(), built.Objects.Select(static candidate => $"{candidate.Kind} {candidate.Metadata.NamespaceProperty}/{candidate.Name()}").Order());
        Assert.DoesNotContain(built.Objects, static candidate => candidate is V1Secret);
        var space = built.Of<V1Namespace>().Single();
        Assert.Equal("restricted", space.Metadata.Labels["pod-security.kubernetes.io/enforce"]);
    }
}
