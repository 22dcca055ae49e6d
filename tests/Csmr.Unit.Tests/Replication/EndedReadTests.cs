using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Services;

namespace Csmr.Unit.Tests.Replication;

/// <summary>E2: reads of what has ended since the last entry.</summary>
public sealed class EndedReadTests
{
    private const long StartMs = 1_000;
    private const string Ordered = "ordered";

    private static readonly Value A = Value.Of("a");

    private ulong _requests;

    [Fact]
    public void Read_OfAKeyThatHasEndedSinceTheLastEntry_GoesThroughTheLog()
    {
        var group = StartStore(Levels.Newest);
        byte[][] reads =
        [
            TransferOperations.Pack("get", A), TransferOperations.Pack("expiry", A), TransferOperations.Pack("get-many", Value.OfJson("""["a"]"""u8.ToArray())),
            TransferOperations.Pack("range", Value.Null, Value.Null, Value.Null), TransferOperations.Pack("keys", Value.Null, Value.Null, Value.Null, A),
            TransferOperations.Pack("count", Value.Null, Value.Null, A),
        ];
        Assert.All(reads, read => Assert.NotEqual(Ordered, Read(group, read, StartMs + 3_999)));
        Assert.All(reads, read => Assert.Equal(Ordered, Read(group, read, StartMs + 4_000)));
        Assert.Equal("2", Read(group, TransferOperations.Pack("get", Value.Of("b")), StartMs + 4_000));

        Assert.Equal("null", Apply(group, reads[0], StartMs + 4_000));
        Assert.All(reads, read => Assert.NotEqual(Ordered, Read(group, read, StartMs + 5_000)));

        // The next leader's clock is slower.
        Assert.Equal("null", Read(group, reads[0], StartMs + 3_000));
    }

    [Fact]
    public void Read_AtLevel7_SeesTheKeyUntilItIsDeleted() => Assert.Equal("1", Read(StartStore(Replay.ValuesExpire), TransferOperations.Pack("get", A), StartMs + 9_000));

    [Fact]
    public void Queues_AfterTheLastLeaseOfAJob_CountItAsDead()
    {
        var group = Start("queue", Levels.Newest, new() { ["attemptsMax"] = Value.Of(1) });
        var queues = TransferOperations.Pack("queues", Value.Null, Value.Null, Value.Null);
        Apply(group, TransferOperations.Pack("enqueue", A, Value.OfJson("1"u8.ToArray()), Value.Null, Value.Null), StartMs);
        Apply(group, TransferOperations.Pack("take", A, Value.Of(1)), StartMs);

        Assert.Equal("""[{"queue":"a","jobs":1,"dead":0}]""", Read(group, queues, StartMs + 999));
        Assert.Equal(Ordered, Read(group, queues, StartMs + 1_000));
        Assert.Equal("""[{"queue":"a","jobs":0,"dead":1}]""", Apply(group, queues, StartMs + 1_000));
        Assert.Equal("""[{"queue":"a","jobs":0,"dead":1}]""", Read(group, queues, StartMs + 2_000));
    }

    private static ReplicatedMachine Start(string machine, int level, Dictionary<string, Value> settings)
    {
        var type = ShippedMachines.Catalog.Find(machine)!;
        var group = new ReplicatedMachine(type, new MachineSettings(type.Definition, settings), group: new GroupId("here"));
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        group.Apply(group.AppliedUpTo.Next, Entry.Read(Entry.Pack(StartMs, raised)), null);
        return group;
    }

    private static string Read(ReplicatedMachine group, byte[] invocation, long nowMs)
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads([invocation], writer);
        var reply = CommandBatch.ReadReplies(group.Read(writer.ToArray(), nowMs), 1)[0];
        return reply.Kind == CommandReplyKind.MustBeOrdered ? Ordered : reply.Outcome!.Fields[0].ToString();
    }

    private ReplicatedMachine StartStore(int level)
    {
        var group = Start("kv", level, []);
        Apply(group, TransferOperations.Pack("put", A, Value.OfJson("1"u8.ToArray()), Value.Of(4)), StartMs);
        Apply(group, TransferOperations.Pack("put", Value.Of("b"), Value.OfJson("2"u8.ToArray())), StartMs);
        return group;
    }

    private string Apply(ReplicatedMachine group, byte[] invocation, long timeMs)
    {
        var (writer, replies) = (new WireWriter(), new List<byte[]>());
        CommandBatch.Write([new Command(new RequestId(new SessionId(1, ++_requests), 1), 100_000, 0, false, invocation)], writer);
        group.Apply(group.AppliedUpTo.Next, new Entry(timeMs, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies.Single(), 1)[0].Outcome!.Fields[0].ToString();
    }
}
