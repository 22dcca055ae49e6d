using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;
using Csmr.Hosting.Options;
using k8s.Models;

namespace Csmr.Deploy.Tests;

/// <summary>The chart with a team's program.</summary>
[Trait("Long", "system")]
public sealed class ApplicationValueTests
{
    private static readonly string[] Program = ["--set", "application.command={dotnet,Bank.dll},application.assemblies={Entities.dll}"];

    public ApplicationValueTests() => Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");

    [Fact]
    public async Task Program_RunsInTheGatewayPods_WithEachFlagAsAVariable()
    {
        string[] extra = ["--set-json", """gateway.extraArgs=["--console=off", "--zone=a=b"]"""];
        var flags = (await RenderedChart.OfAsync("production", extra)).Gateways.Spec.Template.Spec.Containers[0].Args;
        var chart = await RenderedChart.OfAsync("production", [.. Program, .. extra]);

        var program = Assert.Single(chart.Pods.SelectMany(static pod => pod.Containers), static one => one.Command?[0] == "dotnet");
        Assert.Equal(("gateway", "/machines", null), (program.Name, program.WorkingDir, program.Args));
        Assert.Equal(
            from flag in flags
            let parts = flag.Split('=', 2)
            select $"{SettingsReader.GetVariable(parts[0][2..])}={parts[1]}",
            from variable in program.Env
            where variable.Name.StartsWith("CSMR_", StringComparison.Ordinal)
            select $"{variable.Name}={variable.Value}");
        Assert.Contains(chart.Of<V1ConfigMap>().SelectMany(static map => map.Data.Values), static text =>
            text.Contains("""assemblies: ["/machines/Entities.dll"]""", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Ingress_AndItsCallers_ReachOnlyTheProgram()
    {
        var chart = await RenderedChart.OfAsync(
            "minimal",
            [
                .. Program, "--set", "gateway.ingress.enabled=true,gateway.ingress.hosts={bank.example.com}",
                "--set", "application.callers[0].ipBlock.cidr=192.0.2.0/24",
            ]);

        Assert.Equal("csmr-application", chart.Of<V1Ingress>().Single().Spec.Rules[0].Http.Paths[0].Backend.Service.Name);
        var rule = chart.Named<V1NetworkPolicy>("csmr-gateway").Spec.Ingress.Single(static one => one.FromProperty[0].IpBlock is not null);
        Assert.Equal("application", Assert.Single(rule.Ports).Port.Value);
        ObjectChecks.PortsMatch(chart);
    }

    [Theory]
    [InlineData("application.port=8080", "which the server in the same pod uses")]
    [InlineData("manifest.text=", "--set-file manifest.text=FILE")]
    [InlineData("manifest.existingConfigMap=own", "list them there under 'assemblies'")]
    public async Task Values_ThatCannotWork_AreRefused(string value, string advice) => Assert.Contains(
        advice,
        (await Assert.ThrowsAsync<HarnessException>(() => RenderedChart.OfAsync("minimal", [.. Program, "--set", value]))).Message,
        StringComparison.Ordinal);
}
