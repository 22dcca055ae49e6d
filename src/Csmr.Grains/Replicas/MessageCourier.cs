using Csmr.Calls.Messages;
using Csmr.Grains.Groups;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas;

/// <summary>Delivers the messages of a group while this replica leads. It works outside the grain's turns, which are for Paxos.</summary>
/// <param name="runner">Reports each exception. The messages stay due.</param>
internal sealed class MessageCourier(IReplicaGrain replica, ViewLeases views, IMessageCalls calls, DutyRunner runner, TimeProvider clock)
{
    // A search also reads the ordering keys that wait for a group that is down. The pause keeps that at a tenth of a processor.
    private const int PausesPerSearch = 9;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);

    private Task _searching = Task.CompletedTask;
    private volatile bool _isLeading;

    private DeliveryPlanner Planner => field ??= calls.CreatePlanner();

    public void Tick(bool isLeading, long nowMs, long dueAtMs)
    {
        _isLeading = isLeading;
        if (isLeading && dueAtMs <= nowMs && _searching.IsCompleted)
        {
            _searching = StartSearchAsync(nowMs);
        }
    }

    public void Stop() => _isLeading = false;

    private Task StartSearchAsync(long nowMs) => StartAsync(async () =>
    {
        var pause = PausesPerSearch * await BeginRoundsAsync(nowMs);
        await Task.Delay(pause < PauseMax ? pause : PauseMax, clock);
    });

    /// <summary>Returns the time that the search has taken.</summary>
    private async Task<TimeSpan> BeginRoundsAsync(long nowMs)
    {
        // TB9: the messages may be on disk.
        using var scope = views.Enter("a search for due messages");
        var captured = await replica.CaptureOutboxesAsync();
        var begun = clock.GetTimestamp();
        var rounds = Planner.Begin(captured.Outboxes, nowMs);
        var took = clock.GetElapsedTime(begun);
        rounds.ForEach(round => _ = RunRoundAsync(round));
        return took;
    }

    private async Task RunRoundAsync(DeliveryRound round)
    {
        await StartAsync(() => DeliverAsync(round));
        Planner.End(round);
    }

    private async Task DeliverAsync(DeliveryRound round)
    {
        while (_isLeading && round.Batches is [var batch, ..])
        {
            var begun = clock.GetTimestamp();
            var (reply, result) = await calls.RunAsync(round.ToPlan(batch));
            var took = clock.GetElapsedTime(begun);

            // The last step of a delivery answers null unless the receiver has used up its steps.
            var end = new BatchEnd(reply.Status == CallStatus.Done, IsBudgetUsed: !result.IsNull, (long)took.TotalMilliseconds);
            Planner.EndBatch(round, end);
            if (end.IsBudgetUsed)
            {
                // MS6: the receiver's callers get as much time as this batch has had.
                await Task.Delay(took < PauseMax ? took : PauseMax, clock);
            }
            else if (!end.IsDone)
            {
                await Task.Delay(PauseAfterFailure, clock);
            }
        }
    }

    private Task StartAsync(Func<Task> work) => Task.Run(() => runner.RunAsync(DutyRunner.Messages, work));
}
