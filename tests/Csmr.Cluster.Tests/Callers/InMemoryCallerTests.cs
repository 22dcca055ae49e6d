using Csmr.Calls;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Cluster.Tests.Gateway;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>The cluster in memory keeps the contract, and fails when a test wants it.</summary>
public sealed class InMemoryCallerTests() : CallerContract("memory")
{
    private readonly InMemoryCluster _cluster = InMemoryCluster.FromText(Manifest);

    protected override ICsmrCaller Client => _cluster;

    [Fact]
    public async Task FailNext_FailsTheCallThatItNames()
    {
        var store = _cluster.Service<IKeyValueStore>("api");
        _cluster.FailNext(new CsmrOutcomeUnknownException("time-out"), "put", isExecuted: true);
        _cluster.FailNext(new CsmrUnavailableException("no leader"), "put");
        Assert.Null(await store.GetAsync("a", cancellationToken: Stop));
        await Assert.ThrowsAsync<CsmrOutcomeUnknownException>(() => store.PutAsync("a", 1, cancellationToken: Stop));
        await Assert.ThrowsAsync<CsmrUnavailableException>(() => store.PutAsync("a", 2, cancellationToken: Stop));
        Assert.Equal(1, (await store.GetAsync("a", cancellationToken: Stop))!.As<int>());
    }

    /// <summary>A replica wakes no waiting call then, so a test must not either.</summary>
    [Fact]
    public void Update_ThatSaysItHasChangedNothing_WakesNoWaitingCall()
    {
        var (gateway, tries) = (new MemoryGateway(SamplePlan.OfText(Manifest), TimeProvider.System), 0);
        gateway.Execute(new CallRequest("acquire", """{"key": "door", "owner": "first"}"""u8.ToArray()), ref tries, out var byFirst);
        gateway.Execute(new CallRequest("acquire", """{"key": "door", "owner": "second"}"""u8.ToArray()), ref tries, out var bySecond);
        Assert.Equal((true, false), (byFirst, bySecond));
    }

    [Fact]
    public async Task IsAvailable_False_FailsAllCalls()
    {
        _cluster.IsAvailable = false;
        var failure = await Assert.ThrowsAsync<CsmrUnavailableException>(() => _cluster.InvokeAsync("get", new { key = "a" }, cancellationToken: Stop));
        Assert.Equal(Certainty.NotDone, failure.Certainty);
        _cluster.IsAvailable = true;
        await _cluster.InvokeAsync("get", new { key = "a" }, cancellationToken: Stop);
    }

    /// <summary>A test turns the clock, and a lease ends.</summary>
    [Fact]
    public async Task Time_IsTheOneOfTheTest()
    {
        var time = new TurnedClock();
        var locks = InMemoryCluster.FromText(Manifest, time).Service<ILockService>("api");
        Assert.True((await locks.AcquireAsync("door", "anna", leaseSeconds: 60, cancellationToken: Stop)).IsHeld);
        Assert.False((await locks.AcquireAsync("door", "zoe", cancellationToken: Stop)).IsHeld);
        time.Now = time.Now.AddSeconds(61);
        Assert.True((await locks.AcquireAsync("door", "zoe", cancellationToken: Stop)).IsHeld);
    }

    /// <summary>The client that the application registers is never made, so it connects to nothing.</summary>
    [Fact]
    public async Task Application_UsesTheClusterOfItsTest()
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddCsmrClient(static settings => (settings.ClusterId, settings.Gateways, settings.Service) = ("shop", ["nosuch.invalid:30000"], "api"));
        builder.Services.AddSingleton<ICsmrCaller>(_cluster);
        builder.Services.AddHealthChecks().AddCsmr();
        using var application = builder.Build();
        await application.StartAsync(Stop);
        Assert.Equal(1, await application.Services.GetRequiredService<IKeyValueStore>().PutAsync("a", 1, cancellationToken: Stop));
        _cluster.IsAvailable = false;
        Assert.Equal(HealthStatus.Unhealthy, (await application.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Stop)).Status);
        await application.StopAsync(Stop);
    }

    [Fact]
    public void Manifest_WithAnError_SaysWhere()
    {
        var failure = Assert.Throws<InvalidOperationException>(() => InMemoryCluster.FromText(Manifest.Replace("machine: kv", "machine: kvv", StringComparison.Ordinal)));
        Assert.Contains("manifest.yaml:6", failure.Message, StringComparison.Ordinal);
        Assert.Contains(Path.GetFullPath("nosuch.yaml"), Assert.Throws<InvalidOperationException>(() => InMemoryCluster.FromManifest("nosuch.yaml")).Message, StringComparison.Ordinal);
    }

    private sealed class TurnedClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
