namespace Csmr.Client;

/// <summary>Asks a queue for the traces of its jobs. A job must not fail or wait for long because of that. Thread-safe.</summary>
internal sealed class StoredTraces(ServiceCaller caller, string queue)
{
    public const string Operation = "job-trace";

    private static readonly CallOptions Short = WorkerName.AddTo(new() { Timeout = TimeSpan.FromSeconds(5) });

    // The manifest, the level or the worker's role lacks the operation. That may change, but seldom.
    private static readonly TimeSpan PauseAfterRefusal = TimeSpan.FromMinutes(10);

    private long _nextAtTicks;

    /// <summary>Returns the <c>traceparent</c> of a job; null if it has none, or if the queue does not tell it.</summary>
    public async Task<string?> FindAsync(long job, CancellationToken cancellationToken)
    {
        var now = caller.Time.GetUtcNow();
        if (!ClientTelemetry.IsTraced || now.UtcTicks < Volatile.Read(ref _nextAtTicks))
        {
            return null;
        }

        try
        {
            var reading = caller.ReadAsync(Operation, Short, cancellationToken, ("queue", queue), ("job", job));
            return (await reading.ConfigureAwait(false)).Result.GetString();
        }
        catch (Exception cause)
        {
            Volatile.Write(ref _nextAtTicks, BackOff.IsOutage(cause) ? 0 : (now + PauseAfterRefusal).UtcTicks);
            return null;
        }
    }
}
