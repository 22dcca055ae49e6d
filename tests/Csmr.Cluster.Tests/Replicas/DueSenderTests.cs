using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Machines.Messages;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>The updates that are due without a call.</summary>
public sealed class DueSenderTests
{
    /// <summary>The first key waits behind an atomic call. The second one becomes due later.</summary>
    [Fact]
    public async Task Update_ThatIsBlocked_HoldsUpNoOther_AndIsNotSentAgain()
    {
        var (sent, blocked) = (new ConcurrentQueue<byte>(), new TaskCompletionSource<GroupResult>());
        var clock = new FakeTimeProvider();
        var sender = new DueSender(
            _ => Task.FromResult<byte[][]>(sent.IsEmpty ? [[1]] : [[1], [2]]),
            (command, _, _) =>
            {
                sent.Enqueue(command.Invocation.Span[0]);
                return command.Invocation.Span[0] == 1 ? blocked.Task : Task.FromResult(new GroupResult(GroupResultKind.Answered) { Outcome = Outcome.Done(Value.Of(true)) });
            },
            () => sent.Count < 2 ? 1 : null,
            new DutyRunner(static (_, cause) => Assert.Fail(cause.Message), clock),
            clock);
        sender.Tick();
        await Until.TrueAsync(() => !sent.IsEmpty, "the first update is sent");
        clock.Advance(TimeSpan.FromSeconds(1));
        await Until.TrueAsync(() => sent.Count >= 2, "the second update is sent");
        Assert.Equal(new byte[] { 1, 2 }, sent.ToArray());
    }

    [Fact]
    public async Task Defect_IsReportedOnceASecond_UntilTheStop()
    {
        var reported = new ConcurrentQueue<string>();
        var clock = new FakeTimeProvider();
        var runner = new DutyRunner((duty, cause) => reported.Enqueue($"{duty}: {cause.Message}"), clock);
        var tries = 0;
        var sender = new DueSender(_ => throw new FormatException($"try {++tries}"), null!, static () => 1, runner, clock);

        sender.Tick();
        sender.Tick();
        Assert.Equal(["leader-due: try 1"], reported);

        runner.Stop();
        clock.Advance(TimeSpan.FromSeconds(1));
        await Until.TrueAsync(HasTriedAgain, "it tries again");
        Assert.Single(reported);

        bool HasTriedAgain()
        {
            sender.Tick();
            return tries > 1;
        }
    }

    [Fact]
    public async Task Batch_AfterAnEntryWithoutSteps_IsSmaller()
    {
        var sent = new ConcurrentQueue<int>();
        var batch = 0;
        var sender = new DueSender(
            _ => Task.FromResult<byte[][]>([.. Enumerable.Range(0, 80).Select(static key => new[] { (byte)key })]),
            (command, _, _) =>
            {
                sent.Enqueue(batch);
                var outcome = command.Invocation.Span[0] == 0 ? Outcome.Done(Value.Of(true)) : DueWork.Deferred;
                return Task.FromResult(new GroupResult(GroupResultKind.Answered) { Outcome = outcome });
            },
            () => Interlocked.Increment(ref batch) <= 4 ? 1 : null,
            new DutyRunner(static (_, cause) => Assert.Fail(cause.Message), TimeProvider.System),
            new FakeTimeProvider());

        sender.Tick();

        await Until.TrueAsync(() => Volatile.Read(ref batch) > 4, "three batches are sent");
        Assert.Equal([80, 10, 1], sent.CountBy(static one => one).Select(static one => one.Value));
    }
}
