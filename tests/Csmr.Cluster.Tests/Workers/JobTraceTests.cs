using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Troubles;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Grains.Moves;

namespace Csmr.Cluster.Tests.Workers;

/// <summary>A job keeps the trace of its call, outside its body and outside the request that an idempotency key names.</summary>
public sealed class JobTraceTests
{
    private const string Trace = "5ca1ab1e5ca1ab1e5ca1ab1e5ca1ab1e";

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: office}
        nodes: [n1, n2, n3]
        services:
          jobs: {machine: queue, spares: 1}
          store: {machine: kv}
        compose:
          movable:
            add: [{from: jobs, except: [queues]}]
          work:
            extend: movable
            operations:
              order:
                steps:
                  - {id: counted, call: store.add, with: {key: orders, amount: 1}}
                  - {id: job, call: jobs.enqueue, with: {queue: mail, body: $counted.value}}
                return: $job.job
              take-in-vain:
                steps:
                  - {id: taken, call: jobs.take, with: {queue: mail}, require: {equals: [$taken.job, 0]}}
        expose: [work]
        """;

    [Theory]
    [InlineData($"00-{Trace}-00c0ffee00c0ffee-01", true)]
    [InlineData("no trace", false)]
    public async Task Job_KeepsAValidTrace(string parent, bool isKept)
    {
        using var gateway = new ClockedGateway(Manifest, new GatewayOptions());
        gateway.Start.End();
        await gateway.FindLeadersAsync();

        var request = new InvocationRequest { Operation = "enqueue", Arguments = """{"queue": "mail", "body": 1}"""u8.ToArray() };
        Assert.Equal(CallStatus.Done, (await gateway.Runner.InvokeAsync(request with { TraceParent = parent }, null, default)).Status);

        var answer = await gateway.CallAsync("job-trace", """{"queue": "mail", "job": 1}""");
        Assert.Equal(CallStatus.Done, answer.Status);
        Assert.Equal(isKept, Encoding.UTF8.GetString(answer.Body).Contains(Trace, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Handler_ContinuesTheFirstTry_AfterARollbackARestoreAndAMove()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        await using var client = new CsmrClient(cluster.Get<IClusterClient>());
        foreach (var trace in (string[])[Trace, new('7', 32)])
        {
            using var request = new Activity("request").SetParentId($"00-{trace}-00c0ffee00c0ffee-01").Start();
            Assert.Equal(1, (await client.InvokeAsync("order", null, new CallOptions { IdempotencyKey = "one" })).ResultAs<long>());
        }

        await Assert.ThrowsAsync<CsmrRefusedException>(() => client.InvokeAsync("take-in-vain"));
        var checkpoint = await cluster.CheckpointAsync();
        Assert.Null((await cluster.EndAsync(cluster.Get<ICheckpoints>().Restore(checkpoint.Checkpoint!, null, null))).Error);
        var move = cluster.Get<IKeyMoves>().Move(new GroupId("jobs"), "k", null, new GroupId("jobs.spare0"));
        Assert.Null((await cluster.EndAsync(move)).Error);
        await cluster.UntilEqualAsync("jobs.spare0", 3);

        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == "Csmr.Client",
            Sample = static (ref options) => options.Name == "csmr.client.process" ? ActivitySamplingResult.AllData : default,
        };
        ActivitySource.AddActivityListener(listener);
        var handled = new ConcurrentQueue<string>();
        await using var application = await HandlerApplication.WorkAsync<int>(client, (job, _) =>
        {
            handled.Enqueue($"{job.Body} {Activity.Current?.TraceId}");
            return Task.CompletedTask;
        });
        await Until.TrueAsync(() => !handled.IsEmpty, "the handler runs");
        Assert.Equal([$"1 {Trace}"], handled);
    }
}
