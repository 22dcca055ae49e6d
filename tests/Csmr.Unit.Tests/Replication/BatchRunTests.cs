using Csmr.Entities;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Replication;

/// <summary>FS4 and the counts of FS1. Each entity has 400,000 bytes, and its text twice as many as an answer.</summary>
public sealed class BatchRunTests
{
    private const int Chars = 400_000;
    private const int Sheets = 8;

    private static readonly EntityType Type = new(typeof(Sheet));
    private static readonly SessionId Caller = new(7, 7);

    private long _sequence;

    [Theory]
    [InlineData("view", Levels.BoundsBatches, "xxx.....")]
    [InlineData("show", Levels.BoundsBatches, "xx......")]
    [InlineData("keep", Levels.BoundsBatches, "xxxxxxxx")]
    [InlineData("view", Levels.BoundsBatches - 1, "xxxxxxxx")]
    public void Batch_EndsWhenItHasAddedItsBytes_AlsoAtARestoredReplica(string method, int level, string executed)
    {
        var leader = Fill(level);
        var snapshot = new WireWriter();
        leader.Capture().Write(snapshot);
        var restored = Create();
        restored.Restore(snapshot.ToArray());
        Command[] batch = [.. Enumerable.Range(0, Sheets).Select(sheet => Call(method, sheet))];

        Assert.Equal(executed, Submit(leader, batch));
        Assert.Equal(executed, Submit(restored, batch));
        Assert.Equal(leader.Digest(), restored.Digest());
    }

    [Theory]
    [InlineData("report-much", Levels.BoundsResults, "entity.too-large")]
    [InlineData("report-much", Levels.BoundsResults - 1, "")]
    [InlineData("report", Levels.BoundsResults, "")]
    [InlineData("render", Levels.BoundsResults, "entity.too-large")]
    [InlineData("render", Levels.BoundsResults - 1, "")]
    public void Result_AboveItsLimit_IsRefused_ButOlderEntriesKeepIt(string method, int level, string code)
    {
        var machine = Fill(level);

        Assert.Equal(code, Apply(machine, [Call(method, 0)])[0].Outcome!.Code);
        Assert.Equal(method == "render" && code == "" ? 1 : 0, Apply(machine, [Call("keep", 0)])[0].Outcome!.Fields[0].AsLong());
    }

    [Fact]
    public void Batch_ThatIsSentAgain_GoesOn_AndExecutesEachCommandOnce()
    {
        var machine = Fill(Levels.Newest);
        Command[] batch = [.. Enumerable.Range(0, Sheets).Select(sheet => Call("view", sheet))];

        Assert.Equal(["xxx.....", "xxxxxx..", "xxxxxxxx"], Enumerable.Range(0, 3).Select(_ => Submit(machine, batch)).ToList());
        Assert.All(Apply(machine, batch), static reply => Assert.Equal("1", $"{reply.Outcome!.Fields[0]}"));
    }

    [Fact]
    public void Answers_CountByTheirOwner_UntilAnEmptyEntryDropsThem()
    {
        var machine = Fill(Levels.Newest);
        Assert.Equal(long.MaxValue, MemoryUsage.FindSweepTime(machine));
        var ofGateway = new RequestId(new SessionId((ulong)GatewayMark.Bits << 32, 1), 1, 0);
        Submit(machine, [Call("show", 0), Call("show", 1) with { Id = ofGateway }]);

        var usage = MemoryUsage.Of(machine);
        Assert.InRange(usage.LargestRow, Chars, Chars + 100);
        Assert.InRange(usage.KeptAnswers, 2 * Chars, 3 * Chars);
        Assert.InRange(usage.OpenAnswers, 2 * Chars, 3 * Chars);

        machine.Apply(machine.AppliedUpTo.Next, new Entry(MemoryUsage.FindSweepTime(machine), []), replies: null);
        Assert.Equal(usage with { KeptAnswers = 0, OpenAnswers = 0 }, MemoryUsage.Of(machine));
    }

    private static ReplicatedMachine Create() => new(Type, MachineSettings.Defaults(Type.Definition));

    private static CommandReply[] Apply(ReplicatedMachine machine, Command[] batch)
    {
        var writer = new WireWriter();
        CommandBatch.Write(batch, writer);
        var replies = new List<byte[]>();
        machine.Apply(machine.AppliedUpTo.Next, new Entry(machine.TimeMs, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies[0], batch.Length);
    }

    /// <summary>Returns a dot for each deferred command, and x for each one that is done.</summary>
    private static string Submit(ReplicatedMachine machine, Command[] batch) => string.Concat(Apply(machine, batch)
        .Select(static reply => reply.Kind == CommandReplyKind.Deferred ? "." : reply.Outcome?.IsDone == true ? "x" : $"{reply}"));

    private ReplicatedMachine Fill(int level)
    {
        var machine = Create();
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        machine.Apply(machine.AppliedUpTo.Next, Entry.Read(Entry.Pack(1, raised)), replies: null);
        for (var sheet = 0; sheet < Sheets; sheet++)
        {
            Assert.Equal("x", Submit(machine, [Call("write", sheet)]));
        }

        return machine;
    }

    private Command Call(string method, int sheet)
    {
        var writer = new WireWriter();
        new Invocation(Type.Definition.Operations.Single(one => one.Name == method), [Value.Of($"s{sheet}")]).Write(writer);
        return new Command(new RequestId(Caller, ++_sequence, 0), ExpiresAtMs: 60_000, 0, IsCallerSession: true, writer.ToArray());
    }

    [Entity("sheet")]
    [Creates]
    private sealed class Sheet
    {
        public string Text { get; private set; } = "";

        public int Views { get; private set; }

        public void Write() => Text = new string('x', Chars);

        public int View() => ++Views;

        public string Show() => Text;

        public int Keep() => Views;

        public string Render() => Text.PadRight(1_100_000 + ++Views);

        [Read]
        public string Report() => Text.PadRight(4_000_000);

        [Read]
        public string ReportMuch() => Text.PadRight(5_000_000);
    }
}
