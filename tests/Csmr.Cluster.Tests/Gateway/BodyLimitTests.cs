using Csmr.Gateway.Hosting;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>What the REST interface lets in is not too large for what lies behind it.</summary>
public sealed class BodyLimitTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>
{
    [Theory]
    [InlineData(false, 16 << 20, 16 << 20)]
    [InlineData(true, 16 << 20, 16 << 20)]
    [InlineData(false, 4096, 1 << 20)]
    public async Task Silo_TakesArgumentsAsLargeAsABody(bool hasReplicas, int bodyBytesMax, int argumentsBytesMax)
    {
        var settings = healthy.Cluster.SettingsOf("spare") with
        {
            Directory = hasReplicas ? healthy.Cluster.DirectoryOf("spare") : null,
            Rest = new RestOptions { BodyBytesMax = bodyBytesMax },
        };
        await using var node = SiloNode.Open(settings);

        Assert.Equal(argumentsBytesMax, node.Host.Services.GetRequiredService<IOptions<GatewayOptions>>().Value.ArgumentsBytesMax);
    }

    [Fact]
    public void Flag_AllowsWhatTheSiloDoes()
    {
        Assert.Equal(16 << 20, CommandLine.Read(["--body-kib", "16384"], static _ => null).Rest.BodyBytesMax);
        Assert.Contains("--body-kib must be a number from 1 to 16384", Assert.Throws<StartException>(static () => CommandLine.Read(["--body-kib", "16385"], static _ => null)).Message, StringComparison.Ordinal);
    }
}
