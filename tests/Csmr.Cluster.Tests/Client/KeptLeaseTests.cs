using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Client;

/// <summary>Locks and registrations that a client holds for as long as it needs them.</summary>
public sealed class KeptLeaseTests(KeptLeaseTests.Shared shared) : IClassFixture<KeptLeaseTests.Shared>
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: locks, version: 1}
        services: {locks: {machine: lock}, instances: {machine: registry}}
        expose: [locks, instances]
        """;

    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);

    [Fact]
    public async Task Lock_IsRenewed_AlsoOverAChangeOfLeaders_AndHeldByOneAtATime()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        await using var client = ClientOf(cluster);
        var locks = client.Service<ILockService>("locks");
        var before = (await locks.AcquireAsync("b", "b", leaseSeconds: 1)).ExpiresAt - TimeSpan.FromSeconds(1);
        var first = await locks.HoldAsync("a", TimeSpan.FromSeconds(20));
        var second = locks.HoldAsync("a", TimeSpan.FromSeconds(10));

        // It has its whole lease from the beginning: a short restart of the cluster does not lose it.
        Assert.True((await locks.QueryAsync("a")).ExpiresAt > before + TimeSpan.FromSeconds(19));
        await cluster.KillSiloAsync(await cluster.LeaderAsync("locks"));
        await Until.TrueAsync(async () => (await locks.QueryAsync("a")).Token == first.Token, "the others answer, and it is held still");
        Assert.False(second.IsCompleted || first.Lost.IsCancellationRequested);
        await first.DisposeAsync();
        Assert.True(first.Lost.IsCancellationRequested);

        await using var held = await second;
        Assert.True(held.Token > first.Token);
        var expiresAt = (await locks.QueryAsync("a")).ExpiresAt;
        await Until.TrueAsync(async () => (await locks.QueryAsync("a")).ExpiresAt > expiresAt + TimeSpan.FromSeconds(5), "it is renewed again and again");
        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Lock_WhoseGroupIsGone_IsSaidToBeLost()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        await using var client = ClientOf(cluster);
        await using var held = await client.Service<ILockService>("locks").HoldAsync("a", Lease);
        await Task.WhenAll(Plans.Nodes.Select(cluster.KillSiloAsync));
        await Until.TrueAsync(() => Task.FromResult(held.Lost.IsCancellationRequested), "another may hold it by now");
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Lock_ThatWasTakenAway_IsSaidToBeLost()
    {
        await using var client = ClientOf(shared.Cluster);
        var locks = client.Service<ILockService>("locks");
        await using var held = await locks.HoldAsync("taken", TimeSpan.FromSeconds(6));
        Assert.True(await locks.ReleaseAsync("taken", (await locks.QueryAsync("taken")).Owner));
        await Until.TrueAsync(() => Task.FromResult(held.Lost.IsCancellationRequested), "it cannot be renewed");

        using var tired = new CancellationTokenSource();
        await using var other = await locks.HoldAsync("taken", Lease);
        var waiting = locks.HoldAsync("taken", Lease, tired.Token);
        await tired.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    /// <summary>Its lease is long: the test would not end if it were not given back.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task Lock_WhoseWaitingWasCancelled_IsFreeForTheNext()
    {
        await using var client = ClientOf(shared.Cluster);
        var locks = client.Service<ILockService>("locks");
        for (var i = 0; i < 5; i++)
        {
            var first = await locks.HoldAsync("cancelled", TimeSpan.FromHours(1));
            Assert.Null(await locks.TryHoldAsync("cancelled", TimeSpan.Zero));
            using var tired = new CancellationTokenSource();
            var second = locks.HoldAsync("cancelled", TimeSpan.FromHours(1), tired.Token);
            Assert.Null(await locks.TryHoldAsync("cancelled", TimeSpan.FromMilliseconds(100 * i)));
            await tired.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
            await first.DisposeAsync();
            await using var next = await locks.TryHoldAsync("cancelled", TimeSpan.FromMinutes(1), TimeSpan.FromHours(1));
            Assert.NotNull(next);
        }
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Lease_ThatNobodyRefersToAnyMore_Ends_AndNotWhileItsTokenIsUsed()
    {
        await using var client = ClientOf(shared.Cluster);
        var locks = client.Service<ILockService>("locks");
        var registry = client.Service<IRegistry>("instances");
        var lost = await LeaveAsync(async () => (await locks.HoldAsync("used", TimeSpan.FromSeconds(15))).Lost);
        await LeaveAsync(async () => (await locks.HoldAsync("forgotten", Lease)).Token);
        await LeaveAsync(async () => (await registry.KeepRegisteredAsync("forgotten", 1, Lease)).Key);
        await Until.CollectedAsync(
            async () => !(await locks.QueryAsync("forgotten")).IsHeld && await registry.FindAsync("forgotten") is null,
            "their leases end");

        // The collections stop all threads, so the lease in use is long. It is the next renewal that shows that it is kept.
        var expiresAt = (await locks.QueryAsync("used")).ExpiresAt;
        await Until.TrueAsync(async () => (await locks.QueryAsync("used")).ExpiresAt > expiresAt, "the lease in use is renewed");
        Assert.False(lost.IsCancellationRequested);

        // Run elsewhere, so that nothing of it is left on this method's stack.
        static Task<T> LeaveAsync<T>(Func<Task<T>> call) => Task.Run(call);
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Registration_IsKept_AlsoWhereItsLeaseWasOver_UntilAnotherHasItsKey()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        await using var client = ClientOf(cluster);
        var registry = client.Service<IRegistry>("instances");
        await using var kept = await registry.KeepRegisteredAsync("a", new { port = 80 }, TimeSpan.FromSeconds(3));
        var first = (await registry.FindAsync("a"))!;
        await cluster.KillSiloAsync(await cluster.LeaderAsync("instances"));
        Assert.True(await registry.UnregisterAsync("a", first.Token));
        await Until.TrueAsync(async () => await registry.FindAsync("a") is { } again && again.Token > first.Token && again.Value.GetProperty("port").GetInt32() == 80, "it is registered again");
        Assert.False(kept.Lost.IsCancellationRequested);

        var successor = await registry.RegisterAsync("a", "another", leaseSeconds: 300);
        await Until.TrueAsync(() => Task.FromResult(kept.Lost.IsCancellationRequested), "it hears of its successor");
        await kept.DisposeAsync();
        Assert.Equal(successor.Token, (await registry.FindAsync("a"))!.Token);

        await using (await registry.KeepRegisteredAsync("b", 1))
        {
            Assert.NotNull(await registry.FindAsync("b"));
        }

        Assert.Null(await registry.FindAsync("b"));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Registration_IsThereAgain_AfterATimeWithoutALeaderThatWasLongerThanItsLease()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        await using var client = ClientOf(cluster);
        var registry = client.Service<IRegistry>("instances");
        await using var kept = await registry.KeepRegisteredAsync("a", 1, Lease);
        await Task.WhenAll(Plans.Nodes.Select(cluster.KillSiloAsync));
        await Task.Delay(2 * Lease); // pause: the lease is to be over
        await Task.WhenAll(Plans.Nodes.Select(cluster.StartSiloAsync));
        await cluster.UntilReadyAsync();
        await Until.TrueAsync(async () => await registry.FindAsync("a") is not null, "it is registered");
        Assert.False(kept.Lost.IsCancellationRequested);
    }

    /// <summary>One cluster for the tests that leave it as it is.</summary>
    public sealed class Shared : IAsyncLifetime
    {
        internal SiloCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));

        public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
    }

    private static CsmrClient ClientOf(SiloCluster cluster) => new(cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>());
}
