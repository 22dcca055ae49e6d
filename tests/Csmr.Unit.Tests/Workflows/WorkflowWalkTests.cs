using System.Text.Json;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Services;
using Csmr.TaskHub.Work;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Entities.Messages;
using Csmr.UserCode;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>
/// WF1 to WF5. Workflows run while workers lose and repeat their work, keys move, leaders change and groups are down. Each one must end,
/// with all its events, and with each operation applied once. So must those of a cluster with other partitions that restores a checkpoint.
/// </summary>
public sealed class WorkflowWalkTests
{
    private static readonly string[] Roots = ["a", "b", "k", "l", "x", "y"];

    [Fact]
    public void Workflows_UnderFaults_EndWithEachStepOnce() => Assert.Equal(
        ["late Activity", "late Turn", "lost", "moved", "restored"],
        FurtherSeeds.Run(Enumerable.Range(1, 4), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void Workflows_WithFurtherSeeds_EndWithEachStepOnce() =>
        Assert.Contains("restored", FurtherSeeds.Run(FurtherSeeds.After(4, seeds: 40), Walk).SelectMany(static seen => seen));

    private static PeerCluster Create(Random random, string ranges)
    {
        var manifest = PeerCluster.Manifest($$$"""
            services:
              sums: {machine: kv}
              workflows: {machine: workflow, calls: [sums.add], settings: {leaseSeconds: 3}, partitions: {ranges: [{{{ranges}}}]}}
            expose: [sums]
            """);
        var compiled = ManifestCompiler.Compile(ManifestSources.FromText("walk.yaml", manifest, static () => []), ShippedMachines.Catalog);
        var plan = compiled.Plan ?? throw new InvalidOperationException(string.Join('\n', compiled.Findings));
        return new PeerCluster(random, plan with { Operations = [.. plan.Operations, .. plan.Workflows!.Offer(plan).Operations] });
    }

    private static HashSet<string> Walk(int seed)
    {
        var random = new Random(seed);
        var cluster = Create(random, "{to: h}, {from: h, to: p}, {from: p}");
        var hub = new ModelHub(cluster, random);
        var raised = Roots.ToDictionary(static root => root, static _ => 0);
        Assert.All(Roots, root => Assert.True(Send(hub, root, ModelWorkflow.Start)));
        for (var step = 0; step < 1200; step++)
        {
            var root = random.GetItems(Roots, 1)[0];
            var counted = new WorkflowEvent(EventTypes.Raised) { Name = "count", Data = $"{raised[root] + 1}" };
            raised[root] += raised[root] < 16 && random.Next(6) == 0 && Send(hub, root, counted) ? 1 : 0;
            Disturb(cluster, hub, random, root);
            cluster.Step();
            hub.Step();
            cluster.CheckIndexes();
        }

        Assert.Equal(raised.Values, Finish(cluster, hub));
        hub.Seen.UnionWith(cluster.Groups.Any(static group => !group.Leader.Executor.Locations.IsEmpty) ? ["moved"] : []);
        foreach (var cut in cluster.Groups[0].Cuts.Take(2))
        {
            var restored = Create(random, "{to: b}, {from: b}");
            restored.NowMs = cluster.NowMs;
            restored.Restore(cluster, cut.Id);
            Finish(restored, new ModelHub(restored, random));
            hub.Seen.Add("restored");
        }

        return hub.Seen;
    }

    // A call that waits behind an atomic call would be executed later, so the walk could not count it.
    private static bool Send(ModelHub hub, string root, WorkflowEvent sent) =>
        hub.IsFree(root) && hub.Call(HubOperations.Accept, MachineCalls.Begin(root).Add("event", sent.ToJson())) is { IsDone: true };

    private static void Disturb(PeerCluster cluster, ModelHub hub, Random random, string root)
    {
        var (group, two) = (random.GetItems(cluster.Groups, 1)[0], random.GetItems(cluster.Groups[1..], 2));
        switch (random.Next(1000))
        {
            case < 15:
                cluster.FailOver(group);
                break;
            case < 30:
                cluster.Move(two[0].Plan.Id, root, random.Next(2) == 0 ? $"{root}\0" : null, two[1].Plan.Id);
                break;
            case < 34:
                cluster.Cut();
                break;
            case < 36:
                group.IsDown = true;
                break;
            case < 70:
                group.IsDown = false;
                break;
            case < 73:
                Send(hub, root, new(EventTypes.Suspended));
                break;
            case < 130:
                Send(hub, root, new(EventTypes.Resumed));
                break;
        }
    }

    /// <summary>Lets all workflows end, and returns the number of events that each root has counted.</summary>
    private static int[] Finish(PeerCluster cluster, ModelHub hub)
    {
        Array.ForEach(cluster.Groups, static group => group.IsDown = false);
        hub.HasFaults = false;
        foreach (var root in Roots)
        {
            RunUntil(() => Send(hub, root, new(EventTypes.Resumed)), "the key is free");
            RunUntil(() => Send(hub, root, new(EventTypes.Raised) { Name = "stop" }), "the key is free");
        }

        RunUntil(() => cluster.IsQuiet && Roots.All(root => FindOutput(root) is not null), "all workflows end");
        var sums = Roots.Select(root => $"{cluster.Execute("get", new { key = root }).Outcome!.Fields[0]}").ToList();
        Assert.All(sums, static sum => Assert.Equal($"{ModelWorkflow.OperationsOfRoot}", sum));
        return [.. Roots.Select(root => JsonSerializer.Deserialize<int>(FindOutput(root)!))];

        void RunUntil(Func<bool> isReached, string what) => cluster.RunUntil(
            () =>
            {
                hub.Step();
                return isReached();
            },
            what);

        string? FindOutput(string root) =>
            hub.Call(ClientOperations.Get, MachineCalls.Begin(root).Add("withData", true)) is { Fields: [{ IsNull: false } found] }
                ? JsonElement.Parse(found.AsJson()).FindText("output")
                : null;
    }
}
