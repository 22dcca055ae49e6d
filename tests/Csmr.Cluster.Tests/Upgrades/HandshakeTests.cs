using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Grains.Silos;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.Services;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>A silo that cannot work with those in the cluster ends and says why; one that can, though it differs, is let in.</summary>
public sealed class HandshakeTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>
{
    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task SiloOfAnotherProtocol_DoesNotJoin(int further)
    {
        var (current, oldest) = further > 0
            ? (ProtocolVersion.OfThisProgram.Current + further, ProtocolVersion.OfThisProgram.Current + further)
            : (ProtocolVersion.OfThisProgram.Oldest + further, ProtocolVersion.OfThisProgram.Oldest + further);
        var cluster = healthy.Cluster;
        await cluster.UntilUpgradeAsync(static status => status.IsFinished);

        var refusal = await RefusalAsync(cluster.SettingsOf("stranger"), new ProtocolVersion(current, oldest));

        Assert.Contains($"speaks version {current} of the protocol and understands {oldest} and later", refusal, StringComparison.Ordinal);
        Assert.Contains($"speaks {Levels.Newest} and understands {Levels.Newest} and later", refusal, StringComparison.Ordinal);
        await AssertServesAsync(cluster);
    }

    [Fact]
    public async Task SiloOfTheNextProtocol_ThatUnderstandsThisOne_Joins()
    {
        var cluster = healthy.Cluster;
        await using var newer = SiloNode.Open(With(cluster.SettingsOf("newer"), new ProtocolVersion(ProtocolVersion.OfThisProgram.Current + 1, ProtocolVersion.OfThisProgram.Current)));
        await newer.StartAsync(TestContext.Current.CancellationToken);
        await AssertServesAsync(cluster);
    }

    [Fact]
    public async Task SiloWithOtherSettingsOfAMachine_DoesNotJoin_NorComeBack_AndWithTheRightOnesDoes()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        await cluster.UntilEveryReplicaFollowsAsync("events");
        await cluster.StopSiloAsync("n3");
        var other = cluster.Plan with
        {
            Groups = [.. cluster.Plan.Groups.Select(static group => group.Id.Name == "events" ? group.WithShard(static one => one with { Settings = Limited(one.Definition) }) : group)],
        };

        // By what it keeps beside its data: also where no other silo runs.
        var change = Assert.Throws<StartException>(() => SiloNode.Open(cluster.SettingsOf("n3") with { Plan = other }));
        Assert.Matches("group 'events' was created with entryBytesMax [0-9]+, but now has 17[.]", change.Message);

        // By what the others say.
        var refusal = await RefusalAsync(cluster.SettingsOf("newer") with { Plan = other }, ProtocolVersion.OfThisProgram);
        Assert.Contains("group 'events' is machine log {entryBytesMax: 17", refusal, StringComparison.Ordinal);
        await AssertServesAsync(cluster);
        await cluster.StartSiloAsync("n3");
        await cluster.UntilEqualAsync("events", 3);
    }

    /// <summary>A service that is new in a manifest may be wrong at first: nothing is kept of it before its group is formed.</summary>
    [Fact]
    public async Task SiloWithANewGroup_ThatIsNotFormedYet_ComesBackWithOtherSettingsOfIt()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        var events = cluster.Plan.Groups.First(static group => group.Id.Name == "events");
        var plan = cluster.Plan;
        foreach (var settings in new[] { Limited(events.Definition), events.Shards[0].Settings })
        {
            await cluster.StopSiloAsync("n3");
            cluster.Plan = plan with { Groups = [.. plan.Groups, events.Rename("more").WithShard(one => one with { Settings = settings })] };
            await cluster.StartSiloAsync("n3");
            await cluster.UntilEveryReplicaFollowsAsync("events");
        }
    }

    [Fact]
    public async Task GatewayWithAGroupMore_Joins()
    {
        var cluster = healthy.Cluster;
        var type = ShippedMachines.Catalog.Find("counter")!;
        var more = cluster.Plan.Groups[0].Rename("more").WithShard(_ => ChangedGroups.MakeShard("more", "more", type));
        await using var newer = SiloNode.Open(cluster.SettingsOf("newer") with { Plan = cluster.Plan with { Groups = [.. cluster.Plan.Groups, more] } });
        await newer.StartAsync(TestContext.Current.CancellationToken);
        await AssertServesAsync(cluster);
    }

    private static MachineSettings Limited(MachineDefinition log) =>
        new(log, new Dictionary<string, Value>(StringComparer.Ordinal) { ["entryBytesMax"] = Value.Of(17) });

    private static SiloSettings With(SiloSettings settings, ProtocolVersion version) =>
        settings with
        {
            Further = silo => silo.Services.AddSingleton(version)
                .Configure<GatewayOptions>(static options => options.HandshakeTimeout = TimeSpan.FromSeconds(60)),
        };

    private static async Task<string> RefusalAsync(SiloSettings settings, ProtocolVersion version)
    {
        await using var silo = SiloNode.Open(With(settings, version));
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => silo.StartAsync(TestContext.Current.CancellationToken));
        return Assert.IsType<IncompatibleSiloException>(failure.GetBaseException()).Message;
    }

    private static async Task AssertServesAsync(SiloCluster cluster)
    {
        var reply = await cluster.CallAsync("put", """{"key": "a", "value": 1}""");
        Assert.Equal(CallStatus.Done, reply.Status);
    }
}
