using System.Text;
using Csmr.Changes;
using Csmr.Machines;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Services;
using Csmr.Services.Queues;

namespace Csmr.Unit.Tests.Replication;

/// <summary>ER1: a kept answer is erased, and its call is not executed again.</summary>
public sealed class ErasedAnswerTests
{
    private static readonly Value Secret = Value.OfJson([.. "\"anna@example.com\""u8]);

    private ReplicatedMachine _store = MakeStore("kv", Replay.ErasesData);

    [Fact]
    public void Answer_OfACallWithAnIdempotencyKey_IsErased() => RequireErased(isCallerSession: false);

    [Fact]
    public void Answer_InTheSessionOfACaller_IsErased() => RequireErased(isCallerSession: true);

    [Fact]
    public void Answer_BehindTheSlotOfTheErasure_Stays()
    {
        Call(1, "put", Value.Of("k"), Secret);
        var before = _store.AppliedUpTo;
        Call(2, "get", Value.Of("k"));

        Call(3, TransferOperations.Erase, Value.Of(before.Number));

        Assert.Equal(CommandReplyKind.Replayed, Call(2, "get", Value.Of("k")));
    }

    [Fact]
    public void Changes_UpToTheErasure_AreGone_AndAFollowerBehindThemGoesOn()
    {
        var changes = _store.Writes.Changes!;
        var start = changes.End;
        Call(1, "put", Value.Of("k"), Secret);
        Call(2, "delete", Value.Of("k"));
        var deleted = changes.End;
        Call(3, "put", Value.Of("later"), Value.OfJson([.. "1"u8]));

        Call(4, TransferOperations.Erase, Value.Of(deleted.Slot));

        var (early, late) = (Follow(start), Follow(deleted));
        Assert.Equal((ChangeKind.Lost, 0), (early.Reset, early.Changes.Count));
        Assert.Equal(["later"], late.Changes.Select(static one => one.Change.Key));

        ChangePage Follow(ChangePosition after) => changes.Read(new ChangeQuery(after, "", MissingFrom: null, Limit: 10), static _ => []);
    }

    [Fact]
    public void Erasure_AfterALongPurge_IsRefusedUntilItsJobsAreRemoved()
    {
        _store = MakeStore("queue", Levels.Newest);
        for (var job = 0UL; job < 2 * JobQueue.SweptAtOnce; job++)
        {
            Call(100 + job, "enqueue", Value.Of("q"), Secret, Value.Null, Value.Null);
        }

        Call(1, "purge", Value.Of("q"), Value.Null);
        Assert.Contains("anna@", ReadSnapshot(), StringComparison.Ordinal);

        Assert.Equal(TransferOperations.Purging, Erase(2).Code);
        Call(3, "drop-results", Value.Of("q"));
        Call(4, "drop-results", Value.Of("q"));

        Assert.True(Erase(5).IsDone);
        Assert.DoesNotContain("anna@", ReadSnapshot(), StringComparison.Ordinal);

        Outcome Erase(ulong id) =>
            Submit(id, isCallerSession: false, TransferOperations.Erase, Value.Of(_store.AppliedUpTo.Number)).Outcome!;
    }

    private static ReplicatedMachine MakeStore(string machine, int level)
    {
        var type = ShippedMachines.Catalog.Find(machine)!;
        var store = new ReplicatedMachine(type, MachineSettings.Defaults(type.Definition));
        store.Writes.Changes = new ChangeHistory();
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        store.Apply(store.AppliedUpTo.Next, Entry.Read(Entry.Pack(1_000, raised)), null);
        return store;
    }

    private void RequireErased(bool isCallerSession)
    {
        Call(1, "put", Value.Of("k"), Secret);
        Assert.Equal(CommandReplyKind.Executed, Call(2, isCallerSession, "get", Value.Of("k")));
        Call(3, "delete", Value.Of("k"));
        Assert.Contains("anna@", ReadSnapshot(), StringComparison.Ordinal);

        Call(4, TransferOperations.Erase, Value.Of(_store.AppliedUpTo.Number));

        Assert.DoesNotContain("anna@", ReadSnapshot(), StringComparison.Ordinal);
        Assert.Equal(CommandReplyKind.Superseded, Call(2, isCallerSession, "get", Value.Of("k")));
        Assert.NotEqual(CommandReplyKind.Executed, Call(1, "put", Value.Of("k"), Secret));
        Assert.DoesNotContain("anna@", ReadSnapshot(), StringComparison.Ordinal);
    }

    private string ReadSnapshot()
    {
        var snapshot = new WireWriter();
        _store.Capture().Write(snapshot);
        return Encoding.Latin1.GetString(snapshot.ToArray());
    }

    private CommandReplyKind Call(ulong id, string operation, params Value[] arguments) =>
        Call(id, isCallerSession: false, operation, arguments);

    private CommandReplyKind Call(ulong id, bool isCallerSession, string operation, params Value[] arguments) =>
        Submit(id, isCallerSession, operation, arguments).Kind;

    private CommandReply Submit(ulong id, bool isCallerSession, string operation, params Value[] arguments)
    {
        var writer = new WireWriter();
        Invocation.Pack(writer, operation, arguments);
        var command = new Command(new RequestId(new SessionId(5, id), 1), 100_000, 0, isCallerSession, writer.ToArray());
        writer.Clear();
        CommandBatch.Write([command], writer);
        var replies = new List<byte[]>();
        _store.Apply(_store.AppliedUpTo.Next, new Entry(_store.TimeMs, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies.Single(), 1).Single();
    }
}
