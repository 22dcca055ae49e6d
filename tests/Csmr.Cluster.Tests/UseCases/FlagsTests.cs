using Csmr.Cluster.Tests.Changes;
using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.UseCases;

/// <summary>Feature flags that are pushed to clients (<c>docs/use/changes.md</c>).</summary>
[Trait("Long", "system")]
public sealed class FlagsTests
{
    [Fact]
    public async Task Followers_GetEachChangeOnce_OverAFailoverAndAtAnotherGateway()
    {
        await using var sample = await RunningSample.StartForFailoverAsync(Gateway.SamplePlan.OfManifest("flags.yaml"));
        await sample.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        await sample.Cluster.StartSiloAsync("gateway2");
        await using var other = await RestHost.OverAsync(sample.Cluster, "gateway2");
        await SetAsync(0, 1);
        await using var stream = await EventStream.OpenAsync(sample.Rest.Http, "?prefix=shop/");
        await stream.ExpectAsync("reset start", "put shop/share 0", "synced");
        await SetAsync(1, 20);
        await stream.ExpectAsync(Puts(1, 10));
        var tenth = stream.LastId;

        await sample.KillLeaderAsync("flags");
        await SetAsync(21, 20);
        await sample.DoneAsync("put", """{"key": "mail/html", "value": true}""");
        await sample.DoneAsync("put", """{"key": "shop/sale", "value": "on", "ttlSeconds": 1}""");
        string[] rest = [.. Puts(11, 30), "put shop/sale on", "expire shop/sale"];
        await stream.ExpectAsync(rest);
        await using var resumed = await EventStream.OpenAsync(other.Http, "?prefix=shop/", tenth);
        await resumed.ExpectAsync(rest);

        async Task SetAsync(int first, int count)
        {
            foreach (var share in Enumerable.Range(first, count))
            {
                await sample.DoneAsync("put", $$"""{"key": "shop/share", "value": {{share}}}""");
            }
        }

        static IEnumerable<string> Puts(int first, int count) => Enumerable.Range(first, count).Select(static share => $"put shop/share {share}");
    }
}
