using Csmr.Cluster.Tests.Gateway;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>A gateway joins a new cluster just while its servers agree to their level.</summary>
public sealed class LateGatewayTests
{
    [Fact]
    public async Task Gateway_ThatHasMissedTheAgreement_HasTheLevelWhenItIsReady()
    {
        var level = new LevelWithoutHandshake();
        var plan = SamplePlan.OfText("""
            {apiVersion: csmr/v3, kind: Composition, metadata: {name: late}, nodes: [n1], services: {store: {machine: kv, f: 0}},
             expose: [store]}
            """);
        await using var cluster = await SiloCluster.StartAdjustedAsync(plan, silo => silo.Name == "gateway-late"
            ? silo with { Further = silo.Further + (builder => builder.Services.AddSingleton<ISiloLevel>(level)) }
            : silo);

        await cluster.StartSiloAsync("gateway-late");
        var view = cluster.ServicesOf("gateway-late").GetRequiredService<Grains.Routing.IClusterView>();
        await Until.TrueAsync(() => view.IsReady, "the gateway is ready");

        Assert.Equal(Levels.Newest, level.Current.Level);
    }

    /// <summary>It ignores what the handshake has heard from each of the two other silos.</summary>
    private sealed class LevelWithoutHandshake : ISiloLevel
    {
        private readonly SiloLevelInMemory _inner = new();
        private int _raises;

        public SiloLevel Current => _inner.Current;

        public bool IsNew => true;

        public void Raise(SiloLevel level) => _inner.Raise(Interlocked.Increment(ref _raises) > 2 ? level : SiloLevel.First);
    }
}
