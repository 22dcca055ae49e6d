using System.Diagnostics;

namespace Csmr.Client;

/// <summary>Takes jobs or runs, gives each to a handler, and tells the service how the attempt has ended.</summary>
internal sealed class Worker(IServiceProvider services, string name, IWorkSource source, CsmrHandlerOptions options, int parallelism)
    : HandlerHost(services, name)
{
    private static readonly CallOptions Waiting = new() { WaitWhile = AnswerTag.None, Timeout = TimeSpan.FromMinutes(1) };

    /// <inheritdoc/>
    protected override async Task RunAsync()
    {
        await InsistAsync(async () =>
        {
            await source.PrepareAsync(Stopping).ConfigureAwait(false);
            return true;
        }).ConfigureAwait(false);

        var running = new List<Task>();
        while (!Stopping.IsCancellationRequested)
        {
            running.RemoveAll(static attempt => attempt.IsCompleted);
            if (running.Count >= parallelism)
            {
                await Task.WhenAny(running).ConfigureAwait(false);
                continue;
            }

            var askedAt = Time.GetTimestamp();
            if (await InsistAsync(() => source.TakeAsync(Waiting, Stopping)).ConfigureAwait(false) is { } work)
            {
                running.Add(RunAttemptAsync(work, askedAt));
            }
            else if (Time.GetElapsedTime(askedAt) < LeaseKeeper.RetryPause)
            {
                // Silos that do not support waiting calls answer at once.
                await PauseAsync(LeaseKeeper.RetryPause).ConfigureAwait(false);
            }
        }

        await Task.WhenAll(running).ConfigureAwait(false);
    }

    private async Task RunAttemptAsync(ITakenWork work, long askedAt)
    {
        var lease = new WorkLease(work, work.Lease, this);
        try
        {
            if (!await lease.StartAsync(askedAt, Stopping).ConfigureAwait(false) || Stopping.IsCancellationRequested)
            {
                await GiveBackAsync(lease).ConfigureAwait(false);
                return;
            }

            // The lease is renewed meanwhile.
            var trace = await work.FindTraceAsync(Stopping).ConfigureAwait(false);
            using var span = ClientTelemetry.StartWork(Name, work.Id, work.Attempt, trace);
            using var over = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost, Aborted);
            var token = over.Token;
            var failure = await HandleAsync(scope => work.HandleAsync(scope, lease, token)).ConfigureAwait(false);
            if (failure is null && token.IsCancellationRequested && !lease.IsCompleted)
            {
                // The handler may have left its loop with half of the work.
                failure = new OperationCanceledException(token);
            }

            if (failure is not null)
            {
                span?.SetStatus(ActivityStatusCode.Error, failure.Message).SetTag("error.type", failure.GetType().FullName);
            }

            await SettleAsync(lease, failure).ConfigureAwait(false);
        }
        catch (Exception cause)
        {
            Log.NotSettled(cause is CsmrException ? null : cause, Name, work.Id, cause.Message);
        }
        finally
        {
            lease.EndInBackground();
        }
    }

    private async Task SettleAsync(WorkLease lease, Exception? failure)
    {
        var work = lease.Work;
        if (failure is null)
        {
            await CompleteAsync(lease).ConfigureAwait(false);
        }
        else if (lease.IsCompleted)
        {
            Log.FailedAfterCompletion(failure, Name, work.Id);
        }
        else if (Aborted.IsCancellationRequested)
        {
            await GiveBackAsync(lease).ConfigureAwait(false);
        }
        else if (lease.IsLost)
        {
            Log.LeaseLost(failure is OperationCanceledException ? null : failure, Name, work.Id);
        }
        else
        {
            var seconds = BackOff.ToSeconds(options.GetDelay(work.Attempt));
            var reason = $"{failure.GetType().Name}: {failure.Message}";
            Log.AttemptFailed(failure, Name, source.Kind, work.Id, work.Attempt, seconds);
            if (await lease.RetryAsync(() => work.FailAsync(reason, seconds > 0 ? seconds : null), Aborted).ConfigureAwait(false))
            {
                Log.GivenUp(Name, source.Kind, work.Id, work.Attempt, reason);
            }
        }
    }

    private async Task CompleteAsync(WorkLease lease)
    {
        var calls = 0;

        // After an outage, a false may come from an earlier call that has completed the work.
        if (lease.IsCompleted || await lease.RetryAsync(CallAsync, Aborted).ConfigureAwait(false) || calls > 1)
        {
            Log.Done(Name, lease.Work.Id);
        }
        else
        {
            Log.LeaseLost(null, Name, lease.Work.Id);
        }

        Task<bool> CallAsync()
        {
            calls++;
            return lease.Work.CompleteAsync();
        }
    }

    private async Task GiveBackAsync(WorkLease lease)
    {
        await lease.Work.GiveBackAsync().ConfigureAwait(false);
        Log.GivenBack(Name, lease.Work.Id);
    }
}
