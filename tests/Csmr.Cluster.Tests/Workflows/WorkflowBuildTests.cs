using Csmr.Cluster.Tests.Troubles;
using Csmr.Composition.Plans;
using Csmr.Harness;
using Csmr.Hosting.Plans;
using Csmr.Mutation;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>The servers get another build of an entity, one after another, while workflows call that entity.</summary>
[Trait("Long", "silos")]
public sealed class WorkflowBuildTests : IAsyncDisposable
{
    private const string Booking = "Booking";
    private const long NewStep = 1_000_000;

    private const string NewMembers = """
        public long Greet(long amount) => _total += amount;
        public long Tip(long amount = 0) => _total += amount;
        """;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: ledgers}
        assemblies: [Ledger.dll]
        services:
          ledgers: {machine: ledger}
          flows: {machine: workflow, calls: [ledgers], settings: {leaseSeconds: 3}}
        expose: [ledgers]
        """;

    private static readonly string[] Running = ["anna", "bob", "carl", "dora"];

    private readonly TemporaryDirectory _place = new();
    private readonly WorkflowProgram _program = new(static tasks => tasks.AddOrchestratorFunc<List<long>>(Booking, BookAsync));
    private SiloCluster? _cluster;

    private SiloCluster Cluster => _cluster!;

    public async ValueTask DisposeAsync()
    {
        await _program.DisposeAsync();
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        _place.Dispose();
    }

    [Theory]
    [InlineData("gateway n1", "n2 n3")]
    [InlineData("n1", "n2 n3 gateway")]
    public async Task Workflows_UnderARollout_End_WithEachOperationOnce(string first, string rest)
    {
        var next = Compile("next", NewStep, NewMembers);
        var plan = Compile("first", step: 1, "public long Tip() => _total;");
        _cluster = await SiloCluster.StartAdjustedForFailoverAsync(plan, _program.AddPort, _program.Hub.Use);
        await _program.ConnectAsync();
        foreach (var id in Running)
        {
            await _program.Client.ScheduleNewOrchestrationInstanceAsync(
                Booking, new StartOrchestrationOptions(id), TestContext.Current.CancellationToken);
        }

        Cluster.Plan = next;
        await RestartAsync(first);
        await UntilAllHaveBookedAsync();

        // The group lacks the new method and the new argument until its last replica has the build. An old gateway lacks them too.
        await StartEarlyAsync("method", "ledgers.greet");
        await StartEarlyAsync("argument", "ledgers.tip");
        await RestartAsync(rest);

        foreach (var id in (string[])["method", "argument"])
        {
            Assert.Equal([1], await _program.UntilCompletedAsync(id));
            Assert.Equal(1, await ReadTotalAsync(id));
        }

        foreach (var id in Running)
        {
            var totals = await _program.UntilCompletedAsync(id);
            var old = Enumerable.Range(1, totals.Count - 2).Select(static total => (long)total).ToArray();
            Assert.Equal([.. old, old[^1] + NewStep, old[^1] + (2 * NewStep)], totals);
            Assert.Equal(totals[^1], await ReadTotalAsync(id));
        }

        await Cluster.UntilEqualAsync("ledgers", 3);

        // After the rollout, an unknown operation fails.
        await _program.StartAsync("wrong", "ledgers.great");
        Assert.Contains("cannot call 'ledgers.great'", $"{(await _program.UntilEndedAsync("wrong")).FailureDetails}");
    }

    /// <summary>Books until the new build has answered twice, and returns all totals.</summary>
    private static async Task<List<long>> BookAsync(TaskOrchestrationContext context)
    {
        var totals = new List<long>();
        while (totals.LastOrDefault() < 2 * NewStep)
        {
            totals.Add(await WorkflowProgram.CallAsync(context, "ledgers.book"));
            await context.CreateTimer(TimeSpan.FromMilliseconds(200), CancellationToken.None);
        }

        return totals;
    }

    private Plan Compile(string folder, long step, string members)
    {
        var manifest = Path.Combine(Directory.CreateDirectory(_place.Sub(folder)).FullName, "csmr.yaml");
        File.WriteAllText(manifest, Manifest);
        SourceAssembly.Write(Path.Combine(_place.Sub(folder), "Ledger.dll"), $$"""
            [Csmr.Entities.Entity]
            [Csmr.Entities.Creates]
            public sealed class Ledger
            {
                private long _total;

                public long Book(long amount) => _total += amount * {{step}};

                [Csmr.Entities.Read]
                public long GetTotal() => _total;

                {{members}}
            }
            """);
        return PlanReader.Read(manifest, TextWriter.Null, program: null, data: null, hasAllNodes: false);
    }

    private async Task<long> ReadTotalAsync(string key) => long.Parse(await Cluster.DoAsync("get-total", new { key }));

    private async Task RestartAsync(string silos)
    {
        await UntilAllHaveBookedAsync();
        foreach (var silo in silos.Split(' '))
        {
            await Cluster.StopSiloAsync(silo);
            await Cluster.StartSiloAsync(silo);
            await Task.WhenAll(Cluster.Plan.Groups.Select(group => Cluster.UntilEveryReplicaFollowsAsync(group.Id.Name)));
        }
    }

    /// <summary>Starts a workflow, and waits until the hub has tried its operation.</summary>
    private async Task StartEarlyAsync(string id, string operation)
    {
        var tried = new TaskCompletionSource();
        _program.Hub.Calling = (called, arguments) =>
        {
            if (called is "release-work" or "finish-task" && arguments.Contains(id, StringComparison.Ordinal))
            {
                tried.TrySetResult();
            }
        };
        await _program.StartAsync(id, operation);
        await Until.TrueAsync(() => tried.Task.IsCompleted, $"the hub has tried {operation}");
    }

    private Task UntilAllHaveBookedAsync() => Task.WhenAll(Running.Select(async id =>
    {
        var before = await ReadTotalAsync(id);
        await Until.TrueAsync(
            async () => await ReadTotalAsync(id) > before, $"{id} books again", () => Task.FromResult(_program.Hub.DescribeFailures()));
    }));
}
