using Csmr.Replication.Machine;
using Csmr.Replication.Messages;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>MS5 and MS7: outboxes that are full. The keys <c>a</c>, <c>k</c> and <c>x</c> are in three groups.</summary>
public sealed class MessageRoomTests
{
    private const int Chars = 200_000;

    private readonly PeerCluster _cluster = new(new Random(1), ["h", "p"]);

    [Fact]
    public void Outboxes_ThatAreFullForEachOther_BecomeEmpty()
    {
        var accepted = Fill("a", to: "k", hops: 3) + Fill("k", to: "a", hops: 3);

        _cluster.Settle();

        Assert.Equal(accepted, _cluster.CountCoins());
    }

    [Fact]
    public void Receiver_ThatIsDown_TakesNoRoomOfOthers()
    {
        _cluster.Groups[2].IsDown = true;
        Fill("a", to: "k", hops: 1);

        Assert.Equal(CommandReplyKind.Executed, _cluster.Execute("order", new { key = "a", chars = Chars }).Kind);
        Assert.Equal(CommandReplyKind.Executed, Bounce("a", to: "x", hops: 1));
        Assert.Equal(CommandReplyKind.OutboxFull, Bounce("a", to: "k", hops: 1));
        _cluster.CheckIndexes();
    }

    [Fact]
    public void ManyReceivers_ThatAreDown_FillOnlyTheShareOfTheirMachine()
    {
        _cluster.Groups[2].IsDown = true;
        var accepted = Enumerable.Range(0, 30).Count(key => Bounce("a", $"k{key}", hops: 1) == CommandReplyKind.Executed);

        Assert.Equal(16, accepted);
        Assert.Equal(CommandReplyKind.Executed, _cluster.Execute("order", new { key = "a", chars = Chars }).Kind);
    }

    /// <summary>The shares are rows too, which a replica on disk must keep over its snapshots and restarts.</summary>
    [Fact]
    public void Shares_AtAReplicaOnDisk_RefuseTheSameCalls()
    {
        _cluster.Groups[1].AddReplicaOnDisk(seed: 1);
        _cluster.Groups[2].IsDown = true;
        var kinds = new List<CommandReplyKind>();
        for (var call = 0; call < 200; call++)
        {
            kinds.Add(Bounce("a", to: call % 20 == 0 ? $"k{call}" : "k", hops: 1));
            _cluster.Execute("order-later", new { key = $"b{call % 7}", chars = 1 });
        }

        Assert.Equal([CommandReplyKind.Executed, CommandReplyKind.OutboxFull], kinds[100..].Distinct());
    }

    /// <summary>Each message from x makes k add a job, but the queue is down.</summary>
    [Fact]
    public void Chain_WhoseEndIsDown_RefusesItsCallers()
    {
        _cluster.Groups[0].IsDown = true;
        var kinds = new List<CommandReplyKind>();
        for (var second = 0; second < 20; second++)
        {
            kinds.AddRange(Enumerable.Range(0, 6).Select(_ => _cluster.Execute("forward", new { key = "x", to = "k", chars = 60_000 }).Kind));
            _cluster.Pass(seconds: 1);
        }

        Assert.Equal(CommandReplyKind.OutboxFull, kinds[^1]);
        Assert.Equal(34, CountWaiting(group: 2));
        _cluster.Groups[0].IsDown = false;
        _cluster.Settle();
        var jobs = _cluster.Execute("stats", new { queue = "work" }).Outcome!.Fields[0].AsLong();
        Assert.Equal(kinds.Count(static kind => kind == CommandReplyKind.Executed), jobs);
    }

    /// <summary>These jobs are too large for their queue.</summary>
    [Fact]
    public void DeadMessages_ThatFillAnOutbox_RefuseCallers_ButNoDelivery()
    {
        _cluster.Execute("order", new { key = "k", count = 5, chars = Chars });
        _cluster.Execute("order", new { key = "k", count = 5, chars = Chars });
        _cluster.Settle();
        Assert.Equal(CommandReplyKind.OutboxFull, _cluster.Execute("order", new { key = "k", count = 2, chars = 60_000 }).Kind);

        _cluster.Execute("forward", new { key = "x", to = "k", chars = 60_000 });
        _cluster.Execute("forward", new { key = "x", to = "k", chars = 60_000 });
        _cluster.Settle();

        Assert.Equal(2, _cluster.Execute("stats", new { queue = "work" }).Outcome!.Fields[0].AsLong());
    }

    [Fact]
    public void WaitingMessages_AreListedAndDropped_AlsoBesideAStuckDelivery()
    {
        _cluster.Groups[2].IsDown = true;
        _cluster.Groups[3].IsDown = true;
        foreach (var (key, to) in new[] { ("b", "k"), ("a", "x"), ("a", "k"), ("a", "x"), ("a", "k") })
        {
            _cluster.Execute("tell", new { key, to });
        }

        _cluster.Pass(seconds: 5);
        var firsts = ListWaiting("", 0);
        Assert.Equal(["a x", "a k", "b k"], firsts.Select(static one => $"{one.Sender} {one.Receiver}"));
        Assert.Equal(firsts.Skip(1), ListWaiting("a", firsts[0].Number));
        Assert.Equal(2, Drop(Value.Null, Value.Of("k")));
        Assert.Equal(1, Drop(Value.Of(firsts[0].Number), Value.Null));
        Assert.Equal(2, CountWaiting(group: 1));

        long Drop(Value number, Value receiver) =>
            _cluster.Execute(_cluster.Groups[1].Plan.Id, MessageOperations.DropWaiting, Value.Of("a"), number, receiver).AsLong();
    }

    /// <summary>FS1. In JSON, <c>false</c> is longer than <c>true</c>.</summary>
    [Fact]
    public void Calls_OfAFullGroup_AreExecutedOnlyIfTheyAddNothing()
    {
        _cluster.Execute("tell", new { key = "a", to = "k" });
        _cluster.Settle();
        _cluster.IsFull = true;

        Assert.Equal(CommandReplyKind.OutboxFull, _cluster.Execute("close", new { key = "b", isClosed = true }).Kind);
        Assert.Equal(CommandReplyKind.OutboxFull, _cluster.Execute("order", new { key = "a" }).Kind);
        Assert.Equal(CommandReplyKind.OutboxFull, _cluster.Execute("order-later", new { key = "a", chars = 1 }).Kind);
        Assert.Equal(CommandReplyKind.Executed, _cluster.Execute("close", new { key = "a", isClosed = true }).Kind);
        Assert.Equal(CommandReplyKind.OutboxFull, _cluster.Execute("close", new { key = "a", isClosed = false }).Kind);
        Assert.Null(_cluster.Read("b"));
        Assert.Equal(0, CountWaiting(group: 1));
    }

    [Fact]
    public void LaterCall_ThatLacksRoom_IsTriedEachMinute()
    {
        _cluster.Execute("order-later", new { key = "a", chars = 1000 });
        _cluster.IsFull = true;
        for (var tries = 0; tries < 20; tries++)
        {
            _cluster.NowMs += 64_000;
            Assert.Equal(1, RunDueCalls());
        }

        _cluster.IsFull = false;
        _cluster.NowMs += 64_000;
        Assert.Equal(1, RunDueCalls());
        Assert.Equal(1, CountWaiting(group: 1));
    }

    private int RunDueCalls()
    {
        var group = _cluster.Groups[1];
        var due = group.Leader.Executor.Locations.Machines.SelectMany(one => ((ITimedStateMachine)one.Machine).FindDue(_cluster.NowMs)).ToList();
        due.ForEach(call => _cluster.Execute(group.Plan.Id, call.Operation, call[0], call[1]));
        return due.Count;
    }

    private IReadOnlyList<FailedMessage> ListWaiting(string key, long number)
    {
        var group = _cluster.Groups[1].Plan.Id;
        Value[] query = [Value.Of(group.Name), Value.Of(key), Value.Of(number), Value.Of(100)];
        return OutboxPage.Read(_cluster.Execute(group, MessageOperations.ListWaiting, query)).Failed;
    }

    private long CountWaiting(int group) => GroupOutboxes.Capture(_cluster.Groups[group].Leader).Measure(0).Count;

    private CommandReplyKind Bounce(string key, string to, int hops) => _cluster.Execute("bounce", new { key, to, hops, chars = Chars }).Kind;

    private int Fill(string key, string to, int hops) =>
        Enumerable.Range(0, 20).Count(_ => Bounce(key, to, hops) == CommandReplyKind.Executed);
}
