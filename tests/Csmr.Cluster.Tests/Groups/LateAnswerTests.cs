using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>What happens to a call whose answer takes long, as that of a large one: what is sent again goes into the log again, and makes all that is behind it later.</summary>
public sealed class LateAnswerTests
{
    private const int Large = 100_000;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    // A large call has minutes, a small one parts of a second.
    private static readonly GatewayOptions Options = new()
    {
        TryTimeout = TimeSpan.FromMilliseconds(100),
        TryBytesPerMs = 1,
        ProbeTimeout = TimeSpan.FromMilliseconds(50),
        ProbePause = TimeSpan.FromMilliseconds(5),
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SmallCall_IsNotAnsweredInTime_TheLargeOneBesideItIsNotSentAgain(bool isRead)
    {
        var leader = new BusyLeader();
        var queue = QueueTo(FakeReplicas.FinderOf(Options, leader), isRead);
        var (small, large) = (NewRequest(1), NewRequest(Large));

        // The large call starts while the small one is sent for the first time, however slow this machine is.
        leader.OnFirstBatch = () => _ = queue.AddAsync(large);
        _ = queue.AddAsync(small);
        await UntilAsync(queue, () => leader.Sent(1) >= 2 && leader.Sent(Large) > 0);
        await leader.AnswerAsync();
        await RequireAnswerAsync(large, mayHaveRun: false);
        Assert.Equal(GroupResultKind.Answered, (await small.Task.WaitAsync(Limit, TestContext.Current.CancellationToken)).Kind);
        Assert.Equal(1, leader.Sent(Large));
    }

    /// <summary>Behind a large message in the same connection, even the question whether it is there.</summary>
    [Fact]
    public async Task Leader_IsSilentWhileNobodyElseLeads_ItIsWaitedFor()
    {
        var leader = new BusyLeader();
        var leaders = FakeReplicas.FinderOf(Options, leader);
        var queue = QueueTo(leaders);
        var call = NewRequest(Large);
        _ = queue.AddAsync(call);
        await UntilAsync(queue, () => leader.Sent(Large) == 1);
        leader.IsSilent = true;
        await UntilAsync(queue, () => leaders.Known is null);
        Assert.False(call.Task.IsCompleted);

        leader.IsSilent = false;
        await UntilAsync(queue, () => leaders.Known is not null);
        await leader.AnswerAsync();
        await RequireAnswerAsync(call, mayHaveRun: false);
        Assert.Equal(1, leader.Sent(Large));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Leader_IsSilentAndThereIsAnotherOne_TheCallGoesThere(bool isSameNode)
    {
        var (leader, next) = (new BusyLeader(), new BusyLeader { IsLeading = false });
        var leaders = FakeReplicas.FinderOf(Options, leader, next);
        var queue = QueueTo(leaders);
        var call = NewRequest(Large);
        _ = queue.AddAsync(call);
        await UntilAsync(queue, () => leader.Sent(Large) == 1);
        leader.IsSilent = true;
        await UntilAsync(queue, () => leaders.Known is null);

        // The process of before has started anew, and leads in another ballot; or another node does.
        (next.IsLeading, leader.IsSilent, leader.Ballot) = (!isSameNode, !isSameNode, "4.0");
        var (there, count) = isSameNode ? (leader, 2) : (next, 1);
        await UntilAsync(queue, () => there.Sent(Large) == count);
        await there.AnswerAsync();
        await RequireAnswerAsync(call, mayHaveRun: true);
    }

    [Fact]
    public async Task Leader_MissesChecks_AJobWaitsForIt()
    {
        var leader = new BusyLeader();
        var leaders = FakeReplicas.FinderOf(Options, leader);
        Assert.NotNull(await leaders.FindServingAsync(Deadline.After(Limit, TimeProvider.System), TestContext.Current.CancellationToken));
        leader.IsSilent = true;
        var found = leaders.FindServingAsync(Deadline.After(Limit, TimeProvider.System), TestContext.Current.CancellationToken);
        await Until.TrueAsync(() => leaders.Known is null, "the leader has missed two checks", Limit);
        Assert.False(found.IsCompleted);

        leader.IsSilent = false;
        Assert.Equal("n1", (await found)?.Node);
    }

    [Fact]
    public async Task Search_ReplicaAnswersLate_AsksItOnceAndTakesTheAnswer()
    {
        var replica = new LateReplica();
        var leaders = FakeReplicas.FinderOf(
            new GatewayOptions { TryTimeout = Limit, ProbeTimeout = Options.ProbeTimeout, ProbePause = Options.ProbePause }, replica);
        for (var enough = Deadline.After(3 * Options.ProbeTimeout, TimeProvider.System); !enough.IsOver;)
        {
            Assert.Null(await leaders.FindAsync(Limit));
        }

        replica.Answer.SetResult(FakeReplica.Leading);

        await Until.TrueAsync(() => leaders.Known is not null, "the late answer is taken", Limit);
        Assert.Equal(1, replica.Questions);
    }

    [Fact]
    public void Leader_HasMuchToDoOrIsLate_AnswersHaveMoreTime()
    {
        var leader = new KnownLeader(
            "store", "n1", new BusyLeader(), "3.0", new GatewayOptions { TryTimeout = TimeSpan.FromSeconds(1), TryBytesPerMs = 10 },
            TimeProvider.System);
        var large = leader.Begin(50_000);
        var small = leader.Begin(0);
        Assert.Equal((TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(6)), (large.Patience, small.Patience));

        // Two that are late at once tell one thing.
        leader.End(small, isLate: true);
        leader.End(large, isLate: true);
        var next = leader.Begin(0);
        Assert.Equal(TimeSpan.FromSeconds(2), next.Patience);
        leader.End(next, isLate: false);
        Assert.Equal(TimeSpan.FromSeconds(1), leader.Begin(0).Patience);
    }

    private static async Task RequireAnswerAsync(PendingRequest request, bool mayHaveRun)
    {
        var result = await request.Task.WaitAsync(Limit, TestContext.Current.CancellationToken);
        Assert.Equal((GroupResultKind.Answered, mayHaveRun), (result.Kind, request.MayHaveRun));
    }

    private static RequestQueue QueueTo(LeaderFinder leaders, bool isRead = false) =>
        new(
            "g",
            leaders,
            new GroupTime(TimeProvider.System),
            new KnownLocations(Plans.WithLook()),
            new BatchScheduler(),
            Options,
            TimeProvider.System,
            isRead);

    private static PendingRequest NewRequest(int bytes) =>
        new(
            new Command { Invocation = new byte[bytes] },
            TimeSpan.FromSeconds(1),
            Deadline.After(Limit, TimeProvider.System),
            CancellationToken.None);

    private static Task UntilAsync(RequestQueue queue, Func<bool> condition) => Until.TrueAsync(
        () =>
        {
            queue.Sweep(TimeProvider.System.GetTimestamp());
            return condition();
        },
        "the queue has come so far",
        Limit);

    private sealed class LateReplica : FakeReplica
    {
        public TaskCompletionSource<ReplicaStatus> Answer { get; } = new();

        public int Questions { get; private set; }

        public override Task<ReplicaStatus> StatusAsync(bool withDigest)
        {
            Questions++;
            return Answer.Task;
        }
    }

    /// <summary>Answers what it was sent when it is told to.</summary>
    private sealed class BusyLeader : FakeReplica
    {
        private readonly ConcurrentQueue<int> _sent = new();
        private readonly TaskCompletionSource _mayAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsLeading { get; set; } = true;

        public bool IsSilent { get; set; }

        public string Ballot { get; set; } = "3.0";

        public Action? OnFirstBatch { get; set; }

        /// <summary>How often a call of this size has come.</summary>
        public int Sent(int bytes) => _sent.Count(size => size == bytes);

        public Task AnswerAsync()
        {
            _mayAnswer.SetResult();
            return _mayAnswer.Task;
        }

        public override Task<ReplicaStatus> StatusAsync(bool withDigest) => IsSilent
            ? new TaskCompletionSource<ReplicaStatus>().Task
            : Task.FromResult(Leading with { Role = IsLeading ? "leader" : "follower", IsServing = IsLeading, Promised = Ballot });

        public override Task<GroupReply> ProposeAsync(byte[] batch) => AnswerAsync([.. CommandBatch.Read(batch).Select(static command => command.Invocation.Length)]);

        public override Task<GroupReply> ReadAsync(byte[] batch) => AnswerAsync([.. CommandBatch.ReadReads(batch).Select(static read => read.Length)]);

        private async Task<GroupReply> AnswerAsync(int[] sizes)
        {
            var isFirst = _sent.IsEmpty;
            Array.ForEach(sizes, _sent.Enqueue);
            if (isFirst)
            {
                OnFirstBatch?.Invoke();
            }

            await _mayAnswer.Task;
            var writer = new WireWriter();
            Array.ForEach(sizes, _ => CommandBatch.WriteReply(new CommandReply(CommandReplyKind.Executed, new Slot(1), Outcome.Done(Value.Of(1))), writer));
            return GroupReply.Answered(writer.ToArray(), 1);
        }
    }
}
