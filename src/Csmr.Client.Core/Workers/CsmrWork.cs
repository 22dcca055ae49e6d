namespace Csmr.Client;

/// <summary>One attempt of a job or of a scheduled run. The worker renews its lease while the handler runs.</summary>
public abstract class CsmrWork
{
    private protected CsmrWork()
    {
    }

    /// <summary>The name of the queue.</summary>
    public string Queue { get; init; } = "";

    /// <summary>The fencing token of this attempt.</summary>
    public long Token { get; init; }

    /// <summary>The number of this attempt, from 1.</summary>
    public long Attempt { get; init; } = 1;

    internal WorkLease? Lease { get; init; }

    private WorkLease HeldLease => Lease ?? throw new InvalidOperationException(
        "No worker has taken this work, so it cannot be completed. To test such a handler, run its worker with an InMemoryCluster.");

    /// <summary>
    /// Completes the work and makes further calls in one transaction, so they take effect once. The method retries while the lease lasts.
    /// </summary>
    /// <param name="addSteps">Adds the calls. The transaction has a first step with the id <c>complete</c> already.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be executed.</param>
    /// <returns>The answer of the transaction.</returns>
    /// <exception cref="CsmrRefusedException">A step was refused, or the lease has ended. No step has any effect.</exception>
    /// <exception cref="CsmrException">
    /// The call failed. Let the handler throw this: the work comes again unless it was completed.
    /// </exception>
    /// <exception cref="InvalidOperationException">The work is completed already.</exception>
    public async Task<CallResult> CompleteAsync(Action<CsmrTransaction> addSteps, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(addSteps);
        var lease = HeldLease;
        var completion = lease.Work.NewCompletion();
        addSteps(completion.Transaction);
        CallResult? answer = null;
        await lease.CompleteByAsync(async () =>
        {
            answer = await lease.RetryAsync(() => completion.RunAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
            return true;
        }).ConfigureAwait(false);
        return answer!;
    }

    /// <summary>
    /// Completes the work by a call of your own, such as an operation of the manifest that has <c>complete</c> as a step.
    /// </summary>
    /// <param name="complete">Makes the call, and returns whether it has completed the work.</param>
    /// <returns>The result of <paramref name="complete"/>.</returns>
    /// <exception cref="InvalidOperationException">The work is completed already.</exception>
    public Task<bool> CompleteByAsync(Func<Task<bool>> complete)
    {
        ArgumentNullException.ThrowIfNull(complete);
        return HeldLease.CompleteByAsync(complete);
    }
}

/// <summary>A job for an <see cref="IJobHandler{T}"/>.</summary>
/// <typeparam name="T">The type of the body.</typeparam>
/// <param name="body">The content of the job.</param>
public sealed class CsmrJob<T>(T body) : CsmrWork
{
    /// <summary>The content of the job.</summary>
    public T Body { get; } = body;

    /// <summary>The job's number. It is the same in each attempt.</summary>
    public long Number { get; init; }
}

/// <summary>A run for an <see cref="IScheduleHandler"/>.</summary>
/// <param name="name">The schedule's name.</param>
/// <param name="dueAt">The time of the run.</param>
public sealed class CsmrRun(string name, DateTimeOffset dueAt) : CsmrWork
{
    /// <summary>The schedule's name.</summary>
    public string Name { get; } = name;

    /// <summary>The time of the run. It is the same in each attempt.</summary>
    public DateTimeOffset DueAt { get; } = dueAt;
}
