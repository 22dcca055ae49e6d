using Csmr.Deploy.Tests.Helm;
using Csmr.Harness;
using k8s.Models;

namespace Csmr.Deploy.Tests;

/// <summary>The chart with the port for workflows.</summary>
[Trait("Long", "system")]
public sealed class WorkflowValueTests
{
    public WorkflowValueTests() => Assert.SkipWhen(HelmTool.WhyNot is not null, HelmTool.WhyNot ?? "");

    [Theory]
    [InlineData("minimal", "kubernetes.io/h2c")]
    [InlineData("tls", "https")]
    public async Task Port_IsAtTheGatewaysOnly_ForTheCallersOfRest(string values, string protocol)
    {
        var chart = await RenderedChart.OfAsync(
            values, "--set", "gateway.workflowPort=4001,networkPolicy.callers[0].ipBlock.cidr=192.0.2.0/24");

        var containers = chart.Pods.SelectMany(static pod => pod.Containers).ToArray();
        var gateway = Assert.Single(containers, static one => one.Args?.Contains("--workflow-port=4001") == true);
        Assert.Equal("gateway", gateway.Name);
        Assert.Same(gateway, Assert.Single(containers, static one => one.Ports?.Any(static port => port.ContainerPort == 4001) == true));
        var served = chart.Named<V1Service>("csmr-gateway").Spec.Ports.Single(static port => port.Name == "workflows");
        Assert.Equal((4001, protocol), (served.Port, served.AppProtocol));
        var rule = Assert.Single(
            chart.Of<V1NetworkPolicy>().SelectMany(static policy => policy.Spec.Ingress ?? []),
            static one => one.Ports.Any(static port => port.Port.Value == "workflows"));
        Assert.Equal("192.0.2.0/24", rule.FromProperty[0].IpBlock.Cidr);
        ObjectChecks.PortsMatch(chart);
    }

    [Theory]
    [InlineData("gateway.workflowPort=8080")]
    [InlineData("gateway.workflowPort=4001,gateway.service.port=4001")]
    public async Task Port_ThatIsInUse_IsRefused(string value) => Assert.Contains(
        "which the pods or their service use already",
        (await Assert.ThrowsAsync<HarnessException>(() => RenderedChart.OfAsync("minimal", "--set", value))).Message,
        StringComparison.Ordinal);
}
