using System.Globalization;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Client;

/// <summary>The runs of a schedule, for a handler. The schedule has a queue of its own, so no other handler takes its runs.</summary>
internal sealed class ScheduleSource<THandler>(ServiceCaller caller, string name, string cron, CsmrScheduleOptions options) : IWorkSource
    where THandler : IScheduleHandler
{
    private readonly ISchedules _schedules = new Schedules(caller);

    public string Kind => "run";

    public Task PrepareAsync(CancellationToken cancellationToken)
    {
        var graceSeconds = options.Grace is { } grace ? BackOff.ToSeconds(grace) : default(long?);
        var schedule = new CronSchedule(cron, options.TimeZone) { Missed = options.Missed, GraceSeconds = graceSeconds };
        return _schedules.ScheduleAsync(name, name, schedule, null, cancellationToken);
    }

    public async Task<ITakenWork?> TakeAsync(CallOptions waiting, CancellationToken cancellationToken) =>
        await _schedules.TakeAsync(name, options.LeaseSeconds, waiting, cancellationToken).ConfigureAwait(false) is { } run
            ? new Work(caller, _schedules, name, run, options)
            : null;

    private sealed class Work(ServiceCaller caller, ISchedules schedules, string queue, TakenRun run, CsmrScheduleOptions options)
        : ITakenWork
    {
        public string Id => run.DueAt.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

        public long Attempt => run.Attempt;

        public TimeSpan Lease => options.Lease;

        public Task<string?> FindTraceAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

        public Task HandleAsync(IServiceProvider scope, WorkLease lease, CancellationToken cancellationToken) =>
            scope.GetRequiredService<THandler>().HandleAsync(
                new CsmrRun(run.Name, run.DueAt) { Queue = queue, Token = run.Token, Attempt = run.Attempt, Lease = lease },
                cancellationToken);

        public async Task<bool> ExtendAsync(CallOptions renewal) =>
            await schedules.ExtendAsync(queue, run, options.LeaseSeconds, renewal).ConfigureAwait(false) is not null;

        public Task<bool> CompleteAsync() => schedules.CompleteAsync(queue, run);

        public Completion NewCompletion() =>
            caller.NewCompletion("complete-run", ("queue", queue), ("name", run.Name), ("token", run.Token));

        // A schedule has no dead runs, and a run that fails for ever would hold up all later ones.
        public async Task<bool> FailAsync(string reason, long? delaySeconds)
        {
            var isLast = run.Attempt >= options.AttemptsMax;
            return await (isLast ? CompleteAsync() : schedules.AbandonAsync(queue, run, delaySeconds)).ConfigureAwait(false) && isLast;
        }

        public Task GiveBackAsync() => schedules.AbandonAsync(queue, run);
    }
}
