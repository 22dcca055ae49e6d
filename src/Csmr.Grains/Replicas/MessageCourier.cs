using Csmr.Calls.Messages;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Replicas;

/// <summary>Delivers the messages of a group while this replica leads. It works outside the grain's turns, which are for Paxos.</summary>
/// <param name="failed">Is told of each exception. The messages stay due.</param>
internal sealed class MessageCourier(IReplicaGrain replica, IMessageCalls calls, Action<Exception> failed, TimeProvider clock)
{
    // A search also reads the lines that wait for a group that is down. The pause keeps that at a tenth of a processor.
    private const int PausesPerSearch = 9;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseAfterException = TimeSpan.FromSeconds(1);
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
        var captured = await replica.CaptureOutboxesAsync();
        var begun = clock.GetTimestamp();
        var rounds = Planner.Begin(captured.Outboxes, nowMs);
        var pause = PausesPerSearch * clock.GetElapsedTime(begun);
        rounds.ForEach(round => _ = RunRoundAsync(round));
        await Task.Delay(pause < PauseMax ? pause : PauseMax, clock);
    });

    private async Task RunRoundAsync(DeliveryRound round)
    {
        await StartAsync(() => DeliverAsync(round));
        Planner.End(round);
    }

    private async Task DeliverAsync(DeliveryRound round)
    {
        while (_isLeading && round.Batches is [var batch, ..])
        {
            var isDone = (await calls.RunAsync(round.ToPlan(batch))).Reply.Status == CallStatus.Done;
            Planner.EndBatch(round, new BatchEnd(isDone, IsBudgetUsed: false, TookMs: 0));
            await Task.Delay(isDone ? TimeSpan.Zero : PauseAfterFailure, clock);
        }
    }

    private Task StartAsync(Func<Task> work) => Task.Run(async () =>
    {
        try
        {
            await work();
        }
        catch (Exception cause)
        {
            failed(cause);
            await Task.Delay(PauseAfterException, clock);
        }
    });
}
