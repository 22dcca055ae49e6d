using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Services.KeyValue;

namespace Csmr.Unit.Tests.Replication;

/// <summary>R11: a group that gets the data of a checkpoint refuses the requests that its source had got.</summary>
public sealed class KnownRequestTests
{
    private const long NowMs = 1_000;
    private const long ExpiresAtMs = 100_000;

    private static readonly SessionId Gateway = new((ulong)GatewayMark.Bits << 32, 1);

    private long _sequence;

    [Fact]
    public void Retry_OfAnIdempotencyKey_IsRefusedInEachStep_UntilItExpires()
    {
        var source = Start();
        Apply(source, Add(session: 1));
        var target = Start();

        Bring(Cut(source), target);

        foreach (var replica in (ReplicatedMachine[])[Copy(target), target])
        {
            Assert.Equal(CommandReplyKind.Superseded, Apply(replica, Add(session: 1, step: 3)).Kind);
            Assert.Equal(CommandReplyKind.Executed, Apply(replica, Add(session: 2)).Kind);
            var later = Add(session: 1) with { ExpiresAtMs = 2 * ExpiresAtMs };
            Assert.Equal(CommandReplyKind.Superseded, Apply(replica, later, ExpiresAtMs - 1).Kind);
            Assert.Equal(CommandReplyKind.Executed, Apply(replica, later, ExpiresAtMs).Kind);
        }
    }

    [Theory]
    [InlineData(1, 7)]
    [InlineData(7, 1)]
    [InlineData(7, 4)]
    public void Session_OfTwoSources_GoesOnBehindItsLastRequest(int one, int other)
    {
        var target = Start();
        foreach (var sequence in (int[])[one, other])
        {
            var source = Start();
            Apply(source, Add(session: 1, sequence));
            Bring(Cut(source), target);
        }

        foreach (var replica in (ReplicatedMachine[])[Copy(target), target])
        {
            Assert.Equal(CommandReplyKind.Superseded, Apply(replica, Add(session: 1, sequence: 7)).Kind);
            Assert.Equal(CommandReplyKind.Executed, Apply(replica, Add(session: 1, sequence: 8)).Kind);
            Assert.Equal(CommandReplyKind.Replayed, Apply(replica, Add(session: 1, sequence: 8)).Kind);
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    public void Session_ThatHasCalledTheTargetToo_IsRefusedUpToItsLastRequest(int own)
    {
        var (source, target) = (Start(), Start());
        Apply(source, Add(session: 1, sequence: 3));
        Apply(target, Add(session: 1, own));

        Bring(Cut(source), target);

        Assert.Equal(CommandReplyKind.Superseded, Apply(target, Add(session: 1, sequence: 3)).Kind);
        Assert.Equal(CommandReplyKind.Replayed, Apply(target, Add(session: 1, own)).Kind);
    }

    [Fact]
    public void Requests_TakeMemoryOnce_AndFreeItAsTheyExpire()
    {
        var (source, target) = (Start(), Start());
        for (var session = 1; session <= 100; session++)
        {
            Apply(source, Add((ulong)session) with { ExpiresAtMs = NowMs + session });
        }

        Bring(Cut(source), target);
        Bring(Cut(source), target);
        Bring(Cut(source), source);

        Assert.Equal((0, 100), (source.Sessions.Restored.Rows.Count, target.Sessions.Restored.Rows.Count));
        Assert.Equal(CommandReplyKind.Superseded, Apply(target, Add(session: 76), NowMs + 75).Kind);
        Assert.Equal(25, Copy(target).Sessions.Restored.Rows.Count);
        Apply(target, Add(session: 100), NowMs + 100);
        Assert.Equal(0, target.Sessions.Restored.Rows.HeldBytes);
    }

    [Fact]
    public void Answer_InTheSameCluster_StaysIfTheRestoreFails()
    {
        var group = Start();
        Apply(group, Add(session: 1));

        Bring(Cut(group), group);

        Assert.Equal(CommandReplyKind.Replayed, Apply(group, Add(session: 1)).Kind);
    }

    [Theory]
    [InlineData(TransferOperations.Erase)]
    [InlineData(TransferOperations.DropAnswers)]
    public void Requests_StayThroughErasures_AndTheNextCheckpointHasThem(string operation)
    {
        var (source, target) = (Start(), Start());
        Apply(source, Add(session: 1));
        Apply(source, Add(session: 2, sequence: 5));
        Bring(Cut(source), target);

        Execute(target, operation, Value.Of(target.AppliedUpTo.Number));

        KnownRequests[] expected = [new(new SessionId(1, 1), 1, ExpiresAtMs), new(new SessionId(1, 2), 5, ExpiresAtMs)];
        Assert.Equal(expected, Cut(Copy(target)).Requests);
    }

    [Fact]
    public void Cut_HasNoLaterRequest_AndPacksManyInParts()
    {
        var source = Start();
        for (var session = 1UL; session <= 10_000; session++)
        {
            Apply(source, Add(session));
        }

        var cut = Cut(source);
        Apply(source, Add(session: 20_000));

        byte[][] parts = [.. cut.ListAllParts().SkipWhile(static part => part.Length > 0).Skip(1)];
        Assert.Equal(2, parts.Length);
        Assert.Equal(10_000, parts.Sum(static part => KnownRequests.Read(part).Count));
    }

    /// <summary>A server of the earlier release may read the cut.</summary>
    [Fact]
    public void Cut_AtTheLevelBefore_HasOnlyTheState()
    {
        var source = Start(Levels.KeepsKeys - 1);
        Apply(source, Add(session: 1));

        var cut = Cut(source);

        Assert.Equal(cut.Parts, cut.ListAllParts());
    }

    private static ReplicatedMachine Create() => new(new KvMachineType(), MachineSettings.Defaults(new KvMachineType().Definition));

    private static ReplicatedMachine Start(int level = Levels.KeepsKeys)
    {
        var group = Create();
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        group.Apply(group.AppliedUpTo.Next, Entry.Read(Entry.Pack(NowMs, raised)), null);
        return group;
    }

    private static ReplicatedMachine Copy(ReplicatedMachine group)
    {
        var snapshot = new WireWriter();
        group.Capture().Write(snapshot);
        var copy = Create();
        copy.Restore(snapshot.ToArray());
        Assert.Equal(group.Digest(), copy.Digest());
        return copy;
    }

    private static Command Add(ulong session, long sequence = 1, int step = 0) => new(
        new RequestId(new SessionId(1, session), sequence, step), ExpiresAtMs, AcknowledgedBelow: 0, IsCallerSession: false,
        TransferOperations.Pack("add", Value.Of("k"), Value.Of(1)));

    private static CommandReply Apply(ReplicatedMachine group, Command command, long timeMs = NowMs)
    {
        var writer = new WireWriter();
        CommandBatch.Write([command], writer);
        var replies = new List<byte[]>();
        group.Apply(group.AppliedUpTo.Next, new Entry(timeMs, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies.Single(), 1).Single();
    }

    private StateCut Cut(ReplicatedMachine group)
    {
        Execute(group, TransferOperations.Cut, Value.Of("c"));
        return group.TakeCuts().Single();
    }

    private void Bring(StateCut cut, ReplicatedMachine target)
    {
        Execute(target, TransferOperations.Stage, Value.Of("r"));
        Execute(target, TransferOperations.Refuse, Value.Of("r"), Value.OfJson(KnownRequests.Pack(cut.Requests).Single()));
    }

    private void Execute(ReplicatedMachine group, string operation, params Value[] arguments)
    {
        var command = new Command(new RequestId(Gateway, ++_sequence), ExpiresAtMs, 0, false, TransferOperations.Pack(operation, arguments));
        Assert.True(Apply(group, command).Outcome!.IsDone);
    }
}
