using System.Text.Json;

namespace Csmr.Client;

/// <inheritdoc cref="ISchedules"/>
internal sealed class Schedules(ServiceCaller caller) : ISchedules
{
    async Task<bool> ISchedules.ScheduleAsync(string queue, string name, CronSchedule schedule, CallOptions? options,
        CancellationToken cancellationToken) =>
        (await SendAsync(queue, name, schedule, options, cancellationToken).ConfigureAwait(false)).Field("isNew").GetBoolean();

    async Task<SavedSchedule> ISchedules.SaveAsync(
        string queue, string name, CronSchedule schedule, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await SendAsync(queue, name, schedule, options, cancellationToken).ConfigureAwait(false);
        return new SavedSchedule(
            answer.Field("isNew").GetBoolean(),
            answer.Json.Find("hasNewTimes")?.GetBoolean() == true,
            answer.Json.Find("nextAtMs") is { } times ? [.. times.EnumerateArray().Select(static time => time.AsTime()!.Value)] : []);
    }

    Task<bool> ISchedules.PauseAsync(string queue, string name, CallOptions? options, CancellationToken cancellationToken) =>
        ChangeAsync("pause-schedule", queue, name, options, cancellationToken);

    Task<bool> ISchedules.ResumeAsync(string queue, string name, CallOptions? options, CancellationToken cancellationToken) =>
        ChangeAsync("resume-schedule", queue, name, options, cancellationToken);

    Task<bool> ISchedules.RunNowAsync(string queue, string name, CallOptions? options, CancellationToken cancellationToken) =>
        ChangeAsync("run-now", queue, name, options, cancellationToken);

    IAsyncEnumerable<string> ISchedules.ListQueuesAsync(string? prefix, CallOptions? options, CancellationToken cancellationToken) =>
        caller.ReadPagesAsync(
            "schedule-queues", ("prefix", Omitted.Read(prefix, "")), static (item, _) => item.GetProperty("queue").GetString()!, options,
            cancellationToken);

    Task<bool> ISchedules.UnscheduleAsync(string queue, string name, CallOptions? options, CancellationToken cancellationToken) =>
        ChangeAsync("unschedule", queue, name, options, cancellationToken);

    async Task<TakenRun?> ISchedules.TakeAsync(string queue, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        var given = ServiceCaller.GiveBackIfLate(options, late => ReleaseLateAsync(queue, late));
        return ParseRun(await caller.InvokeAsync("take-run", given, cancellationToken, ("queue", queue), ("leaseSeconds", leaseSeconds)).ConfigureAwait(false));
    }

    async Task<DateTimeOffset?> ISchedules.ExtendAsync(string queue, TakenRun run, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken) =>
        (await CallAsync("extend-run", queue, run, ("leaseSeconds", leaseSeconds), options, cancellationToken).ConfigureAwait(false)).Field("expiresAtMs").AsTime();

    async Task<bool> ISchedules.CompleteAsync(string queue, TakenRun run, CallOptions? options, CancellationToken cancellationToken) =>
        (await CallAsync("complete-run", queue, run, default, options, cancellationToken).ConfigureAwait(false)).Result.GetBoolean();

    async Task<bool> ISchedules.AbandonAsync(string queue, TakenRun run, long? delaySeconds, CallOptions? options, CancellationToken cancellationToken) =>
        (await CallAsync("abandon-run", queue, run, ("delaySeconds", delaySeconds), options, cancellationToken).ConfigureAwait(false)).Result.GetBoolean();

    IAsyncEnumerable<ListedSchedule> ISchedules.ListAsync(string queue, CallOptions? options, CancellationToken cancellationToken) =>
        caller.ReadPagesAsync("schedules", ("queue", queue), static (item, _) => ParseListed(item), options, cancellationToken);

    private static ListedSchedule ParseListed(JsonElement item) => new(
        item.GetProperty("name").GetString()!,
        new CronSchedule(item.GetProperty("cron").GetString()!, item.GetProperty("timeZone").GetString()!)
        {
            Body = item.Find("body"),
            Missed = Enum.Parse<MissedRuns>(item.GetProperty("missed").GetString()!, ignoreCase: true),
            GraceSeconds = item.Find("graceSeconds")?.GetInt64(),
        },
        item.GetProperty("dueAtMs").AsTime(),
        item.GetProperty("attempts").GetInt64(),
        item.GetProperty("problem").GetString())
    {
        IsPaused = item.Find("isPaused")?.GetBoolean() == true,
        ExtraAt = item.Find("extraAtMs")?.AsTime(),
    };

    private static TakenRun? ParseRun(CallResult answer) => answer.Result.GetString() is { } name
        ? new TakenRun(name, answer.Field("dueAtMs").AsTime()!.Value, answer.Field("body"), answer.Field("token").GetInt64(), answer.Field("attempt").GetInt64(), answer.Field("expiresAtMs").AsTime()!.Value)
        {
            Format = answer.Format,
        }
        : null;

    private Task<CallResult> SendAsync(string queue, string name, CronSchedule schedule, CallOptions? options, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(schedule);
        return caller.InvokeAsync(
            "schedule",
            options,
            token,
            ("queue", queue),
            ("name", name),
            ("cron", schedule.Cron),
            ("timeZone", schedule.TimeZone),
            ("body", JsonArguments.ToValue(schedule.Body, caller.Format)),
            ("missed", schedule.Missed.ToString()),
            ("graceSeconds", schedule.GraceSeconds));
    }

    private async Task<bool> ChangeAsync(string operation, string queue, string name, CallOptions? options, CancellationToken token) =>
        (await caller.InvokeAsync(operation, options, token, ("queue", queue), ("name", name)).ConfigureAwait(false)).Result.GetBoolean();

    private Task<CallResult> CallAsync(string operation, string queue, TakenRun run, (string Name, object? Value) further, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(run);
        return caller.InvokeAsync(operation, options, cancellationToken, ("queue", queue), ("name", run.Name), ("token", run.Token), further);
    }

    private async Task ReleaseLateAsync(string queue, CallResult late)
    {
        if (ParseRun(late) is { } run)
        {
            await ((Task)((ISchedules)this).AbandonAsync(queue, run)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
