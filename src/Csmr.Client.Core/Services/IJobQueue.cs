using System.Text.Json;

namespace Csmr.Client;

/// <summary>The built-in service <c>queue</c>: named queues of jobs, with leases and fencing tokens.</summary>
public interface IJobQueue
{
    /// <summary>Puts a job at the end of a queue.</summary>
    /// <typeparam name="T">The type of the body, written as JSON.</typeparam>
    /// <param name="queue">The queue's name.</param>
    /// <param name="body">The content of the job; not null.</param>
    /// <param name="id">An id that prevents duplicates: the job is added only if the queue has no job with it. Not null.</param>
    /// <param name="delaySeconds">The time before a worker can take the job; none if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The job's number, and whether it is new.</returns>
    /// <exception cref="CsmrException">The call failed. For <c>queue.full</c>, try again later.</exception>
    Task<EnqueuedJob> EnqueueAsync<T>(
        string queue, T body, string? id = Omitted.Text, long? delaySeconds = null,
        CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Takes the first ready job. To wait for one, set <see cref="CallOptions.WaitWhile"/> to <see cref="AnswerTag.None"/>.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="leaseSeconds">The time after which another worker can take the job; the service's default if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The job; null if none is ready.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<TakenJob?> TakeAsync(string queue, long? leaseSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Renews the lease of a job.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job.</param>
    /// <param name="leaseSeconds">The new lease; the service's default if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The end of the lease; null if the caller does not have the job any more.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<DateTimeOffset?> ExtendAsync(string queue, TakenJob job, long? leaseSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Completes a job and removes it from the queue.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the caller still had the job.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> CompleteAsync(string queue, TakenJob job, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Gives a job back that could not be done. Another worker can take it, unless this was its last attempt.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job.</param>
    /// <param name="delaySeconds">The time before a worker can take the job again; none if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the caller still had the job.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> AbandonAsync(string queue, TakenJob job, long? delaySeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Puts a job into a queue, with a priority or an order key.</summary>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    /// <param name="queue">The queue's name.</param>
    /// <param name="body">The content of the job; not null.</param>
    /// <param name="job">When workers get the job.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The job's number, and whether it is new.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<EnqueuedJob> SubmitAsync<T>(string queue, T body, JobOptions job, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Takes the first ready jobs. It can wait as <see cref="TakeAsync"/> does.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="limit">The maximum number of jobs: 1 to 100.</param>
    /// <param name="leaseSeconds">The time after which another worker can take them; the service's default if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The jobs; none if no job is ready.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<IReadOnlyList<TakenJob>> TakeManyAsync(
        string queue, int limit, long? leaseSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Completes several jobs.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="jobs">The jobs, at most 100.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>For each job, whether the caller still had it.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<IReadOnlyList<bool>> CompleteManyAsync(
        string queue, IReadOnlyCollection<TakenJob> jobs, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Completes a job and stores its result.</summary>
    /// <typeparam name="T">The type of the value, written as JSON.</typeparam>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job.</param>
    /// <param name="result">The result; not null.</param>
    /// <param name="ttlSeconds">How long the queue keeps the result; a day if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the caller still had the job.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> CompleteWithResultAsync<T>(
        string queue, TakenJob job, T result, long? ttlSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull;

    /// <summary>Gives a job back like <see cref="AbandonAsync"/>. If this was its last attempt, the queue stores the reason.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job.</param>
    /// <param name="reason">Why the attempt failed. The first 1,024 characters are sent.</param>
    /// <param name="delaySeconds">The time before a worker can take the job again; none if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the caller still had the job.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> FailAsync(string queue, TakenJob job, string reason, long? delaySeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads the result or the state of a job. To wait for the result, set <see cref="CallOptions.WaitWhile"/> to <see cref="AnswerTag.None"/>. The wait also ends if no result can come.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job's number.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Null if the queue has neither the job nor its result.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<JobResult?> GetResultAsync(string queue, long job, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the dead jobs.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The jobs, sorted by number.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<IReadOnlyList<DeadJob>> ListDeadAsync(string queue, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Makes a dead job ready again.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job's number.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it was dead, and the queue had room for it.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> RedriveAsync(string queue, long job, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Makes all dead jobs ready again, as far as the queue has room.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number of jobs.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> RedriveAllAsync(string queue, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Gives a job back that was not tried, for example because the worker stops. The attempt does not count.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the caller still had the job.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> GiveBackAsync(string queue, TakenJob job, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Drops a dead job for ever.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job's number.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it was dead.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> DiscardAsync(string queue, long job, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Counts the jobs of a queue.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number of jobs in each state.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<QueueStats> GetStatsAsync(string queue, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the jobs that are not dead, a page at a time.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The jobs, sorted by number.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    IAsyncEnumerable<QueuedJob> PeekAsync(string queue, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the queues that have jobs or results, a page at a time.</summary>
    /// <param name="prefix">The prefix of their names; not null. Leave it out for all.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The queues, sorted by name.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    IAsyncEnumerable<ListedQueue> ListQueuesAsync(
        string? prefix = "", CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Shows all that the queue knows of a job.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job's number.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The job; null if the queue has neither it nor its result.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<FoundJob?> FindAsync(
        string queue, long job, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Removes a job that is ready or delayed.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="job">The job's number.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if the job is taken, dead, done or unknown.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> CancelAsync(
        string queue, long job, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Removes all ready and delayed jobs, or all dead ones. Taken jobs stay.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="dead">Whether the dead jobs are removed instead.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number of removed jobs.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> PurgeAsync(
        string queue, bool dead = false, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Removes the results of all completed jobs.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number of removed results.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> PurgeResultsAsync(string queue, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Replaces the limits of a queue. They hold for all workers together.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="limits">The limits.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The end of the call.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task SetLimitsAsync(
        string queue, QueueLimits limits, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Changes settings of one queue.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="change">The settings to change.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The settings that hold from now on.</returns>
    /// <exception cref="CsmrException">The call failed, or the queue has more dead jobs than the change allows.</exception>
    Task<QueueSettings> ConfigureAsync(
        string queue, QueueSettingsChange change, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads the settings that hold for a queue.</summary>
    /// <param name="queue">The queue's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The queue's own settings, and for the others those of the manifest.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<QueueSettings> GetSettingsAsync(string queue, CallOptions? options = null, CancellationToken cancellationToken = default);
}

/// <summary>A job in a queue.</summary>
/// <param name="Job">The job's number.</param>
/// <param name="IsNew">Whether this call added it; false if the queue already had a job with the id.</param>
public sealed record EnqueuedJob(long Job, bool IsNew);

/// <summary>A job that the caller has until the lease ends.</summary>
/// <param name="Job">The job's number.</param>
/// <param name="Body">The content of the job as JSON. <see cref="As"/> reads it.</param>
/// <param name="Token">The fencing token of this attempt.</param>
/// <param name="Attempt">The number of this attempt, from 1.</param>
/// <param name="ExpiresAt">The end of the lease.</param>
public sealed record TakenJob(long Job, JsonElement Body, long Token, long Attempt, DateTimeOffset ExpiresAt)
{
    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the body as a value of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    /// <exception cref="JsonException">The body cannot be read as this type.</exception>
    public T? As<T>() => JobFormat.Read<T>(Body, Format);
}

/// <summary>Says when workers get a job.</summary>
public sealed record JobOptions
{
    /// <summary>An id that prevents duplicates: the job is added only if the queue has no job with it.</summary>
    /// <exception cref="ArgumentNullException">It is set to null. Leave it out for no check.</exception>
    public string? Id { get; init => field = Omitted.Read(value, name: nameof(Id)); }

    /// <summary>The time before a worker can take the job.</summary>
    public long? DelaySeconds { get; init; }

    /// <summary>Ready jobs with a higher priority are taken first; 0 if null.</summary>
    public long? Priority { get; init; }

    /// <summary>Jobs with the same order key are taken one at a time, in the order in which they were added.</summary>
    /// <exception cref="ArgumentNullException">It is set to null. Leave it out for no order.</exception>
    public string? OrderKey { get; init => field = Omitted.Read(value, name: nameof(OrderKey)); }

    /// <summary>
    /// Whether the worker's handler continues the current trace. The body must be an object, and gets the member <c>traceparent</c>.
    /// The call cannot have an idempotency key then: use <see cref="Id"/>.
    /// </summary>
    public bool IsTraced { get; init; }
}

/// <summary>A job whose last attempt has failed.</summary>
/// <param name="Job">The job's number.</param>
/// <param name="Body">The content of the job as JSON.</param>
/// <param name="Reason">Why it failed; empty if that was not stored.</param>
public sealed record DeadJob(long Job, JsonElement Body, string Reason)
{
    /// <summary>The caller's id for the job; null if it has none.</summary>
    public string? Id { get; init; }

    /// <summary>The job's priority.</summary>
    public long? Priority { get; init; }

    /// <summary>The job's order key; null if it has none.</summary>
    public string? OrderKey { get; init; }

    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the body as a value of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    public T? As<T>() => JobFormat.Read<T>(Body, Format);
}

/// <summary>What has become of a job.</summary>
/// <param name="State"><c>ready</c>, <c>delayed</c>, <c>taken</c>, <c>dead</c> or <c>done</c>.</param>
/// <param name="Value">The result; JSON null if the job is not done, or was completed without a value.</param>
/// <param name="Reason">Why the job is dead; null if it is not.</param>
public sealed record JobResult(string State, JsonElement Value, string? Reason)
{
    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the result as a value of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    public T? As<T>() => JobFormat.Read<T>(Value, Format);
}
