using Csmr.Composition.Plans;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Services.Queues;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>MS4 to MS6 in simulated groups. The keys <c>a</c>, <c>k</c> and <c>x</c> are in three groups.</summary>
public sealed class MessageProgressTests
{
    private readonly PeerCluster _cluster = new(new Random(1), ["h", "p"]);

    [Fact]
    public void Receiver_ThatIsDown_HoldsUpOnlyItsOwnMessages()
    {
        // A sender that has passed its batch on cannot give the delivery up.
        _cluster.IsAlwaysTentative = true;
        _cluster.Groups[0].IsDown = true;
        for (var round = 1; round <= 8; round++)
        {
            Assert.Equal(CommandReplyKind.Executed, _cluster.Execute("order", new { key = "a" }).Kind);
            Assert.Equal(CommandReplyKind.Executed, _cluster.Execute("tell", new { key = "a", to = "k" }).Kind);
            _cluster.Pass(seconds: 1);
            Assert.EndsWith($" {round}", Heard("k", from: "a"), StringComparison.Ordinal);
        }

        Assert.Contains(_cluster.Groups[1].Leader.Pending, static call => !call.IsGivenUp);
        var list = _cluster.Groups[1].Plan.Definition.Find("list-peer")!;
        Assert.False(_cluster.Execute(_cluster.Groups[1].Plan.Id, list, new Value[list.Parameters.Count]).IsNull);
        _cluster.Groups[0].IsDown = false;
        _cluster.Settle();
        Assert.Equal(8, _cluster.Execute("stats", new { queue = "work" }).Outcome!.Fields[0].AsLong());
    }

    [Fact]
    public void Receiver_WhoseKeyIsStuck_HoldsUpNoOtherKeyOfItsGroup()
    {
        _cluster.Groups[3].IsDown = true;
        _cluster.Call("tell-both", new { key = "k", to = "x", isUndone = false });
        _cluster.Pass(seconds: 4);
        Assert.Equal(CommandReplyKind.Blocked, _cluster.Execute("read-peer", new { key = "k" }).Kind);
        _cluster.Execute("tell", new { key = "a", to = "k" });
        _cluster.Execute("tell", new { key = "a", to = "l" });
        _cluster.Pass(seconds: 6);
        Assert.Equal(" 1", Heard("l", from: "a"));
    }

    [Fact]
    public void Outbox_ThatIsFull_RefusesTheCall_AndChangesNothing()
    {
        var order = new { key = "a", chars = 700_000 };
        Assert.Equal(
            [CommandReplyKind.Executed, CommandReplyKind.Executed, CommandReplyKind.OutboxFull],
            Enumerable.Range(0, 3).Select(_ => _cluster.Execute("order", order).Kind).ToArray());
        Assert.Equal(2, _cluster.Read("a")!.Value.GetProperty("jobs").GetInt32());
        Assert.Equal(CommandReplyKind.Executed, _cluster.Execute("order", order with { key = "b" }).Kind);
        Assert.Equal("entity.too-large", _cluster.Execute("order", new { key = "c", count = 2, order.chars }).Outcome!.Code);
    }

    [Fact]
    public void Messages_WithoutEnd_LetCallersIn()
    {
        for (var i = 0; i < 1000; i++)
        {
            _cluster.Execute("echo", new { key = "a", to = "k" });
        }

        var peers = (Csmr.Changes.IFollowableStore)_cluster.Groups[2].Leader.Executor.Locations.Machines.First().Machine;
        _cluster.RunUntil(() => peers.ReadFrom("k").Any(), "the first batch has arrived");
        Assert.InRange(GroupOutboxes.Capture(_cluster.Groups[2].Leader).Measure(0).Count, 1, 256);
        _cluster.Call("tell", new { key = "k", to = "x" });
        _cluster.Pass(seconds: 2);
        Assert.Equal(" 1", Heard("x", from: "k"));
        Assert.False(_cluster.IsQuiet);
    }

    [Fact]
    public void Message_ThatIsRefused_DiesAfterItsRetries_AndLetsLaterOnesPass()
    {
        _cluster.Execute("call", new { key = "a", to = "k", method = "Refuse" });
        _cluster.Execute("tell", new { key = "a", to = "k" });
        _cluster.Pass(seconds: 5);
        Assert.Null(_cluster.Read("k"));
        Assert.Equal(0, Drop());

        _cluster.Settle();
        var dead = Assert.Single(_cluster.ListFailed());
        Assert.Equal((true, 5, "never: Never.", " 1"), (dead.IsDead, dead.Attempts, dead.Reason, Heard("k", from: "a")));
        Assert.Equal(1, Drop());
        Assert.Empty(_cluster.ListFailed());

        long Drop() => _cluster.Execute(_cluster.Groups[1].Plan.Id, MessageOperations.Drop, Value.Of("a"), Value.Null).AsLong();
    }

    [Fact]
    public void Message_WithoutAService_WaitsForAManifestThatHasOne()
    {
        var whole = _cluster.Plan;
        _cluster.Plan = whole with { Receivers = new Dictionary<(string, string), Router>() };
        _cluster.FailOver(_cluster.Groups[1]);
        _cluster.Execute("tell", new { key = "a", to = "k" });
        _cluster.Pass(seconds: 40);
        Assert.Contains("no single service with the machine 'peer'", Assert.Single(_cluster.ListFailed()).Reason, StringComparison.Ordinal);

        _cluster.Plan = whole;
        _cluster.FailOver(_cluster.Groups[1]);
        _cluster.Settle();
        Assert.Equal(" 1", Heard("k", from: "a"));
    }

    [Fact]
    public void Key_WithALongOutbox_Moves()
    {
        // The packed items are no JSON, and these have many brackets.
        _cluster.Plan = _cluster.Plan with { Receivers = new Dictionary<(string, string), Router>() };
        _cluster.FailOver(_cluster.Groups[1]);
        _cluster.Execute("order", new { key = "a[", count = 9000 });
        _cluster.Execute("order", new { key = "a[", count = 9000 });
        _cluster.Pass(seconds: 2);
        _cluster.Move(_cluster.Groups[1].Plan.Id, "", null, _cluster.Groups[2].Plan.Id);
        _cluster.Pass(seconds: 1);
        Assert.Equal([0, 18_000], _cluster.Groups[1..3].Select(static group => GroupOutboxes.Capture(group.Leader).Measure(0).Count));
    }

    [Fact]
    public void Job_AtTheEndOfTwoMessages_HasTheTraceOfTheCall()
    {
        const string Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        var peer = _cluster.Groups[1].Plan.Definition;
        Assert.Equal((true, false), (peer.Find("call")!.KeepsTrace, peer.Find("close")!.KeepsTrace));
        _cluster.Trace = Trace;
        _cluster.Execute("call", new { key = "a", to = "k", method = "Order" });
        _cluster.Trace = null;
        _cluster.Settle();
        var queues = (QueueMachine)_cluster.Groups[0].Leader.Executor.Locations.Machines.First().Machine;
        var work = queues.Open("work");
        Assert.Equal(Trace, work.GetContent(Assert.Single(work.Jobs)).Trace);
    }

    [Fact]
    public void Send_BelowItsLevel_FailsWithTheAdvice()
    {
        var old = new PeerCluster(new Random(1), ["h"], Replay.SendsMessages - 1);
        Assert.Contains("csmr upgrade finish", old.Execute("tell", new { key = "a", to = "k" }).Outcome!.Message, StringComparison.Ordinal);
        Assert.Null(old.Read("a"));
    }

    private string? Heard(string key, string from) => _cluster.Read(key)?.GetProperty("heard").GetProperty(from).GetString();
}
