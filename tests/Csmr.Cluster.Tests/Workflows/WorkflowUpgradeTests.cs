using Csmr.Cluster.Tests.Troubles;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Replication.Ports;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>A cluster at the level of release 1.1.0 gets a manifest with workflows.</summary>
[Trait("Long", "silos")]
public sealed class WorkflowUpgradeTests : IAsyncDisposable
{
    private const int Earlier = Levels.RunsWorkflows - 1;

    private readonly WorkflowProgram _program = new();
    private SiloCluster? _cluster;

    public async ValueTask DisposeAsync()
    {
        await _program.DisposeAsync();
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [Fact]
    public async Task Workflows_AreRefusedBeforeTheFinish_AndRunAfterIt_WithoutARestart()
    {
        var further = (Action<ISiloBuilder>)HaveEarlierData + _program.Hub.Use;
        var cluster = _cluster = await SiloCluster.StartAdjustedForFailoverAsync(Compile(further: ""), _program.AddPort, further);
        await cluster.DoAsync("add", new { key = "anna", amount = 10 });
        cluster.Plan = Compile("flows: {machine: workflow, calls: [sums]}");
        foreach (var silo in cluster.Plan.Nodes.Append("gateway"))
        {
            await cluster.StopSiloAsync(silo);
            await cluster.StartSiloAsync(silo);
        }

        await cluster.UntilReadyAsync();
        await cluster.UntilUpgradeAsync(static status => status.Groups.All(static group => group.Level == Earlier));
        await _program.ConnectAsync();
        await _program.Hub.UntilFailedAsync(WorkflowSteps.NameHint("find-work", new GroupId("flows")));

        var refusal = await Assert.ThrowsAsync<RpcException>(() => _program.StartAsync("anna", "sums.add"));
        Assert.Matches("^Workflows need level 9.* 'csmr upgrade finish'", refusal.Status.Detail);

        await cluster.UntilUpgradeAsync(static status => status.Obstacles.Count == 0);
        var finished = await cluster.Upgrade.FinishAsync(TestContext.Current.CancellationToken);
        Assert.True(finished.IsFinished, string.Join("; ", finished.Obstacles));
        Assert.Null(await _program.Client.GetInstanceAsync("anna", TestContext.Current.CancellationToken));
        Assert.Equal([11, 12], await _program.RunAsync("anna", "sums.add", "sums.add"));

        // The hub must find this one by itself, because no call of it has started it.
        await cluster.DoAsync("start-workflow", new { key = "bob", name = "Calls", input = (string[])["sums.add"] });
        Assert.Equal([1], await _program.UntilCompletedAsync("bob"));
    }

    private static Plan Compile(string further) => WorkflowCluster.Compile($$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: upgraded}
        services:
          sums: {machine: kv}
          {{further}}
        expose: [sums{{(further.Length > 0 ? ", flows" : "")}}]
        """);

    private static void HaveEarlierData(ISiloBuilder silo) => silo.Services.AddSingleton<ISiloLevel>(static services =>
    {
        var kept = services.GetService<ReplicaPorts>()?.Level?.Invoke() ?? new SiloLevelInMemory();
        kept.Raise(SiloLevel.First with { Level = Earlier });
        return new EarlierLevel(kept);
    });

    private sealed class EarlierLevel(ISiloLevel kept) : ISiloLevel
    {
        public SiloLevel Current => kept.Current;

        public bool IsNew => false;

        public void Raise(SiloLevel level) => kept.Raise(level);
    }
}
