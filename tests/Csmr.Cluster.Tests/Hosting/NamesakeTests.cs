using Csmr.Client;
using Csmr.Grains.Hosting;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Grains.Routing;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>Two silos of one name.</summary>
public sealed class NamesakeTests
{
    [Theory]
    [Trait("Long", "silos")]
    [InlineData("n2", false)]
    [InlineData("n2", true)]
    [InlineData("gateway", false)]
    public async Task Silo_WhoseNameARunningSiloHas_DoesNotJoin_AndTheOtherOneGoesOn(string name, bool isOtherSlow)
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store());
        await cluster.UntilEveryReplicaFollowsAsync("kv");
        var other = cluster.NodeOf(name).Host.Services;
        var place = other.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint;
        var settings = SecondOf(cluster, name);
        if (isOtherSlow)
        {
            settings = settings with { Further = settings.Further + (static silo => silo.AddOutgoingGrainCallFilter<LateFirstAnswer>()) };
        }

        await using (var second = SiloNode.Open(settings))
        {
            var refusal = await Assert.ThrowsAnyAsync<Exception>(() => second.StartAsync(TestContext.Current.CancellationToken));
            Assert.Contains($"Server {name} runs already, at {place}", Assert.IsType<IncompatibleSiloException>(refusal.GetBaseException()).Message, StringComparison.Ordinal);
        }

        Assert.False(other.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        await cluster.UntilEveryReplicaFollowsAsync("kv");
        var reply = await cluster.CallAsync("put", """{"key": "a", "value": 1}""");
        Assert.Equal(CallStatus.Done, reply.Status);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Silo_WhoseNamesakeDoesNotAnswer_TakesItsPlace()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), static silo => silo.AddIncomingGrainCallFilter<SilentSilo>());
        var older = cluster.NodeOf("gateway");
        var lifetime = older.Host.Services.GetRequiredService<IHostApplicationLifetime>();
        var generation = older.Host.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress.Generation;

        // Generations are seconds: the newer one must not start in the same one.
        await Until.TrueAsync(() => SiloAddress.AllocateNewGeneration() > generation, "the next second begins");
        await using var newer = SiloNode.Open(SecondOf(cluster, "gateway"));
        await newer.StartAsync(TestContext.Current.CancellationToken);

        await Until.TrueAsync(() => lifetime.ApplicationStopping.IsCancellationRequested, "the older silo stops itself");
        var request = new InvocationRequest { Operation = "put", Arguments = """{"key": "a", "value": 1}"""u8.ToArray() };
        var reply = await newer.Host.Services.GetRequiredService<IInvoker>().InvokeAsync(request, cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal(CallStatus.Done, reply.Status);
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task Silo_WithTheDataOfItsName_TakesThePlaceOfOneWithout()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store());
        await cluster.UntilEveryReplicaFollowsAsync("kv");
        await cluster.StopSiloAsync("n2");
        await using var empty = SiloNode.Open(SecondOf(cluster, "n2"));
        await empty.StartAsync(TestContext.Current.CancellationToken);
        var generation = empty.Host.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress.Generation;
        await Until.TrueAsync(() => SiloAddress.AllocateNewGeneration() > generation, "the next second begins");

        await cluster.StartSiloAsync("n2");
        var reason = empty.Host.Services.GetRequiredService<StopReason>();
        await Until.TrueAsync(() => reason.Text is not null, "the empty silo stops itself");
        Assert.StartsWith("a newer server with its name has joined", reason.Text, StringComparison.Ordinal);
        await cluster.UntilEveryReplicaFollowsAsync("kv");
    }

    // The running one has its directories yet.
    private static SiloSettings SecondOf(SiloCluster cluster, string name) => cluster.SettingsOf(name) with
    {
        Directory = name == "gateway" ? null : cluster.DirectoryOf($"{name}-second"),
        CheckpointDirectory = null,
    };

    /// <summary>The first answer of another silo never comes, as if that silo stood still for a while.</summary>
    private sealed class LateFirstAnswer : IOutgoingGrainCallFilter
    {
        private int _calls;

        public Task Invoke(IOutgoingGrainCallContext context) =>
            context.TargetId.Type.ToString() == "csmr-silo" && Interlocked.Increment(ref _calls) == 1
                ? new TaskCompletionSource().Task
                : context.Invoke();
    }

    /// <summary>A gateway that answers nobody who asks it by its address.</summary>
    private sealed class SilentSilo(ILocalSiloDetails self, IHostApplicationLifetime lifetime) : IIncomingGrainCallFilter
    {
        public Task Invoke(IIncomingGrainCallContext context) =>
            self.Name == "gateway" && context.TargetId.Type.ToString() == "csmr-silo" && context.TargetId.Key.ToString()!.Contains('@', StringComparison.Ordinal)
                ? new TaskCompletionSource().Task.WaitAsync(lifetime.ApplicationStopping)
                : context.Invoke();
    }
}
