using System.Text;
using Csmr.Client;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>Reads that take an older state (A8).</summary>
public sealed class StaleReadTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>
{
    private const int AnyAge = int.MaxValue;

    [Fact]
    public async Task Read_WhileTheOthersAreGone_SaysHowOldItsStateIs()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
        await cluster.UntilEqualAsync("kv", Plans.Nodes.Length);
        var leader = await cluster.LeaderAsync("kv");
        var last = Plans.Nodes.First(node => node != leader);
        var replica = cluster.ServicesOf("gateway").GetRequiredService<IGrainFactory>().GetGrain<IPaxosLogGrain>(ReplicaKey.Of(last, new GroupId("kv")));
        var nothing = new WireWriter();
        CommandBatch.WriteReads([], nothing);
        await Until.TrueAsync(async () => (await replica.ReadStaleAsync(nothing.ToArray(), AnyAge)).Kind == GroupReplyKind.Answered, "the last replica knows how old its state is");
        await Task.WhenAll(Plans.Nodes.Where(node => node != last).Select(cluster.KillSiloAsync));
        var alone = Environment.TickCount64;

        Assert.Equal(CallStatus.Unavailable, (await cluster.CallAsync("get", """{"key": "a"}""", timeoutMs: 1_000)).Status);
        var (asked, read) = (0L, await ReadAsync(cluster, AnyAge));
        await Until.TrueAsync(
            async () =>
            {
                asked = Environment.TickCount64;
                read = await ReadAsync(cluster, AnyAge);
                return read.Status == CallStatus.Done;
            },
            "the last replica answers");

        Assert.Equal("""{"result":1,"version":1}""", Encoding.UTF8.GetString(read.Body));
        Assert.InRange(read.AgeMs, asked - alone, Environment.TickCount64);
        Assert.Equal(CallStatus.Unavailable, (await ReadAsync(cluster, ageMsMax: 900, timeoutMs: 1_000)).Status);

        // After a start it has heard of no leader: it cannot say how old its state is.
        await cluster.KillSiloAsync(last);
        await cluster.StartSiloAsync(last);
        Assert.Equal(CallStatus.Unavailable, (await ReadAsync(cluster, AnyAge, timeoutMs: 1_000)).Status);
    }

    [Fact]
    public async Task Read_ThatTakesHardlyAnyAge_SeesWhatWasAnsweredBefore()
    {
        var cluster = healthy.Cluster;
        for (var i = 1; i <= 50; i++)
        {
            Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", $$"""{"key": "a", "value": {{i}}}""")).Status);
            var read = await ReadAsync(cluster, ageMsMax: 1);
            Assert.Equal($$"""{"result":{{i}},"version":{{i}}}""", Encoding.UTF8.GetString(read.Body));
        }
    }

    [Fact]
    public async Task Update_WithAMaximumAge_IsRefused()
    {
        var reply = await healthy.Cluster.CallAsync("put", """{"key": "a", "value": 1}""", ageMsMax: 5);
        Assert.Equal((CallStatus.InvalidArgument, Certainty.NotDone, "max-age"), (reply.Status, reply.Certainty, reply.Argument));
    }

    private static Task<InvocationReply> ReadAsync(SiloCluster cluster, int ageMsMax, int timeoutMs = 20_000) =>
        cluster.CallAsync("get", """{"key": "a"}""", timeoutMs: timeoutMs, ageMsMax: ageMsMax);
}
