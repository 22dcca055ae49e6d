using System.Text.Json;
using Csmr.TaskHub.Protocol;
using Csmr.TaskHub.Work;
using Csmr.TestKit.Simulation;
using Csmr.Workflows.Events;
using Grpc.Core;

namespace Csmr.Unit.Tests.Workflows.Hubs;

/// <summary>WF1 to WF5, WF8 and WF11 with real task hubs and a simulated clock.</summary>
public sealed class HubWalkTests
{
    private static readonly string[] Roots = ["a", "b", "c", "d"];

    [Fact]
    public void Workflows_WhileCallsAreLostAndWorkersAndGatewaysLeave_EndWithEachStepOnce() => Assert.Equal(
        ["gateway died", "rejected", "worker left"],
        FurtherSeeds.Run(Enumerable.Range(1, 6), Walk).SelectMany(static world => world.Seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void Workflows_WithFurtherSeeds_EndWithEachStepOnce() =>
        Assert.Contains("rejected", FurtherSeeds.Run(FurtherSeeds.After(6, seeds: 100), static seed => Walk(seed).Seen).SelectMany(one => one));

    [Fact]
    public void Walk_WithTheSameSeed_MakesTheSameCalls() => Assert.Equal(Walk(1).Calls, Walk(1).Calls);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Work_ThatAnIdleWorkerRejects_GoesToABusyOne(int gateways)
    {
        var world = new HubWorld(seed: 1) { RunCode = CallOneActivity };
        world.FindDuration = static work => TimeSpan.FromSeconds(work is { Type.Kind: WorkKind.Activity, Id.Instance: "long" } ? 3600 : 0.01);
        var first = world.AddGateway();
        first.AddWorker();
        Start(world, "long");
        world.RunUntil(() => ListWork(world, "long") is [{ } open] && open.FindNumber("id") == 0 && open.FindNumber("takes") == 1, "it runs");

        var rejections = 0;
        (gateways == 1 ? first : world.AddGateway()).AddWorker(work => work.Type.Kind == WorkKind.Activity ? Reject() : Conduct.Finish);
        foreach (var id in Enumerable.Range(0, 10).Select(static number => $"short-{number}"))
        {
            Start(world, id);
            world.RunUntil(() => world.Describe(id).FindText("status") == "completed", $"{id} ends", seconds: 3);
        }

        Assert.InRange(rejections, 1, 10);

        Conduct Reject()
        {
            rejections++;
            return Conduct.Reject;
        }
    }

    [Fact]
    public void Activity_ThatKillsItsWorker_FailsWithTheReason_AndASlowOneBesideItEnds()
    {
        var world = new HubWorld(seed: 1) { RunCode = CallOneActivity };
        world.FindDuration = static work => TimeSpan.FromSeconds(work is { Type.Kind: WorkKind.Activity, Id.Instance: "slow" } ? 100 : 0.01);
        var gateway = world.AddGateway();
        var deaths = 0;
        Start(world, "deadly");
        Start(world, "slow");

        world.RunUntil(() => Restart() && world.Describe("deadly").FindText("status") == "failed", "the deadly one fails", seconds: 600);
        world.RunUntil(() => Restart() && world.Describe("slow").FindText("status") == "completed", "the slow one ends");

        Assert.Equal(10, deaths);
        Assert.Equal(
            "Workers have taken it 10 times without a result. The last reason: It has left.",
            world.Describe("deadly").Find("failure").FindText("errorMessage"));

        bool Restart() => gateway.Workers.Count > 0 || gateway.AddWorker(Behave) is not null;

        Conduct Behave(TakenWork work)
        {
            var isDeadly = work is { Type.Kind: WorkKind.Activity, Id.Instance: "deadly" };
            deaths += isDeadly ? 1 : 0;
            return isDeadly ? Conduct.Crash : Conduct.Finish;
        }
    }

    [Fact]
    public void Turn_ThatNeverEnds_IsShownWithItsReason()
    {
        var world = new HubWorld(seed: 1) { FindDuration = static _ => TimeSpan.FromDays(1) };
        world.AddGateway().AddWorker();
        Start(world, "w");

        world.RunUntil(() => ListWork(world, "w")[0].FindNumber("failedTakes") == 2, "two takes are counted");

        Assert.StartsWith("Its worker has not answered within 60 s", ListWork(world, "w")[0].FindText("reason"), StringComparison.Ordinal);
    }

    [Fact]
    public void Activity_WhoseResultIsLost_IsShownAndRunsAgain_AfterItsLongestTime()
    {
        var takes = 0;
        var world = new HubWorld(seed: 1, activitySecondsMax: 20) { RunCode = CallOneActivity };
        world.FindDuration = work => TimeSpan.FromSeconds(work.Type.Kind != WorkKind.Activity ? 0.01 : ++takes == 1 ? 86_400 : 19);
        world.AddGateway().AddWorker();
        Start(world, "w");

        world.RunUntil(() => ListWork(world, "w")[0].FindNumber("failedTakes") == 1, "the take is counted", seconds: 22);
        Assert.Equal(
            "Its worker has not answered within 20 s. That is the setting activitySecondsMax.", ListWork(world, "w")[0].FindText("reason"));

        world.RunUntil(() => world.Describe("w").FindText("status") == "completed", "it ends", seconds: 60);
        Assert.Equal(2, takes);
    }

    [Fact]
    public void Waits_ForOneInstance_ShareTheirCalls()
    {
        var world = new HubWorld(seed: 1) { RunCode = CallOneActivity };
        var gateway = world.AddGateway();
        var waits = new ClientWaits(gateway.Hub);
        var (answered, ended) = (0, 0);
        Start(world, "w");
        for (var client = 0; client < 5200; client++)
        {
            world.Run(WaitAsync);
        }

        world.RunUntil(() => ended > 0, "old waits of a full connection end");
        gateway.AddWorker();
        world.RunUntil(() => answered + ended == 5200, "all waits end");

        Assert.Equal((5000, 200), (answered, ended));
        Assert.InRange(world.Calls.Count(static call => call.StartsWith("get-workflow", StringComparison.Ordinal)), 1, 400);

        async Task WaitAsync()
        {
            try
            {
                var found = await waits.WaitAsync(new AwaitedInstance("w", "ifEnded", WithData: false), "peer", CancellationToken.None);
                answered += found.FindText("status") == "completed" ? 1 : 0;
            }
            catch (RpcException end) when (end.StatusCode == StatusCode.DeadlineExceeded)
            {
                ended++;
            }
        }
    }

    private static void Start(HubWorld world, string key) =>
        world.Call("accept", new { key, @event = JsonElement.Parse(ModelWorkflow.Start.ToJson()) });

    private static JsonElement[] ListWork(HubWorld world, string key) => [.. world.Call("list-work", new { key }).ListItems()];

    private static List<WorkflowEvent> CallOneActivity(TakenWork turn) => turn.NewEvents.Last() switch
    {
        { Type: EventTypes.Started } => [new(EventTypes.TaskScheduled) { Id = 0, Name = "work" }],
        { Failure: { } failure } => [new(EventTypes.Ended) { Status = WorkflowStatus.Failed, Failure = failure }],
        _ => [new(EventTypes.Ended) { Status = WorkflowStatus.Completed }],
    };

    private static HubWorld Walk(int seed)
    {
        // A result is lost with the gateway that gets it. If another one has the worker's stream, only the time shows that.
        var world = new HubWorld(seed, activitySecondsMax: 200) { HasFaults = true };
        var raised = Roots.ToDictionary(static root => root, static _ => 0);
        Array.ForEach(Roots, root => Start(world, root));
        world.AddGateway().AddWorker();
        world.AddGateway().AddWorker();
        for (var step = 0; step < 1500; step++)
        {
            var key = world.Random.GetItems(Roots, 1)[0];
            if (raised[key] < 12 && world.Random.Next(25) == 0)
            {
                world.Call("raise-event", new { key, name = "count", data = ++raised[key] });
            }

            Disturb(world, key);
            world.Step();
        }

        world.HasFaults = false;
        world.DrawGateway().AddWorker();
        Array.ForEach(Roots, key => world.Call("resume-workflow", new { key }));
        Array.ForEach(Roots, key => world.Call("raise-event", new { key, name = "stop" }));
        world.RunUntil(() => Roots.All(key => world.Describe(key).FindText("status") == "completed"), "all workflows end");

        Assert.Equal(raised.Values.Select(static count => $"{count}"), Roots.Select(key => world.Describe(key).FindText("output")));
        Assert.All(Roots, key => Assert.Equal(ModelWorkflow.OperationsOfRoot, world.ReadSum(key)));
        return world;
    }

    private static void Disturb(HubWorld world, string key)
    {
        var gateway = world.DrawGateway();
        switch (world.Random.Next(1000))
        {
            case < 2:
                gateway.IsDead = true;
                world.Gateways.Remove(gateway);
                world.AddGateway().AddWorker();
                world.Seen.Add("gateway died");
                break;
            case < 8 when gateway.Workers is [var oldest, ..]:
                world.Run(() => gateway.RemoveWorkerAsync(oldest));
                world.Seen.Add("worker left");
                break;
            case < 14:
                gateway.AddWorker();
                break;
            case < 18:
                gateway.AddWorker(_ =>
                {
                    world.Seen.Add("rejected");
                    return Conduct.Reject;
                });
                break;
            case < 21:
                world.Call("suspend-workflow", new { key });
                break;
            case < 60:
                world.Call("resume-workflow", new { key });
                break;
        }
    }
}
