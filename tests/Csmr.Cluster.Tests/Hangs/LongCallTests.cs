using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Hangs;
using Csmr.Grains.Replicas.Preparing;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Preparing;

namespace Csmr.Cluster.Tests.Hangs;

/// <summary>Which calls count as long, and what happens to their repetitions.</summary>
public sealed class LongCallTests : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(25);

    private readonly GatedMachine _machine = new();
    private readonly SteppedTime _time = new();
    private readonly CallAges _ages;

    public LongCallTests() => _ages = new CallAges("n1", limit: 40 * Tick, _time);

    [Fact]
    public void Call_HangsAtTheLimit_UntilItEnds()
    {
        var call = MakeCall("bump", "a");
        Assert.Empty(Watch(call, ticks: 40));
        var hang = Assert.Single(Watch(call, ticks: 1));
        Assert.Equal("Operation 'bump' hangs at n1 (1 s, key 'a', build b1).", hang.Describe(showsKey: true));
        Assert.Empty(_ages.Look([]));
    }

    [Fact]
    public void QuickCalls_DoNotAddUp() =>
        Assert.All(Enumerable.Range(0, 100), _ => Assert.Empty(Watch(MakeCall("bump", "a"), ticks: 2)));

    [Fact]
    public void PauseOfTheProcess_IsNoHang()
    {
        var call = MakeCall("bump", "a");
        Watch(call, ticks: 1);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Empty(Watch(call, ticks: 2));
    }

    [Fact]
    public void Key_IsCutToOneShortLine()
    {
        var call = MakeCall("look", "a\n\e" + string.Concat(Enumerable.Repeat("😀", 200)));
        Assert.Equal($"a\uFFFD\uFFFD{string.Concat(Enumerable.Repeat("😀", 97))}…", Assert.Single(Watch(call, ticks: 5)).Key);
    }

    [Fact]
    public async Task PreparedCalls_AreShown_AndNotTheCallThatWaitsForThem()
    {
        const string Manifest =
            "{apiVersion: csmr/v3, kind: Composition, metadata: {name: a}, services: {own: {machine: gated}}, expose: [own]}";
        var replica = new ReplicatedMachine(_machine, SamplePlan.OfText(Manifest, _machine).Groups[0].Shards[0].Settings);
        var running = new RunningCalls();
        running.Watch(replica);
        var batch = PackReads("quick", "hang1", "hang2");
        new ExpectedCalls(replica, new PreparingThreads(2)).Expect([], [batch]);

        var reading = Task.Run(() => replica.Read(batch), TestContext.Current.CancellationToken);
        await Until.TrueAsync(() => _machine.Entered == 2, "two threads hang");
        Assert.Equal(["hang1", "hang2"], running.List().Select(static call => call.Key));

        _machine.Open();
        await reading;
        Assert.Empty(running.List());
    }

    [Theory]
    [InlineData(5, false, "SendAgain")]
    [InlineData(5, true, "MustBeOrdered")]
    [InlineData(50, false, "machine-hangs")]
    [InlineData(50, true, "machine-hangs")]
    public async Task RepeatedRead_IsLeftOutOfItsBatch(int ticks, bool isStale, string expected)
    {
        var calls = Watch(MakeCall("look", "slow"), ticks);
        var reply = await new ReadGuard(() => calls, _time).ReadAsync(PackReads("a", "slow", "b"), isStale, batch =>
        {
            Assert.Equal(PackReads("a", "b"), batch);
            return AnswerAsync(batch);
        });

        Assert.Equal(["done", expected, "done"], CommandBatch.ReadReplies(reply.Replies, 3).Select(Describe));
    }

    [Theory]
    [InlineData(true, "machine-hangs")]
    [InlineData(false, "done")]
    public async Task RepeatedRead_WaitsForOneExecution(bool hangs, string expected)
    {
        var first = MakeCall("look", "slow");
        var calls = Watch(first, ticks: 5);
        var reply = new ReadGuard(() => calls, _time).ReadAsync(PackReads("slow"), isStale: false, AnswerAsync);
        Assert.False(reply.IsCompleted);

        calls = hangs ? Watch(first, ticks: 50) : Watch(MakeCall("look", "slow"), ticks: 5);
        Assert.Equal(expected, Describe(CommandBatch.ReadReplies((await reply).Replies, 1)[0]));
    }

    public void Dispose() => _machine.Dispose();

    private static string Describe(CommandReply reply) =>
        reply.Outcome is { IsDone: true } ? "done" : reply.Outcome?.Code ?? reply.Kind.ToString();

    private static Task<GroupReply> AnswerAsync(byte[] batch)
    {
        var writer = new WireWriter();
        foreach (var _ in CommandBatch.ReadReads(batch))
        {
            CommandBatch.WriteReply(new CommandReply(CommandReplyKind.Executed, Slot.None, Outcome.Done(Value.Of(1))), writer);
        }

        return Task.FromResult(GroupReply.Answered(writer.ToArray(), timeMs: 0));
    }

    private RunningCall MakeCall(string operation, string key)
    {
        var invocation = new Invocation(_machine.Definition.Find(operation)!, [Value.Of(key)]);
        var writer = new WireWriter();
        invocation.Write(writer);
        return new RunningCall(invocation, writer.ToArray(), "b1");
    }

    private byte[] PackReads(params string[] keys)
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads([.. keys.Select(key => MakeCall("look", key).Packed)], writer);
        return writer.ToArray();
    }

    private LongCall[] Watch(RunningCall call, int ticks)
    {
        LongCall[] found = [];
        for (var i = 0; i < ticks; i++)
        {
            _time.Advance(Tick);
            found = _ages.Look([call]);
        }

        return found;
    }
}
