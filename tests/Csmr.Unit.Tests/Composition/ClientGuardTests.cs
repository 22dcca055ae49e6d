using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;

namespace Csmr.Unit.Tests.Composition;

/// <summary>A typed client tells a null for a guard from an argument that is left out.</summary>
public sealed class ClientGuardTests
{
    private readonly InMemoryCluster _cluster = InMemoryCluster.FromText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: test}
        services:
          store: {machine: kv}
          locks: {machine: lock}
          jobs: {machine: queue}
          cron: {machine: schedule}
          places: {machine: registry}
          dice: {machine: prng}
        expose: [store, locks, jobs, cron, places, dice]
        changes: [store]
        """);

    public interface ISums
    {
        Task AddAsync(string key, long amount, Given<long?> minimum = default);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Store_RefusesNulls()
    {
        var store = _cluster.Service<IKeyValueStore>("store");

        await RefusedAsync("minimum", () => store.AddAsync("a", -5, minimum: null, cancellationToken: Stop));
        await RefusedAsync("maximum", () => store.AddAsync("a", 5, maximum: null, cancellationToken: Stop));
        await RefusedAsync("from", () => store.RangeAsync(from: null, cancellationToken: Stop));
        await RefusedAsync("to", () => store.RangeAsync(to: null, cancellationToken: Stop));
        await RefusedAsync("prefix", () => store.CountAsync(null!, cancellationToken: Stop));
        await RefusedAsync("prefix", () => store.ListAsync(null!, cancellationToken: Stop).ToListAsync(Stop).AsTask());

        Assert.Equal(-5, await store.AddAsync("a", -5, cancellationToken: Stop));
        Assert.Single((await store.RangeAsync(cancellationToken: Stop)).Items);
        Assert.Empty((await store.RangeAsync(to: "a", cancellationToken: Stop)).Items);
    }

    [Fact]
    public async Task Lock_IsNotReleased_ByTheTokenOfAFailedAcquire()
    {
        var locks = _cluster.Service<ILockService>("locks");
        Assert.True((await locks.AcquireAsync("door", cancellationToken: Stop)).IsHeld);
        var failed = await locks.AcquireAsync("door", "ben", cancellationToken: Stop);

        await RefusedAsync("token", () => locks.ReleaseAsync("door", token: failed.Token, cancellationToken: Stop));
        await RefusedAsync("token", () => locks.RenewAsync("door", token: failed.Token, cancellationToken: Stop));
        await RefusedAsync("owner", () => locks.ReleaseAsync("door", null, cancellationToken: Stop));
        await RefusedAsync("owner", () => locks.AcquireAsync("door", null, cancellationToken: Stop));
        await RefusedAsync("owner", () => locks.AcquireAllAsync(["door"], null, cancellationToken: Stop));
        await RefusedAsync("prefix", () => locks.ListAsync(null, cancellationToken: Stop).ToListAsync(Stop).AsTask());

        Assert.Null(Assert.Single(await locks.ListAsync(cancellationToken: Stop).ToListAsync(Stop)).Owner);
        Assert.True(await locks.ReleaseAsync("door", cancellationToken: Stop));
    }

    [Fact]
    public async Task OtherServices_RefuseNulls()
    {
        var jobs = _cluster.Service<IJobQueue>("jobs");
        var schedules = _cluster.Service<ISchedules>("cron");

        await RefusedAsync("id", () => jobs.EnqueueAsync("q", 1, id: null, cancellationToken: Stop));
        Assert.Throws<ArgumentNullException>("Id", static () => new JobOptions { Id = null });
        Assert.Throws<ArgumentNullException>("OrderKey", static () => new JobOptions { OrderKey = null });
        await RefusedAsync("prefix", () => jobs.ListQueuesAsync(null, cancellationToken: Stop).ToListAsync(Stop).AsTask());
        await RefusedAsync("prefix", () => schedules.ListQueuesAsync(null, cancellationToken: Stop).ToListAsync(Stop).AsTask());
        await RefusedAsync("prefix", () => _cluster.Service<IRegistry>("places").ListAsync(null, cancellationToken: Stop));
        await RefusedAsync("bound", () => _cluster.Service<IRandomSource>("dice").NextAsync(null, cancellationToken: Stop));

        Assert.True((await jobs.EnqueueAsync("q", 1, cancellationToken: Stop)).IsNew);
        Assert.True((await jobs.EnqueueAsync("q", 1, cancellationToken: Stop)).IsNew);
    }

    [Fact]
    public async Task Changes_RefuseANullPrefix()
    {
        await RefusedAsync("prefix", () => _cluster.FollowChangesAsync(null, cancellationToken: Stop).FirstAsync(Stop).AsTask());
        var refusal = await Assert.ThrowsAsync<CsmrInvalidCallException>(
            () => _cluster.InvokeAsync("$changes", JsonElement.Parse("""{"prefix":null}"""), null, Stop));

        Assert.Equal("prefix", refusal.Argument);
        Assert.NotNull(await _cluster.FollowChangesAsync(cancellationToken: Stop).FirstAsync(Stop));
    }

    [Fact]
    public async Task OwnInterface_SendsTheNullOfAGivenArgument()
    {
        var sums = _cluster.Service<ISums>("store");

        Assert.Equal("minimum", (await Assert.ThrowsAsync<CsmrInvalidCallException>(() => sums.AddAsync("a", -5, null))).Argument);
        await sums.AddAsync("a", -5);
    }

    private static Task<ArgumentNullException> RefusedAsync(string name, Func<Task> call) =>
        Assert.ThrowsAsync<ArgumentNullException>(name, call);
}
