using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Client;

/// <summary>Waits for a lock, and runs a handler while it holds the lock.</summary>
internal sealed class Leader<THandler>(IServiceProvider services, string name, ILockService locks, CsmrLeaderOptions options)
    : HandlerHost(services, name)
    where THandler : ILeaderHandler
{
    /// <inheritdoc/>
    protected override async Task RunAsync()
    {
        var failures = 0L;
        while (await InsistAsync(TakeAsync).ConfigureAwait(false) is { } held)
        {
            var begun = Time.GetTimestamp();
            if (await LeadAsync(held).ConfigureAwait(false) is not { } failure)
            {
                failures = 0;
                continue;
            }

            // A failure after a long term has nothing to do with the one before.
            failures = Time.GetElapsedTime(begun) > options.RetryDelayMax ? 1 : failures + 1;
            var delay = options.GetDelay(failures);
            Log.LeaderFailed(failure, Name, delay.TotalSeconds);
            await PauseAsync(delay).ConfigureAwait(false);
        }
    }

    private Task<HeldLock?> TakeAsync() => LockKeeper.TakeAsync(locks, Name, options.Lease, wait: null, Time, needsAnswer: false, Stopping);

    /// <summary>Runs the handler, and then releases the lock.</summary>
    /// <returns>The handler's failure; null if the term has ended for another reason.</returns>
    private async Task<Exception?> LeadAsync(HeldLock held)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, Stopping);
        var (term, token) = (new CsmrTerm(Name, held.Token), over.Token);
        Log.Leads(Name, held.Token);
        var failure = await HandleAsync(scope => scope.GetRequiredService<THandler>().LeadAsync(term, token)).ConfigureAwait(false);
        if (failure is null || (failure is OperationCanceledException && token.IsCancellationRequested))
        {
            failure = null;
            await Task.Delay(Timeout.InfiniteTimeSpan, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (held.Lost.IsCancellationRequested)
        {
            Log.LockLost(Name, held.Token);
        }

        // A callback of the handler on its token may throw here.
        await held.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return failure;
    }
}
