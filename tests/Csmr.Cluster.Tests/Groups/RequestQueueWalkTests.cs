using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>Callers come and go, and the leader replies in each way. The seed decides the steps, but the senders have threads.</summary>
public sealed class RequestQueueWalkTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private static readonly CommandReplyKind[] Kinds =
        [CommandReplyKind.Executed, CommandReplyKind.Executed, CommandReplyKind.SendAgain, CommandReplyKind.Waiting, CommandReplyKind.Deferred];

    private readonly HeldLeader _leader = new();
    private readonly RequestQueue _queue;

    public RequestQueueWalkTests()
    {
        var options = new GatewayOptions { TryTimeout = 2 * Limit, BatchCommandsMax = 4, WaitingMax = 16, WaitingBytesMax = 2_000 };
        var clock = TimeProvider.System;
        var leaders = FakeReplicas.FinderOf(new GatewayOptions(), _leader);
        _queue = new("g", leaders, new GroupTime(clock), new KnownLocations(Plans.WithLook()), new BatchScheduler(), options, clock, isRead: false);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Collections_AfterAnyStep_Agree_AndEachRequestEnds(int seed)
    {
        var random = new Random(seed);
        var results = new List<Task<GroupResult>>();
        for (var step = 0; step < 600; step++)
        {
            switch (random.Next(10))
            {
                case < 6:
                    results.Add(_queue.AddAsync(NewRequest(random.Next(200), isAbandoned: random.Next(8) == 0)));
                    break;
                case < 9:
                    await RunUntilAsync(() => _leader.TryReply(commands => DrawReply(random, commands)) || !Sweep());
                    break;
                default:
                    Sweep();
                    break;
            }

            _queue.CheckIndexes();
        }

        await RunUntilAsync(() => !_leader.TryReply(static commands => Answer(commands, static () => Kinds[0])) && !Sweep());
        var ends = await Task.WhenAll(results).WaitAsync(Limit, TestContext.Current.CancellationToken);
        Assert.Contains(ends, static end => end.Kind == GroupResultKind.Answered);
    }

    private static PendingRequest NewRequest(int bytes, bool isAbandoned) =>
        new(new Command { Invocation = new byte[bytes] }, default, Deadline.After(2 * Limit, TimeProvider.System), new(isAbandoned));

    private static GroupReply DrawReply(Random random, int commands) => random.Next(40) switch
    {
        0 => GroupReply.Overloaded,
        1 => GroupReply.LeadershipLost,
        2 => GroupReply.NotLeader(null),
        _ => Answer(commands, () => Kinds[random.Next(Kinds.Length)]),
    };

    private static GroupReply Answer(int commands, Func<CommandReplyKind> drawKind)
    {
        var writer = new WireWriter();
        for (var i = 0; i < commands; i++)
        {
            CommandBatch.WriteReply(new CommandReply(drawKind(), new Slot(1), Outcome.Done(Value.Of(1))), writer);
        }

        return GroupReply.Answered(writer.ToArray(), timeMs: 1_000_000);
    }

    private bool Sweep() => _queue.Sweep(TimeProvider.System.GetTimestamp());

    private async Task RunUntilAsync(Func<bool> isReached)
    {
        var until = Environment.TickCount64 + (long)Limit.TotalMilliseconds;
        while (!isReached())
        {
            Assert.True(Environment.TickCount64 < until, "the queue has requests, but sends none");
            _queue.CheckIndexes();
            await Task.Yield();
        }
    }

    /// <summary>Holds each batch until the test replies. A question for an awaited request fails, so the queue sends that again.</summary>
    private sealed class HeldLeader : FakeReplica
    {
        private readonly ConcurrentQueue<(int Commands, TaskCompletionSource<GroupReply> Reply)> _held = new();

        public bool TryReply(Func<int, GroupReply> reply) =>
            _held.TryDequeue(out var batch) && batch.Reply.TrySetResult(reply(batch.Commands));

        public override Task<ReplicaStatus> StatusAsync(bool withDigest) =>
            Task.FromResult(Leading);

        public override Task<GroupReply> ProposeAsync(byte[] batch)
        {
            var reply = new TaskCompletionSource<GroupReply>(TaskCreationOptions.RunContinuationsAsynchronously);
            _held.Enqueue((CommandBatch.Read(batch).Length, reply));
            return reply.Task;
        }
    }
}
