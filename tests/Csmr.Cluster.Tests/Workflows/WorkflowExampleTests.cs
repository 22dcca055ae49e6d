using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>The first lines of a server suggest no call that changes a workflow.</summary>
public sealed class WorkflowExampleTests
{
    [Theory]
    [InlineData("flows", "list-workflows cluster")]
    [InlineData("flows, events", "append bounds cluster")]
    [InlineData("flows, store", "put get cluster")]
    public void Examples_ChangeNoWorkflow(string exposed, string expected)
    {
        var plan = WorkflowCluster.Compile($$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: flows}
            services:
              store: {machine: kv}
              events: {machine: log}
              flows: {machine: workflow}
            expose: [{{exposed}}]
            """);

        var examples = StartupMessage.ListExamples(plan, url: "", proof: "");

        Assert.Equal(expected, string.Join(' ', examples.Select(static line => line.Split(' ')[2].Split('/')[^1])));
    }
}
