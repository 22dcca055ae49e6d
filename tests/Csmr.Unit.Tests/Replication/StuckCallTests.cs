using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Multicast.Resets;
using Csmr.Replication.Paxos;
using Csmr.Services.KeyValue;
using Csmr.TestKit.Multicast;

namespace Csmr.Unit.Tests.Replication;

/// <summary>Group a has a write with group b, which does not answer. The simulation <c>trouble</c> has no limits and no timers.</summary>
public sealed class StuckCallTests
{
    private static readonly GroupId A = new("a");
    private static readonly GroupId B = new("b");
    private static readonly KvMachineType Store = new();

    private long _requests;

    [Theory]
    [InlineData(1, long.MaxValue)]
    [InlineData(100, 1)]
    public void StuckCall_TakesNoRoomFromOtherCalls(int callsMax, long bytesMax)
    {
        var group = MakeGroup(A, new SessionLimits { PendingMax = callsMax, PendingBytesMax = bytesMax });
        PutInAll(group, "held", A, B);
        Assert.Equal(CommandReplyKind.SessionsFull, PutInAll(group, "free", A).Kind);

        Apply(group, new CallsOverdue(group.TimeMs).Pack());

        Assert.Equal(CommandReplyKind.Executed, PutInAll(group, "free", A).Kind);
        Assert.Equal(CommandReply.Blocked(B), PutInAll(group, "held", A));
    }

    [Fact]
    public void DueUpdates_OfStuckKeys_LetLaterOnesPass()
    {
        var group = MakeGroup(A);
        Submit(group, new Command { Invocation = PackPut("held", ttlSeconds: 1) });
        Submit(group, new Command { Invocation = PackPut("later", ttlSeconds: 2) });
        PutInAll(group, "held", A, B);
        Apply(group, new CallsOverdue(group.TimeMs).Pack());

        var due = Assert.Single(group.PackDue(nowMs: 60_000, countMax: 1));

        Assert.Equal("later", group.GetFootprint(due).Items[0].From);
    }

    [Fact]
    public void Reset_TellsAGroupThatHasBegunEmpty_FromOneThatIsOnlyLate()
    {
        var (a, b, empty) = (MakeGroup(A), MakeGroup(B), MakeGroup(B));
        PutInAll(a, "first", A, B);
        Apply(b, a.PackOutgoing(B, 0, int.MaxValue));
        Apply(a, b.PackOutgoing(A, 0, int.MaxValue));
        PutInAll(a, "second", A, B);
        PutInAll(empty, "second", A, B);

        Assert.True(HasForgotten((B, empty), (A, a)));
        Assert.False(HasForgotten((B, b), (A, a)));
        Assert.False(HasForgotten((A, a), (B, empty)));
    }

    private static bool HasForgotten((GroupId Id, ReplicatedMachine State) named, (GroupId Id, ReplicatedMachine State) other)
    {
        var reset = new GroupReset([named.Id], [other.Id]);
        foreach (var (groups, proposal, _) in reset.Look(lastNumber: 0, serving: [named.Id]))
        {
            reset.Take(groups[0], Apply(groups[0] == named.Id ? named.State : other.State, proposal));
        }

        return reset.HasForgotten(named.Id);
    }

    private static ReplicatedMachine MakeGroup(GroupId id, SessionLimits? limits = null)
    {
        var group = new ReplicatedMachine(Store, MachineSettings.Defaults(Store.Definition), limits, id, ListLanguage.Instance);
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, 1);
        group.Apply(new Slot(1), Entry.Read(Entry.Pack(1, raised)), replies: null);
        return group;
    }

    private static byte[] Apply(ReplicatedMachine group, byte[] proposal)
    {
        var replies = new List<byte[]>();
        group.Apply(group.AppliedUpTo.Next, new Entry(1, [proposal]), replies);
        return replies[0];
    }

    private static byte[] PackPut(string key, long ttlSeconds) =>
        TransferOperations.Pack("put", Value.Of(key), Value.OfJson("1"u8.ToArray()), Value.Of(ttlSeconds));

    private CommandReply PutInAll(ReplicatedMachine group, string key, params GroupId[] all)
    {
        var program = ListLanguage.Pack([.. all.Select((_, position) => new ListStep(position, PackPut(key, ttlSeconds: 1), -1))]);
        var command = new Command { Invocation = new MulticastCall(all, program).Pack(), IsComposite = true };
        return Submit(group, command with { SuggestedClock = 100 + _requests, GiveUp = GiveUpRule.UntilPromised });
    }

    private CommandReply Submit(ReplicatedMachine group, Command command)
    {
        var batch = new WireWriter();
        CommandBatch.Write([command with { Id = new RequestId(new SessionId(1, 1), ++_requests), ExpiresAtMs = 60_000 }], batch);
        return CommandBatch.ReadReplies(Apply(group, batch.ToArray()), 1)[0];
    }
}
