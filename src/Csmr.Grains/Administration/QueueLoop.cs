using Csmr.Calls;
using Csmr.Grains.Calls;

namespace Csmr.Grains.Administration;

/// <summary>Measures the queues once in each step of the history (<see cref="QueueLengths"/>).</summary>
internal sealed class QueueLoop(CallRunner calls, LoopContext context)
    : BackgroundLoop("queue", OnFailure.Retry(Period), context)
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(CallHistory.StepMs);

    protected override TimeSpan? FirstPause => calls.Lengths.HasQueues ? Period : null;

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        var next = Deadline.After(Period, Clock);
        await calls.MeasureQueuesAsync(stopping);
        return next.Left;
    }
}
