using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>Machines whose wall clocks disagree by days serve all the same: expiry goes by the group's time.</summary>
public sealed class ClockTests
{
    private static readonly TimeSpan TwoDays = TimeSpan.FromDays(2);

    [Theory]
    [Trait("Long", "system")]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task GatewaysClockIsDaysOff_CallsWithAndWithoutKeyAreExecutedOnce(int sign)
    {
        await using var cluster = await SiloCluster.StartAsync(
            Plans.Store(), clock: name => name == "gateway" ? new WrongClock(TwoDays * sign) : TimeProvider.System);

        var plain = await cluster.CallAsync("put", """{"key": "a", "value": 1}""");
        var first = await cluster.CallAsync("put", """{"key": "b", "value": 2}""", key: "once");
        var again = await cluster.CallAsync("put", """{"key": "b", "value": 2}""", key: "once");
        Assert.Equal(CallStatus.Done, plain.Status);
        Assert.Equal((CallStatus.Done, false), (first.Status, first.IsReplayed));
        Assert.Equal((CallStatus.Done, true), (again.Status, again.IsReplayed));
        Assert.Equal(first.Body, again.Body);
    }

    /// <summary>So it is too where the caller's clock is right and all replicas have started with a wrong one: a group comes back from that by 1/64 only.</summary>
    [Theory]
    [Trait("Long", "system")]
    [InlineData(-10)]
    [InlineData(2 * 24 * 60)]
    public async Task CallersClockIsOff_CallsOfSessionsAreExecutedOnce(int minutes)
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store());
        var proxy = cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>().GetGrain<IProxyGrain>(0);
        var versions = new List<long>();
        foreach (var operation in new[] { "put", "record", "record-atomic" })
        {
            await using var client = new CsmrClient(proxy, TimeSpan.FromSeconds(20), new WrongClock(TimeSpan.FromMinutes(minutes)));
            var session = client.NewSession();
            versions.Add((await session.InvokeAsync(operation, new { key = "a", value = 1 })).Field("version").GetInt64());
            versions.Add((await session.InvokeAsync(operation, new { key = "a", value = 2 })).Field("version").GetInt64());
        }

        Assert.Equal([1L, 2L, 3L, 4L, 5L, 6L], versions);
    }

    /// <summary>What one group has done must not be done again because the next one refuses the rest.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task OneGroupsClockIsOff_ACallThatItAloneTakesIsOfUnknownOutcome_TheNextOneIsDone()
    {
        var behind = new WrongClock(TimeSpan.FromHours(-1));
        await using var cluster = await SiloCluster.StartAsync(
            Plans.Place(Plans.Place(Plans.Store(), "kv", "n3"), "events", "n1"), clock: name => name == "n3" ? behind : TimeProvider.System);
        var proxy = cluster.ServicesOf("gateway").GetRequiredService<IClusterClient>().GetGrain<IProxyGrain>(0);
        await using var client = new CsmrClient(proxy, TimeSpan.FromSeconds(20), behind);
        var session = client.NewSession();
        var thrown = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => session.InvokeAsync("record", new { key = "a", value = 1 }));
        Assert.Equal((CallStatus.Expired, Certainty.Unknown), (thrown.Status, thrown.Certainty));
        Assert.Equal(2, (await session.InvokeAsync("record", new { key = "a", value = 2 })).Field("version").GetInt64());
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task LeaderWithAClockDaysAheadTakesOver_KeysAreStillKnown()
    {
        var wrong = new WrongClock(TimeSpan.Zero);
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store(), clock: name => name == "gateway" ? TimeProvider.System : wrong);
        var first = await cluster.CallAsync("append", """{"entry": 1}""", key: "once");
        wrong.Ahead = TwoDays;
        await cluster.StopSiloAsync(await cluster.LeaderAsync("events"));

        var again = await cluster.CallAsync("append", """{"entry": 1}""", key: "once");
        Assert.Equal(CallStatus.Done, again.Status);
        Assert.Equal(first.Body, again.Body);

        // The entry is there once.
        var next = await cluster.CallAsync("append", """{"entry": 2}""");
        Assert.Equal(GetEndpoint(first) + 1, GetEndpoint(next));

        static long GetEndpoint(InvocationReply reply) => JsonElement.Parse(reply.Body).GetProperty("result").GetInt64();
    }

    [Fact]
    public async Task CallerNamesAnExpiryOfAnotherTime_IsRefusedAndNotExecuted()
    {
        await using var cluster = await SiloCluster.StartAsync(Plans.Store());
        var reply = await cluster.Invoker.InvokeAsync(new InvocationRequest
        {
            Operation = "put",
            Arguments = Encoding.UTF8.GetBytes("""{"key": "a", "value": 1}"""),
            IdempotencyKey = "late",
            ExpiresAtMs = (DateTimeOffset.UtcNow - TwoDays).ToUnixTimeMilliseconds(),
        });
        Assert.Equal(CallStatus.Expired, reply.Status);
        var get = await cluster.CallAsync("get", """{"key": "a"}""");
        Assert.Equal("""{"result":null,"version":null}""", Encoding.UTF8.GetString(get.Body));
    }

    /// <summary>Orleans gives a silo five minutes to join. By the others' clocks, one that has just started had had them already, and was declared dead.</summary>
    [Fact]
    [Trait("Long", "system")]
    public async Task OthersClocksAreDaysAhead_ASiloThatIsStillJoiningIsLeftAlone()
    {
        var wrong = new WrongClock(TimeSpan.Zero);
        await using var cluster = await SiloCluster.StartAsync(Plans.Store(), clock: _ => wrong);
        wrong.Ahead = TwoDays;
        var membership = cluster.ServicesOf("gateway").GetRequiredService<IClusterMembershipService>();
        var seen = SiloStatus.None;
        await using var another = SiloNode.Open(cluster.SettingsOf("another") with
        {
            Further = silo => silo.AddStartupTask(
                async (_, cancellation) =>
                {
                    await Until.TrueAsync(() => StatusOfAnother() != SiloStatus.None, "the others see the silo that joins");
                    await Task.Delay(TimeSpan.FromSeconds(2), cancellation); // pause: for what they do about it
                    seen = StatusOfAnother();
                },
                ServiceLifecycleStage.ApplicationServices),
        });
        await another.StartAsync(TestContext.Current.CancellationToken);
        Assert.Equal(SiloStatus.Joining, seen);

        SiloStatus StatusOfAnother() =>
            membership.CurrentSnapshot.Members.Values.FirstOrDefault(static member => member.Name == "another")?.Status ?? SiloStatus.None;
    }

    private sealed class WrongClock(TimeSpan ahead) : TimeProvider
    {
        public TimeSpan Ahead { get; set; } = ahead;

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;
    }
}
