using System.Net;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.Client;

/// <summary>
/// An application that stops cancels its calls and disposes of its client at once. What was taken for it goes to the next one: leases are so long here that a test would not end
/// if it had to wait for them.
/// </summary>
public sealed class ClosingClientTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: closing, version: 1}
        services: {locks: {machine: lock}, jobs: {machine: queue}, instances: {machine: registry}}
        expose: [locks, jobs, instances]
        """;

    private static readonly TimeSpan Lease = TimeSpan.FromHours(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    [Trait("Long", "silos")]
    public async Task Client_DisposedOfRightAfterItsCallsWereCancelled_LeavesNothingTaken()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        await using var next = await ConnectAsync(cluster);
        var (locks, jobs) = (next.Service<ILockService>("locks"), next.Service<IJobQueue>("jobs"));
        await jobs.EnqueueAsync("q", "work");
        for (var i = 0; i < 10; i++)
        {
            var client = await ConnectAsync(cluster);
            using var stop = new CancellationTokenSource();
            var holding = client.Service<ILockService>("locks").HoldAsync("a", Lease, stop.Token);
            var taking = client.Service<IJobQueue>("jobs").TakeAsync("q", (long)Lease.TotalSeconds, cancellationToken: stop.Token);

            // More of the way is done each time.
            for (var call = 0; call < i / 2; call++)
            {
                await locks.QueryAsync("b");
            }

            await stop.CancelAsync();
            await client.DisposeAsync();
            await ((Task)holding).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await ((Task)taking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Assert.True(holding.IsCompletedSuccessfully || holding.IsCanceled);
            await using var held = await locks.TryHoldAsync("a", Patience);
            Assert.NotNull(held);

            // The program may have got it just before.
            if (taking is { IsCompletedSuccessfully: true, Result: { } mine })
            {
                Assert.True(await jobs.AbandonAsync("q", mine));
                await next.InvokeAsync("redrive", new { queue = "q", job = mine.Job });
            }

            var job = await jobs.TakeAsync("q", options: new CallOptions { WaitWhile = AnswerTag.None, Timeout = Patience });
            Assert.NotNull(job);
            Assert.True(await jobs.CompleteAsync("q", job));
            await jobs.EnqueueAsync("q", "work");
        }
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Client_DisposedOfBeforeItsLeases_GivesThemBack()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        await using var next = await ConnectAsync(cluster);
        var client = await ConnectAsync(cluster);
        var held = await client.Service<ILockService>("locks").HoldAsync("a", Lease);
        var kept = await client.Service<IRegistry>("instances").KeepRegisteredAsync("a", 1, Lease);
        await client.DisposeAsync();
        Assert.True(held.Lost.IsCancellationRequested && kept.Lost.IsCancellationRequested);
        Assert.False((await next.Service<ILockService>("locks").QueryAsync("a")).IsHeld);
        Assert.Null(await next.Service<IRegistry>("instances").FindAsync("a"));
        await held.DisposeAsync();
        await kept.DisposeAsync();
    }

    /// <summary>A program that hears that a lease is lost disposes of it there and then.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Lease_DisposedOfWhereItsLossIsTold_Ends()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        await using var client = await ConnectAsync(cluster);
        var registry = client.Service<IRegistry>("instances");
        var kept = await registry.KeepRegisteredAsync("a", 1, TimeSpan.FromSeconds(10));
        var isEnded = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        kept.Lost.Register(() =>
        {
            var end = kept.DisposeAsync().AsTask();
            isEnded.SetResult(SpinWait.SpinUntil(() => end.IsCompleted, Patience));
        });
        var successor = await registry.RegisterAsync("a", 2, leaseSeconds: 300);

        // With a limit: otherwise only the lease itself would refer to all this, and the garbage collector would take the test.
        Assert.True(await isEnded.Task.WaitAsync(2 * Patience));
        Assert.Equal(successor.Token, (await registry.FindAsync("a"))!.Token);
    }

    private static Task<CsmrClient> ConnectAsync(SiloCluster cluster) => CsmrClient.ConnectAsync(new CsmrClientOptions
    {
        ClusterId = cluster.Plan.Name,
        CloseTimeout = Patience,
        Gateways = [new IPEndPoint(IPAddress.Loopback, cluster.NodeOf("gateway").Settings.GatewayPort)],
    });
}
