using Csmr.Client;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Grains.Calls;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Metrics;

/// <summary>The lengths of queues and the failed and slow calls that a gateway keeps for the console.</summary>
public sealed class GatewayReportTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services: {jobs: {machine: queue}, store: {machine: kv}}
        expose: [jobs, store]
        """;

    private static readonly GroupId Jobs = new("jobs");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Queues_AreMeasuredOnceAfterAChange_AndNotAtRest()
    {
        using var gateway = new ClockedGateway(Manifest, new GatewayOptions());
        await gateway.CallAsync("put", """{"key": "a", "value": 1}""");
        await gateway.Runner.MeasureQueuesAsync(Stop);
        Assert.Equal(0, gateway["jobs"].Batches);

        foreach (var queue in (string[])["mail", "mail", "print"])
        {
            await gateway.CallAsync("enqueue", $$"""{"queue": "{{queue}}", "body": 1}""");
            await gateway.Runner.MeasureQueuesAsync(Stop);
        }

        await gateway.CallAsync("stats", """{"queue": "mail"}""");
        var batches = gateway["jobs"].Batches;
        await gateway.Runner.MeasureQueuesAsync(Stop);

        Assert.Equal(batches, gateway["jobs"].Batches);
        Assert.Equal([1, 2, 2], gateway.Runner.Lengths.List(Jobs, "mail").Select(static length => length.Jobs));
        Assert.Equal([0, 0, 1], gateway.Runner.Lengths.List(Jobs, "print").Select(static length => length.Jobs));
    }

    [Fact]
    public async Task Queue_BehindTheMeasuredOnes_HasNoLength()
    {
        using var gateway = new ClockedGateway(Manifest, new GatewayOptions());
        for (var number = 0; number <= QueueLengths.QueuesMax; number++)
        {
            await gateway.CallAsync("enqueue", $$"""{"queue": "q{{number:d3}}", "body": 1}""");
        }

        await gateway.Runner.MeasureQueuesAsync(Stop);

        Assert.Equal(1, Assert.Single(gateway.Runner.Lengths.List(Jobs, $"q{QueueLengths.QueuesMax - 1}")).Jobs);
        Assert.Empty(gateway.Runner.Lengths.List(Jobs, $"q{QueueLengths.QueuesMax}"));
    }

    [Fact]
    public async Task Call_WithoutAnAnswer_IsListedAsFailed()
    {
        using var gateway = new ClockedGateway(Manifest, new GatewayOptions());
        await gateway.CallAsync("put", """{"key": "a", "value": 1}""");
        gateway["store"].IsSendAgain = true;
        var batches = gateway["store"].Batches;
        var call = gateway.CallAsync("put", """{"key": "a", "value": 2}""", timeoutMs: 1_000);

        // If its time ends before it is sent, the call is not executed.
        await Until.TrueAsync(() => gateway["store"].Batches > batches, "the leader has the call");
        await Until.TrueAsync(() => Advance() && call.IsCompleted, "the call has ended");

        var listed = Assert.Single(gateway.Runner.Notable.List());
        Assert.Equal(("put", "outcome-unknown"), (listed.Operation, listed.Failure));
        Assert.True(listed.DurationMs >= 1_000);

        bool Advance()
        {
            gateway.Clock.Advance(500);
            return true;
        }
    }

    [Fact]
    public void SlowCalls_PushNoFailureOut_AndAllAreGoneAfterAnHour()
    {
        var clock = new FakeTimeProvider();
        var calls = new NotableCalls(clock);
        calls.Note("failed", CallStatus.Fault, TimeSpan.Zero);
        for (var i = 0; i < 2 * NotableCalls.CountMax; i++)
        {
            calls.Note("slow", CallStatus.Done, TimeSpan.FromMilliseconds(NotableCall.SlowMsMin));
            calls.Note("quick", CallStatus.Done, TimeSpan.FromMilliseconds(NotableCall.SlowMsMin - 1));
        }

        Assert.Equal(["failed", .. Enumerable.Repeat("slow", NotableCalls.CountMax)], calls.List().Select(static call => call.Operation));
        clock.Advance(TimeSpan.FromHours(1));
        Assert.Empty(calls.List());
    }
}
