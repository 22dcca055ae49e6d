using System.Text;
using System.Text.Json;
using Csmr.Client.Hosting;
using Csmr.Client.InMemory;
using Csmr.TaskHub.Work;
using Csmr.Unit.Tests.Entities.Messages;
using Csmr.Workflows.Events;

namespace Csmr.Unit.Tests.Workflows.Hubs;

/// <summary>A cluster in memory and real task hubs, with one simulated clock. The seed decides everything.</summary>
internal sealed class HubWorld
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    private readonly WalkScheduler _scheduler;
    private readonly InMemoryCluster _cluster;
    private readonly List<Task> _running = [];

    public HubWorld(int seed, int activitySecondsMax = 0)
    {
        var manifest = $$"""
            services:
              sums: {machine: kv}
              workflows:
                machine: workflow
                calls: [sums.add]
                settings: {leaseSeconds: 6, activitySecondsMax: {{activitySecondsMax}} }
                partitions: {hash: {groups: 2} }
            expose: [sums, workflows]
            """;
        Random = new Random(seed);
        _scheduler = new WalkScheduler(Random);
        _cluster = InMemoryCluster.FromText(PeerCluster.Manifest(manifest), _scheduler.Clock);
        HubClock = new HubClock(_scheduler.Clock, _scheduler);
        FindDuration = _ => TimeSpan.FromMilliseconds(Random.Next(1, 200));
    }

    public Random Random { get; }

    public HubClock HubClock { get; }

    public IWorkflowHost Cluster => _cluster;

    public List<WalkGateway> Gateways { get; } = [];

    public bool HasFaults { get; set; }

    public Func<TakenWork, TimeSpan> FindDuration { get; set; }

    public Func<TakenWork, List<WorkflowEvent>> RunCode { get; set; } =
        static turn => ModelWorkflow.Run(turn.Id.Instance, turn.Execution, [.. turn.PastEvents!, .. turn.NewEvents]);

    /// <summary>What has happened, so that a test can tell that its walk is not too tame.</summary>
    public HashSet<string> Seen { get; } = [];

    /// <summary>All calls of the hubs.</summary>
    public List<string> Calls { get; } = [];

    public void Note(string operation, byte[] arguments) => Calls.Add($"{operation} {Encoding.UTF8.GetString(arguments)}");

    public WalkGateway AddGateway()
    {
        Gateways.Add(new WalkGateway(this));
        return Gateways[^1];
    }

    public WalkGateway DrawGateway() => Gateways[Random.Next(Gateways.Count)];

    public void Run(Func<Task> work) => _running.Add(HubClock.RunAsync(work));

    /// <summary>Makes a call that is never lost. A cluster in memory answers at once.</summary>
    public JsonElement Call(string operation, object arguments) =>
        GetResult(Cluster.CallAsync(operation, JsonSerializer.SerializeToUtf8Bytes(arguments), waits: false, CancellationToken.None)).Result;

    public long ReadSum(string key) => GetResult(_cluster.InvokeAsync("add", new { key, amount = 0 })).ResultAs<long>();

    public JsonElement Describe(string key) => Call("get-workflow", new { key, withData = true });

    public void Step()
    {
        _scheduler.Pass(Tick);
        Assert.False(_scheduler.HasLeaked, "a task of the hub has left the scheduler");
        Assert.DoesNotContain("defect", Seen);
        _running.FindAll(static task => task.IsFaulted).ForEach(static task => Assert.Fail($"{task.Exception}"));
        _running.RemoveAll(static task => task.IsCompleted);
    }

    public void RunUntil(Func<bool> isReached, string what, int seconds = 300)
    {
        for (var begunAt = HubClock.Time.GetTimestamp(); !isReached(); Step())
        {
            Assert.True(HubClock.Time.GetElapsedTime(begunAt).TotalSeconds < seconds, $"not within {seconds} s: {what}");
        }
    }

#pragma warning disable VSTHRD002 // The task is complete.
    private static T GetResult<T>(Task<T> task) => task.IsCompleted ? task.GetAwaiter().GetResult() : throw new InvalidOperationException();
#pragma warning restore VSTHRD002
}
