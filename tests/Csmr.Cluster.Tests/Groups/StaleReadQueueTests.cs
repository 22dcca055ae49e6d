using System.Reflection;
using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Replication.Machine;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>Reads that gather for one replica.</summary>
public sealed class StaleReadQueueTests
{
    private const int WaitingBytesMax = 1_000;

    [Fact]
    public async Task Reads_BehindOneThatIsNotAnswered_GoElsewhereWithoutWaitingThemselves()
    {
        var replica = new Replica();
        var line = LineOf(replica, patienceMs: 300);
        var first = line.ReadAsync([1], 1_000);
        await Until.TrueAsync(() => replica.Asked.Count == 1, "the replica is asked");
        var others = Enumerable.Range(0, 3).Select(_ => line.ReadAsync([2], 1_000)).ToArray();

        Assert.Null(await first);
        Assert.All(await Task.WhenAll(others), Assert.Null);
        Assert.Single(replica.Asked);
        Assert.True(line.IsResting);
    }

    [Fact]
    public async Task Read_WhoseAnswerHadNoRoom_IsSentAgain()
    {
        var replica = new Replica();
        var line = LineOf(replica, patienceMs: 60_000);
        var first = line.ReadAsync([1], 1_000);
        await Until.TrueAsync(() => replica.Asked.Count == 1, "the replica is asked");
        Task<GroupResult?>[] others = [line.ReadAsync([2], 1_000), line.ReadAsync([3], 1_000)];
        replica.Answer(CommandReplyKind.Executed);
        await Until.TrueAsync(() => replica.Asked.Count == 2, "it is asked for those that have gathered");
        replica.Answer(CommandReplyKind.Executed, CommandReplyKind.SendAgain);
        await Until.TrueAsync(() => replica.Asked.Count == 3, "it is asked again for the one that had no room");
        replica.Answer(CommandReplyKind.Executed);

        Assert.NotNull(await first);
        Assert.All(await Task.WhenAll(others), static answer => Assert.Equal(7, answer!.Value.AgeMs));
        Assert.Equal([1, 2, 1], replica.Asked);
    }

    [Fact]
    public async Task Reads_WithMoreBytesThanMayWait_GoElsewhereAtOnce()
    {
        var replica = new Replica();
        var line = LineOf(replica, patienceMs: 60_000);
        var first = line.ReadAsync([1], 1_000);
        await Until.TrueAsync(() => replica.Asked.Count == 1, "the replica is asked");
        var fits = line.ReadAsync(new byte[WaitingBytesMax], 1_000);
        var more = line.ReadAsync([2], 1_000);

        Assert.True(more.IsCompletedSuccessfully);
        Assert.Null(await more);
        replica.Answer(CommandReplyKind.Executed);
        await Until.TrueAsync(() => replica.Asked.Count == 2, "it is asked for what waited");
        var again = line.ReadAsync([2], 1_000);
        replica.Answer(CommandReplyKind.Executed);
        await Until.TrueAsync(() => replica.Asked.Count == 3, "there is room again");
        replica.Answer(CommandReplyKind.Executed);
        Assert.All(await Task.WhenAll(first, fits, again), static answer => Assert.NotNull(answer));
    }

    private static StaleReadQueue LineOf(Replica replica, int patienceMs)
    {
        var grain = DispatchProxy.Create<IPaxosLogGrain, Proxy>();
        ((Proxy)(object)grain).Replica = replica;
        var options = new GatewayOptions { ProbeTimeout = TimeSpan.FromMilliseconds(patienceMs), WaitingBytesMax = WaitingBytesMax };
        return new StaleReadQueue("n1", grain, options, TimeProvider.System);
    }

    /// <summary>Answers when the test says so.</summary>
    private sealed class Replica
    {
        private TaskCompletionSource<GroupReply> _answer = new();

        /// <summary>How many reads it was asked for each time.</summary>
        public List<int> Asked { get; } = [];

        public Task<GroupReply> ReadAsync(byte[] batch)
        {
            _answer = new TaskCompletionSource<GroupReply>(TaskCreationOptions.RunContinuationsAsynchronously);
            Asked.Add(CommandBatch.ReadReads(batch).Length);
            return _answer.Task;
        }

        public void Answer(params CommandReplyKind[] kinds)
        {
            var writer = new WireWriter();
            foreach (var kind in kinds)
            {
                CommandBatch.WriteReply(new CommandReply(kind, new Slot(1), Outcome.Done(Value.Of(1))), writer);
            }

            _answer.SetResult(GroupReply.Answered(writer.ToArray(), 0) with { AgeMs = 7 });
        }
    }

    public class Proxy : DispatchProxy
    {
        internal object Replica { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => ((Replica)Replica).ReadAsync((byte[])args![0]!);
    }
}
