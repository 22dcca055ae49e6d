using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Replication.Paxos;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>MS6, and MS8 to MS10: what slow and failing messages cost, and what a lost sender does to its receiver.</summary>
public sealed class MessageWorkTests
{
    private readonly PeerCluster _cluster = new(new Random(1), ["h", "p"]);

    [Fact]
    public void SlowMessages_AfterQuickOnes_AreSpreadOverEntries_AndNoneFails()
    {
        _cluster.Execute("burden", new { key = "a", to = "k", millions = 1, count = 300 });
        _cluster.Settle();
        _cluster.Execute("burden", new { key = "a", to = "k", millions = 300, count = 40 });

        var most = 0;
        var done = 300;
        _cluster.RunUntil(IsDone, "all messages have arrived");

        Assert.Equal(4, most);
        Assert.Empty(_cluster.ListFailed());
        Array.ForEach(_cluster.Groups, static group => group.Restart());

        bool IsDone()
        {
            var before = done;
            done = _cluster.CountCoins();
            most = Math.Max(most, done - before);
            return done == 340;
        }
    }

    [Fact]
    public void EndlessMessages_FailOneInAnEntry()
    {
        for (var key = 0; key < 12; key++)
        {
            _cluster.Execute("burden", new { key = "a", to = $"k{key}", millions = 0 });
        }

        _cluster.RunUntil(() => _cluster.ListFailed().Length > 0, "a message has failed");

        Assert.StartsWith("entity.too-long", Assert.Single(_cluster.ListFailed()).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Replay.SendsMessages, 10)]
    [InlineData(Replay.BoundsDeliveries, 4)]
    public void SlowLaterCalls_BeyondTheStepsOfTheirEntry_StayDueWithoutAFailure(int level, int executed)
    {
        var cluster = new PeerCluster(new Random(1), ["h"], level);
        var group = cluster.Groups[1];
        for (var key = 0; key < 10; key++)
        {
            cluster.Execute("work-later", new { key = $"a{key}", millions = 300 });
        }

        RunDueCalls(cluster, group);

        Assert.Equal(executed, cluster.CountCoins());
        Assert.Equal(10 - executed, group.Leader.PackDue(cluster.NowMs, 100).Length);
        Assert.Equal(0, GroupOutboxes.Capture(group.Leader).FailingCalls);
    }

    [Fact]
    public void LaterCall_ThatFails_IsCounted_AlsoAfterARestart()
    {
        var group = _cluster.Groups[1];
        _cluster.Execute("work-later", new { key = "a", millions = 0 });
        RunDueCalls(_cluster, group);
        group.Restart();

        Assert.Equal(1, GroupOutboxes.Capture(group.Leader).FailingCalls);
    }

    [Fact]
    public void Retries_ForAFullQueue_WriteOnlyTheFailedMessage_AndKeepNoBatch()
    {
        Assert.True(_cluster.Execute("configure-queue", new { queue = "work", jobsMax = 1 }).Outcome!.IsDone);
        _cluster.Execute("order", new { key = "a", count = 50, chars = 10_000 });
        _cluster.RunUntil(() => _cluster.ListFailed().Length > 0, "the queue is full");
        Assert.InRange(_cluster.Groups[1].Leader.KeptBytes, 0, 9_999);
        var before = _cluster.Groups[0].LogBytes;

        _cluster.RunUntil(() => _cluster.ListFailed()[0].Attempts == 4, "three retries");

        // The channels of this simulation send a message several times.
        Assert.InRange(_cluster.Groups[0].LogBytes - before, 30_000, 300_000);
    }

    [Fact]
    public void RefusedMessages_HoweverMany_HoldUpTheirLineOnce()
    {
        var sentAtMs = _cluster.NowMs;
        for (var i = 0; i < 300; i++)
        {
            _cluster.Execute("call", new { key = "a", to = "k", method = "Refuse" });
        }

        _cluster.Execute("tell", new { key = "a", to = "k" });
        _cluster.Settle();

        Assert.InRange(_cluster.NowMs - sentAtMs, 15_000, 22_000);
        Assert.Equal(300, _cluster.ListFailed().Count(static one => one.IsDead));
        Assert.NotNull(_cluster.Read("k"));
    }

    [Fact]
    public void Message_ThatHasWaitedForItsGroup_GetsARetry()
    {
        _cluster.Groups[2].IsDown = true;
        _cluster.Execute("call", new { key = "a", to = "k", method = "Refuse" });
        _cluster.Pass(seconds: 20);
        _cluster.Groups[2].IsDown = false;
        _cluster.Settle();

        Assert.Equal(2, Assert.Single(_cluster.ListFailed()).Attempts);
    }

    /// <summary>The sender is lost after each number of steps, so at each point of a delivery.</summary>
    [Fact]
    public void Receiver_WhoseSenderIsLost_GoesOn_AndGetsEachMessageOnceAfterItsReturn() => LoseTheSender(channelBytesMax: int.MaxValue);

    /// <summary>Each message between the groups travels alone, so the receiver may have only one of the two lines.</summary>
    [Fact]
    public void Receiver_WhoseSenderIsLostWithinABatch_GoesOn() => LoseTheSender(channelBytesMax: 1);

    private static void LoseTheSender(int channelBytesMax)
    {
        var waits = 0;
        for (var steps = 0; steps < 60; steps++)
        {
            var cluster = new PeerCluster(new Random(steps), ["h", "p"]) { ChannelBytesMax = channelBytesMax };
            cluster.Execute("tell", new { key = "a", to = "k" });
            cluster.Execute("tell", new { key = "b", to = "k" });
            cluster.Execute("order", new { key = "a" });
            var left = steps;
            cluster.RunUntil(() => left-- == 0, "the sender is lost");
            cluster.Groups[1].IsDown = true;
            cluster.Pass(seconds: 1);
            var begunMs = cluster.NowMs;

            Assert.Equal(CommandReplyKind.Executed, cluster.Await("close", new { key = "k", isClosed = false }, seconds: 3));
            Assert.Equal(CommandReplyKind.Executed, cluster.Await("take", new { queue = "other" }, seconds: 3));
            Assert.Equal(CommandReplyKind.Executed, cluster.Await("stats", new { queue = "work" }, seconds: 3));
            waits += cluster.NowMs > begunMs ? 1 : 0;

            cluster.Groups[1].IsDown = false;
            cluster.Settle();
            Assert.Equal("""{"a":" 1","b":" 1"}""", $"{cluster.Read("k")!.Value.GetProperty("heard")}");
            Assert.Equal(1, cluster.Execute("stats", new { queue = "work" }).Outcome!.Fields[0].AsLong());
        }

        Assert.InRange(waits, 3, 60);
    }

    private static void RunDueCalls(PeerCluster cluster, PeerGroup group)
    {
        cluster.NowMs++;
        var commands = group.Leader.PackDue(cluster.NowMs, 100).Select((due, at) =>
            new Command(new RequestId(new SessionId(2, (ulong)at), 1, 0), cluster.NowMs + 1000, 0, IsCallerSession: false, due));
        group.Apply(new Entry(cluster.NowMs, [.. commands.Select(static command => FollowedGroup.Pack(command))]));
    }
}
