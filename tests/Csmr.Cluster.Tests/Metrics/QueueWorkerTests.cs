using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Grains.Calls;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;

namespace Csmr.Cluster.Tests.Metrics;

/// <summary>A gateway remembers the workers of each queue.</summary>
public sealed class QueueWorkerTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services: {early: {machine: queue}, late: {machine: queue}}
        compose:
          jobs:
            partition:
              by: {take: queue, extend: queue, enqueue: queue}
              ranges: [{to: n, service: early}, {from: n, service: late}]
          api:
            extend: jobs
            operations:
              next-print:
                in: {really: bool}
                steps: [{id: got, call: jobs.take, with: {queue: print}, when: $in.really}]
                return: $got.job
        expose: [api]
        """;

    private readonly ClockedGateway _gateway = new(Manifest, new GatewayOptions());

    public void Dispose() => _gateway.Dispose();

    [Fact]
    public async Task Worker_HasItsLastRequestAndRenewal_ForAnHour()
    {
        await CallAsync("sender", "enqueue", new { queue = "mail", body = 1 });
        await CallAsync("anna", "take", new { queue = "mail" });
        _gateway.Clock.Advance(3_000);
        await CallAsync("anna", "extend", new { queue = "mail", job = 1, token = 2 });
        _gateway.Clock.Advance(1_000);

        Assert.Equal([new SeenWorker("anna", "g", 4_000, 1_000)], List("early", "mail"));
        Assert.Empty(List("late", "mail"));
        _gateway.Clock.Advance(3_600_000);
        Assert.Empty(List("early", "mail"));
    }

    [Fact]
    public async Task Step_OfAnOperation_CountsIfItIsExecuted()
    {
        await CallAsync("anna", "next-print", new { really = false });
        await CallAsync(new string('b', 5_000), "next-print", new { really = true });
        Assert.Equal(new string('b', QueueWorkers.NameCharsMax), Assert.Single(List("late", "print")).Name);
    }

    [Fact]
    public async Task Worker_ThatWaits_AsksAgainAndAgain()
    {
        var waiting = _gateway.CallAsync("take", """{"queue": "mail"}""", waitWhile: AnswerTag.None);
        await Until.TrueAsync(() => List("early", "mail").Length == 1, "the worker has asked");
        var passedMs = 0;
        await Until.TrueAsync(() => Pass() > Assert.Single(List("early", "mail")).AskedAgeMs, "the worker has asked again");
        Assert.False(waiting.IsCompleted);

        int Pass()
        {
            _gateway.Clock.Advance(100);
            return passedMs += 100;
        }
    }

    [Fact]
    public async Task Workers_AboveTheLimit_PushOutTheSilentOnes()
    {
        for (var number = 0; number < QueueWorkers.CountMax; number++)
        {
            await CallAsync($"w{number}", "take", new { queue = "mail" });
        }

        _gateway.Clock.Advance(1);
        await CallAsync("w0", "take", new { queue = "mail" });
        await CallAsync("new", "take", new { queue = "mail" });

        var names = List("early", "mail").Select(static worker => worker.Name).ToHashSet();
        Assert.Equal((QueueWorkers.CountMax / 2) + 1, names.Count);
        Assert.Superset(new HashSet<string> { "w0", "new" }, names);
    }

    [Fact]
    public void Name_TravelsBesideABatch()
    {
        InvocationRequest[] sent = [new() { Operation = "take", Arguments = [], Worker = "anna" }];
        BatchTraces.Attach(sent);
        var received = CallBundle.ReadRequests(CallBundle.PackRequests(sent));
        BatchTraces.Apply(received);
        Assert.Equal("anna", Assert.Single(received).Worker);
    }

    private SeenWorker[] List(string group, string queue) => _gateway.Runner.Workers.List(new GroupId(group), queue, "g");

    private async Task CallAsync(string worker, string operation, object arguments)
    {
        var request = new InvocationRequest { Operation = operation, Arguments = JsonSerializer.SerializeToUtf8Bytes(arguments) };
        Assert.Equal(CallStatus.Done, (await _gateway.Runner.InvokeAsync(request with { Worker = worker })).Status);
    }
}
