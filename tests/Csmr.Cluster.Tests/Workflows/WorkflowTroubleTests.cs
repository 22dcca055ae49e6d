using Csmr.Cluster.Tests.Troubles;
using Csmr.Grains.Groups;
using Csmr.Grains.Upkeep;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>WF5: a group of the atomic call of an operation is down, or it loses its data and an operator resets it.</summary>
[Trait("Long", "silos")]
public sealed class WorkflowTroubleTests : IAsyncDisposable
{
    private const string Add = "sums.add";
    private const string AddOther = "others.add";

    private readonly LostCalls _lost = new();
    private readonly WorkflowProgram _program = new();
    private SiloCluster? _cluster;

    private SiloCluster Cluster => _cluster!;

    public async ValueTask DisposeAsync()
    {
        await _program.DisposeAsync();
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [Fact]
    public async Task Operation_OfAGroupWithoutAQuorum_WaitsAlone_AndIsExecutedOnce()
    {
        // The first call has begun when the quorum goes. The later ones are more than a hub makes at once.
        await StartAsync(sums: "f: 1", flowsNode: "n1");
        await BeginCallAsync("begun", deaf: "sums", waiting: "flows");
        await Cluster.KillSiloAsync("n2");
        await Cluster.KillSiloAsync("n3");
        _lost.DeafGroup = null;
        string[] later = [.. Enumerable.Range(0, 140).Select(static number => $"later-{number}")];
        foreach (var id in later)
        {
            await _program.StartAsync(id, Add, Add);
        }

        await _program.Hub.UntilFailedAsync($"csmr:{Add}");
        Assert.Equal([1, 2], await _program.RunAsync("other", AddOther, AddOther));

        await Cluster.StartSiloAsync("n2");
        await Cluster.StartSiloAsync("n3");
        foreach (var id in later.Prepend("begun"))
        {
            Assert.Equal([1, 2], await _program.UntilCompletedAsync(id));
            Assert.Equal("2", await ReadSumAsync(id));
        }
    }

    [Fact]
    public async Task Reset_OfTheCalledGroup_LetsTheWorkflowEnd_WithEachOperationOnce()
    {
        await StartAsync(sums: "f: 0, placement: {nodes: [n3]}", flowsNode: "n2");
        await BeginCallAsync("begun", deaf: "sums", waiting: "flows");

        // The record waits for the answer of the lost step, so the call is not in doubt.
        await ResetAsync("sums", "n3", keepsInDoubt: null);

        Assert.Equal([1, 2], await _program.UntilCompletedAsync("begun"));
        Assert.Equal("2", await ReadSumAsync("begun"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Reset_OfTheWorkflows_FreesTheCalledKey_AndNewWorkflowsRun(bool keepsInDoubt)
    {
        await StartAsync(sums: "f: 0, placement: {nodes: [n3]}", flowsNode: "n2");
        await BeginCallAsync("begun", deaf: "flows", waiting: "sums");

        await ResetAsync("flows", "n2", keepsInDoubt);

        // A new instance with the same id does not get the answer of the lost one's call.
        var sum = keepsInDoubt ? 1 : 0;
        Assert.Equal($"{sum}", await Cluster.DoAsync("add", new { key = "begun", amount = 0 }));
        Assert.Null(await _program.Client.GetInstanceAsync("begun", TestContext.Current.CancellationToken));
        Assert.Equal([sum + 1, sum + 2], await _program.RunAsync("begun", Add, Add));
        Assert.Equal($"{sum + 2}", await ReadSumAsync("begun"));
    }

    private Task<string> ReadSumAsync(string key) => Cluster.DoAsync("get", new { key });

    private async Task StartAsync(string sums, string flowsNode)
    {
        var plan = WorkflowCluster.Compile($$$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: troubles}
            nodes: [n1, n2, n3]
            services:
              sums: {machine: kv, {{{sums}}} }
              others: {machine: kv, f: 0, placement: {nodes: [n1]}}
              flows: {machine: workflow, calls: [sums, others], settings: {leaseSeconds: 3}, f: 0, placement: {nodes: [{{{flowsNode}}}]}}
            expose: [sums]
            """);
        var further = (Action<ISiloBuilder>)_lost.Use + _program.Hub.Use;
        _cluster = await SiloCluster.StartAdjustedForFailoverAsync(plan, _program.AddPort, further);
        await _program.ConnectAsync();
        Assert.Equal([1], await _program.RunAsync("first", Add));
    }

    /// <summary>Starts a workflow. The call of its first operation reaches only one of its two groups.</summary>
    private async Task BeginCallAsync(string id, string deaf, string waiting)
    {
        await Until.TrueAsync(async () => await CountPendingAsync(waiting) == 0, $"{waiting} has ended the earlier calls");
        _program.Hub.Calling = (operation, _) =>
        {
            if (operation == $"csmr:{Add}")
            {
                _lost.DeafGroup = deaf;
                _program.Hub.Calling = null;
            }
        };
        await _program.StartAsync(id, Add, Add);
        await Until.TrueAsync(async () => await CountPendingAsync(waiting) > 0, $"{waiting} waits for {deaf}");
    }

    private async Task<int?> CountPendingAsync(string group) =>
        (await Cluster.View.GetGroupAsync(new GroupId(group)))!.FindLeader() is { } leader ? leader.Pending?.Count ?? 0 : null;

    private async Task ResetAsync(string name, string node, bool? keepsInDoubt)
    {
        var group = new GroupId(name);
        await Cluster.WipeAsync(node);
        _lost.DeafGroup = null;
        await Until.TrueAsync(() => Cluster.Get<GroupClient>()[group].Leaders.IsLost, $"{group} is lost");
        await Cluster.Get<IClusterUpkeep>().ResetAsync([group], keepsInDoubt);
    }
}
