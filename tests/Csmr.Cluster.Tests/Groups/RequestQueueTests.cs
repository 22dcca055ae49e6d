using Csmr.Calls;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>How calls gather behind others that are not answered yet.</summary>
public sealed class RequestQueueTests
{
    private const int Calls = 40;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Sweep_ManyCallsFlyAndNoneIsAnswered_TheOthersFollowWithoutAnotherCall()
    {
        var leader = new SilentLeader();
        var queue = QueueTo(leader, new BatchScheduler());
        var until = Environment.TickCount64 + (long)Limit.TotalMilliseconds;
        for (var calls = 1; calls <= Calls; calls++)
        {
            _ = queue.AddAsync(NewRequest());
            while (leader.Reads < calls && Environment.TickCount64 < until)
            {
                await Task.Delay(1, TestContext.Current.CancellationToken); // pause: between two sweeps, as the gateway's
                queue.Sweep(TimeProvider.System.GetTimestamp());
            }
        }

        Assert.Equal(Calls, leader.Reads);
    }

    [Fact]
    public async Task End_FewCallsAreLeftElsewhere_ThoseThatHaveGatheredFollow()
    {
        // A call that is late by 5 ms gathers behind nothing: some rounds tell nothing, but not all of them.
        for (var round = 0; round < 20; round++)
        {
            var leader = new SilentLeader();
            var scheduler = new BatchScheduler();
            var queue = QueueTo(leader, scheduler);
            scheduler.Begin(Calls);
            _ = queue.AddAsync(NewRequest());
            await ArriveAsync(leader, 1);

            _ = queue.AddAsync(NewRequest());
            scheduler.End(Calls, QueueTo(leader, scheduler));

            // Without a sweep or another call.
            await ArriveAsync(leader, 2);
        }
    }

    [Fact]
    public async Task Sweep_AnotherGroupIsSilent_ItsCallsHoldUpNobody()
    {
        // As above: not every round tells something.
        for (var round = 0; round < 20; round++)
        {
            var (silent, other) = (new SilentLeader(), new SilentLeader());
            var scheduler = new BatchScheduler();
            var (silentLane, queue) = (QueueTo(silent, scheduler), QueueTo(other, scheduler));
            for (var calls = 0; calls < Calls; calls++)
            {
                _ = silentLane.AddAsync(NewRequest());
            }

            _ = queue.AddAsync(NewRequest());
            await ArriveAsync(other, 1);
            _ = queue.AddAsync(NewRequest());

            // The queue itself is not swept: what lets its call go is that those of the other group do not count any more.
            await ArriveAsync(other, 2, () => silentLane.Sweep(TimeProvider.System.GetTimestamp()));
        }
    }

    [Fact]
    public void MayBegin_ManyCallsAreOnTheirWay_OnlyForClearlyMore()
    {
        var scheduler = new BatchScheduler();
        var queue = QueueTo(new SilentLeader(), scheduler);
        Assert.True(scheduler.MayBegin(queue, waiting: 1));
        scheduler.Begin(20);

        Assert.False(scheduler.MayBegin(queue, waiting: 29));
        Assert.True(scheduler.MayBegin(queue, waiting: 30));
        scheduler.End(10, queue);
        Assert.True(scheduler.MayBegin(queue, waiting: 1));
    }

    /// <summary>A command whose answer had no room beside the others' is sent again under its own id.</summary>
    [Fact]
    public async Task Answer_HadNoRoom_IsAskedForAgain()
    {
        var leader = new SilentLeader { AsksAgainFirst = true };
        var request = NewRequest(TimeSpan.FromSeconds(1));
        var result = await QueueTo(leader, new BatchScheduler(), isRead: false).AddAsync(request).WaitAsync(Limit, TestContext.Current.CancellationToken);
        Assert.Equal((GroupResultKind.Answered, true), (result.Kind, request.MayHaveRun));
        Assert.Equal(2, leader.ExpiriesMs.Count);
        Assert.Single(leader.ExpiriesMs.Distinct());
    }

    /// <summary>After a long pause of the process a group may have forgotten that another gateway had the call executed.</summary>
    [Fact]
    public async Task Add_TheCallsTimeIsOver_ItIsNotSentAnyMore()
    {
        var leader = new SilentLeader();
        var call = new PendingRequest(
            new Command { Invocation = new byte[8] }, TimeSpan.FromSeconds(1), deadline: default, CancellationToken.None);
        var answer = await QueueTo(leader, new BatchScheduler(), isRead: false).AddAsync(call).WaitAsync(Limit, TestContext.Current.CancellationToken);
        Assert.Equal((GroupResultKind.NotExecuted, NotExecutedReason.Unavailable, false), (answer.Kind, answer.Reason, call.MayHaveRun));
        Assert.Empty(leader.ExpiriesMs);
    }

    /// <summary>The answers of a batch are told behind the departure of the next one: what is over meanwhile changes nothing in them.</summary>
    [Fact]
    public async Task End_ToBeToldLater_TheCallHasEndedAndGetsThisAnswer()
    {
        var (call, answers) = (NewRequest(), new CompletedBatch(requests: 1));
        Assert.True(call.TryMarkSent());
        call.End(new CommandReply(CommandReplyKind.Executed, new Slot(7), Outcome.Done(Value.Of(1))), completed: answers);
        call.GiveUp();
        Assert.Equal((true, false), (call.IsEnded, call.Task.IsCompleted));

        answers.TellSoon();
        var answer = await call.Task.WaitAsync(Limit, TestContext.Current.CancellationToken);
        Assert.Equal((GroupResultKind.Answered, new Slot(7)), (answer.Kind, answer.Slot));
    }

    private static async Task ArriveAsync(SilentLeader leader, int reads, Action? meanwhile = null)
    {
        var until = Environment.TickCount64 + (long)Limit.TotalMilliseconds;
        while (leader.Reads < reads && Environment.TickCount64 < until)
        {
            meanwhile?.Invoke();
            await Task.Yield();
        }

        Assert.Equal(reads, leader.Reads);
    }

    private static RequestQueue QueueTo(IPaxosLogGrain leader, BatchScheduler scheduler, bool isRead = true) =>
        new(
            "g",
            FakeReplicas.FinderOf(new GatewayOptions(), leader),
            new GroupTime(TimeProvider.System),
            new KnownLocations(Plans.WithLook()),
            scheduler,
            new GatewayOptions { TryTimeout = TimeSpan.FromSeconds(120), FlightsMax = 64 },
            TimeProvider.System,
            isRead);

    private static PendingRequest NewRequest(TimeSpan retention = default) =>
        new(new Command { Invocation = new byte[8] }, retention, Deadline.After(Limit, TimeProvider.System), CancellationToken.None);

    /// <summary>Leads, takes reads, and answers none; commands it answers.</summary>
    private sealed class SilentLeader : FakeReplica
    {
        private readonly TaskCompletionSource<GroupReply> _never = new();
        private int _reads;

        public const long TimeMs = 1_000_000_000_000;

        public int Reads => Volatile.Read(ref _reads);

        /// <summary>Whether the first command's answer has no room.</summary>
        public bool AsksAgainFirst { get; init; }

        public List<long> ExpiriesMs { get; } = [];

        public override Task<GroupReply> ReadAsync(byte[] batch)
        {
            Interlocked.Add(ref _reads, CommandBatch.ReadReads(batch).Length);
            return _never.Task;
        }

        public override Task<ReplicaStatus> StatusAsync(bool withDigest) => Task.FromResult(Leading);

        public override Task<GroupReply> ProposeAsync(byte[] batch)
        {
            var writer = new WireWriter();
            foreach (var command in CommandBatch.Read(batch))
            {
                ExpiriesMs.Add(command.ExpiresAtMs);
                var kind = AsksAgainFirst && ExpiriesMs.Count == 1 ? CommandReplyKind.SendAgain : CommandReplyKind.Executed;
                CommandBatch.WriteReply(new CommandReply(kind, new Slot(1), Outcome.Done(Value.Of(1))), writer);
            }

            return Task.FromResult(GroupReply.Answered(writer.ToArray(), TimeMs));
        }
    }
}
