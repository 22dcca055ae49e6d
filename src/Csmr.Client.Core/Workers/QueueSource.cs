using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Client;

/// <summary>The jobs of a queue, for a handler.</summary>
internal sealed class QueueSource<T, THandler>(ServiceCaller caller, string queue, CsmrWorkerOptions options) : IWorkSource
    where THandler : IJobHandler<T>
{
    private static readonly TimeSpan LeaseAgeMax = TimeSpan.FromSeconds(10);

    private readonly JobQueue _jobs = new(caller);
    private readonly StoredTraces _traces = new(caller, queue);
    private TimeSpan _lease = options.Lease;
    private long? _leaseReadAt;

    public string Kind => "job";

    // No job has this token. If the worker may not renew leases, it learns that before a job loses an attempt.
    public Task PrepareAsync(CancellationToken cancellationToken) =>
        ((IJobQueue)_jobs).ExtendAsync(
            queue, new TakenJob(1, default, long.MaxValue, 1, default), options.LeaseSeconds, null, cancellationToken);

    public async Task<ITakenWork?> TakeAsync(CallOptions waiting, CancellationToken cancellationToken)
    {
        if (options.UsesQueueLease && (_leaseReadAt is not { } readAt || caller.Time.GetElapsedTime(readAt) >= LeaseAgeMax))
        {
            await ReadLeaseAsync(cancellationToken).ConfigureAwait(false);
        }

        // The call names the lease, so the renewals fit it even if the setting has just changed.
        var job = await ((IJobQueue)_jobs).TakeAsync(queue, BackOff.ToSeconds(_lease), waiting, cancellationToken).ConfigureAwait(false);
        return job is null ? null : new Work(caller, _jobs, _traces, queue, job, _lease);
    }

    private async Task ReadLeaseAsync(CancellationToken cancellationToken)
    {
        var settings = await ((IJobQueue)_jobs).GetSettingsAsync(queue, WorkerName.AddTo(null), cancellationToken).ConfigureAwait(false);
        var seconds = Math.Clamp(settings.LeaseSecondsDefault, LeaseKeeper.LeaseMin.TotalSeconds, LeaseKeeper.LeaseMax.TotalSeconds);
        _lease = TimeSpan.FromSeconds(seconds);
        _leaseReadAt = caller.Time.GetTimestamp();
    }

    private sealed class Work(ServiceCaller caller, JobQueue jobs, StoredTraces traces, string queue, TakenJob job, TimeSpan length)
        : ITakenWork
    {
        public string Id => job.Job.ToString(CultureInfo.InvariantCulture);

        public long Attempt => job.Attempt;

        public TimeSpan Lease => length;

        public async Task<string?> FindTraceAsync(CancellationToken cancellationToken) =>
            JobTrace.Find(job.Body) ?? await traces.FindAsync(job.Job, cancellationToken).ConfigureAwait(false);

        public Task HandleAsync(IServiceProvider scope, WorkLease lease, CancellationToken cancellationToken)
        {
            var body = JobTrace.Read<T>(job.Body, job.Format) ?? throw new JsonException($"The body is null as a {typeof(T).Name}.");
            var given = new CsmrJob<T>(body) { Queue = queue, Number = job.Job, Token = job.Token, Attempt = job.Attempt, Lease = lease };
            return scope.GetRequiredService<THandler>().HandleAsync(given, cancellationToken);
        }

        public async Task<bool> ExtendAsync(CallOptions options) =>
            await ((IJobQueue)jobs).ExtendAsync(queue, job, BackOff.ToSeconds(length), options).ConfigureAwait(false) is not null;

        public Task<bool> CompleteAsync() => ((IJobQueue)jobs).CompleteAsync(queue, job);

        public Completion NewCompletion() => caller.NewCompletion("complete", ("queue", queue), ("job", job.Job), ("token", job.Token));

        public async Task<bool> FailAsync(string reason, long? delaySeconds) =>
            JobQueue.IsDead(await jobs.AbandonAsync(queue, job, reason, delaySeconds).ConfigureAwait(false));

        public Task GiveBackAsync() => ((IJobQueue)jobs).GiveBackAsync(queue, job);
    }
}
