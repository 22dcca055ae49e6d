using System.Reflection;
using Csmr.Grains.Administration.Upkeep;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Grains.Silos.Relays;

namespace Csmr.Cluster.Tests.Troubles;

/// <summary>A call that reads a whole state takes long, also through a relay.</summary>
public sealed class RelayLimitTests
{
    [Fact]
    public void Relay_WaitsAsLongAsEachCallBetweenSilos()
    {
        var relay = FindLimit(typeof(IRelayGrain).GetMethod(nameof(IRelayGrain.PassAsync))!);

        // Only its own silo calls a replica grain.
        var calls = typeof(IRelayGrain).Assembly.GetTypes()
            .Where(static type => type.IsInterface && type != typeof(IReplicaGrain))
            .SelectMany(static type => type.GetMethods());

        Assert.NotNull(relay);
        Assert.DoesNotContain(calls, call => FindLimit(call) > relay);
    }

    [Fact]
    public void Upgrade_WaitsForADigest_AsLongAsAVerification() => Assert.Equal(
        FindLimit(typeof(IUpkeepGrain).GetMethod(nameof(IUpkeepGrain.GetDigestAsync))!),
        FindLimit(typeof(IPaxosLogGrain).GetMethod(nameof(IPaxosLogGrain.DigestCutAsync))!));

    private static TimeSpan? FindLimit(MethodInfo call) => call.GetCustomAttribute<ResponseTimeoutAttribute>()?.Timeout;
}
