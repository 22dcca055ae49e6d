using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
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
            clock);
        sender.Tick();
        await Until.TrueAsync(() => !sent.IsEmpty, "the first update is sent");
        clock.Advance(TimeSpan.FromSeconds(1));
        await Until.TrueAsync(() => sent.Count >= 2, "the second update is sent");
        Assert.Equal(new byte[] { 1, 2 }, sent.ToArray());
    }
}
