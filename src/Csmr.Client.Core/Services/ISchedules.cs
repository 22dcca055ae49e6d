using System.Text.Json;

namespace Csmr.Client;

/// <summary>The built-in service <c>schedule</c>: recurring jobs by cron expression and time zone.</summary>
public interface ISchedules
{
    /// <summary>Adds or changes a schedule. If its times stay the same, its next run stays too: a program can call this at each start.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="name">The schedule's name.</param>
    /// <param name="schedule">Its times and content.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it is new.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> ScheduleAsync(string queue, string name, CronSchedule schedule, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Removes a schedule with its run.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="name">The schedule's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether it existed.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> UnscheduleAsync(string queue, string name, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Takes a run that is due. To wait for one, set <see cref="CallOptions.WaitWhile"/> to <see cref="AnswerTag.None"/>.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="leaseSeconds">The time after which another worker can take the run; 30 s if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The run; null if none is due.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<TakenRun?> TakeAsync(string queue, long? leaseSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Renews the lease of a run.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="run">The run.</param>
    /// <param name="leaseSeconds">The new lease; as long as before if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The end of the lease; null if the caller does not have the run any more.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<DateTimeOffset?> ExtendAsync(string queue, TakenRun run, long? leaseSeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Ends a run. The schedule then gets its next one.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="run">The run.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the caller still had the run.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> CompleteAsync(string queue, TakenRun run, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Gives a run back that could not be done.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="run">The run.</param>
    /// <param name="delaySeconds">The time before a worker can take the run again; none if null.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the caller still had the run.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> AbandonAsync(string queue, TakenRun run, long? delaySeconds = null, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the schedules, a page at a time.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The schedules, sorted by name.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    IAsyncEnumerable<ListedSchedule> ListAsync(string queue, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Does what <see cref="ScheduleAsync"/> does, and tells the next times.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="name">The schedule's name.</param>
    /// <param name="schedule">Its times and content.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>What has changed, and the next three times.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<SavedSchedule> SaveAsync(
        string queue, string name, CronSchedule schedule, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lets no run begin at the schedule's times. These count as missed.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="name">The schedule's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the schedule exists.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> PauseAsync(
        string queue, string name, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Ends the pause of a schedule.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="name">The schedule's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the schedule exists.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> ResumeAsync(
        string queue, string name, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Makes one further run due now, also in a pause. The schedule's times stay.</summary>
    /// <param name="queue">The name under which workers take the runs.</param>
    /// <param name="name">The schedule's name.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the schedule exists.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<bool> RunNowAsync(
        string queue, string name, CallOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lists the queues that have schedules, a page at a time.</summary>
    /// <param name="prefix">The prefix of the names; not null. Leave it out for all.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Their names, in order.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    IAsyncEnumerable<string> ListQueuesAsync(
        string? prefix = "", CallOptions? options = null, CancellationToken cancellationToken = default);
}

/// <summary>The rule for times at which no worker took a run.</summary>
public enum MissedRuns
{
    /// <summary>One run stands for all of them.</summary>
    Once = 0,

    /// <summary>A run that is later than <see cref="CronSchedule.GraceSeconds"/> is left out.</summary>
    Skip = 1,

    /// <summary>Each of them gets its run.</summary>
    All = 2,
}

/// <summary>The times and the content of a recurring job.</summary>
/// <param name="Cron">Minute, hour, day, month and weekday, such as <c>30 2 * * *</c>.</param>
/// <param name="TimeZone">The IANA name of the time zone.</param>
public sealed record CronSchedule(string Cron, string TimeZone = "UTC")
{
    /// <summary>The content of each run, written as JSON; null for none.</summary>
    public object? Body { get; init; }

    /// <summary>The rule for times at which no worker took a run.</summary>
    public MissedRuns Missed { get; init; }

    /// <summary>With <see cref="MissedRuns.Skip"/>, how late a run can still begin; 60 s if null. Leave it null with other rules.</summary>
    public long? GraceSeconds { get; init; }
}

/// <summary>A run that the caller has until the lease ends.</summary>
/// <param name="Name">The schedule's name.</param>
/// <param name="DueAt">The time of the run. It is the same in each attempt.</param>
/// <param name="Body">The content as JSON; JSON null if there is none.</param>
/// <param name="Token">The fencing token of this attempt.</param>
/// <param name="Attempt">The number of this attempt, from 1.</param>
/// <param name="ExpiresAt">The end of the lease.</param>
public sealed record TakenRun(string Name, DateTimeOffset DueAt, JsonElement Body, long Token, long Attempt, DateTimeOffset ExpiresAt)
{
    internal JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>Reads the body as a value of a type, with member names in camel case.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value.</returns>
    public T? As<T>() => Body.Deserialize<T>(Format);
}

/// <summary>A stored schedule.</summary>
/// <param name="Name">The schedule's name.</param>
/// <param name="Schedule">Its times and content. The body is a <see cref="JsonElement"/>, or null.</param>
/// <param name="DueAt">The time of its run; null if the leader has not computed it yet.</param>
/// <param name="Attempts">How often the run was taken.</param>
/// <param name="Problem">Why the leader could not compute a time; null if it could.</param>
public sealed record ListedSchedule(string Name, CronSchedule Schedule, DateTimeOffset? DueAt, long Attempts, string? Problem)
{
    /// <summary>Whether it is paused.</summary>
    public bool IsPaused { get; init; }

    /// <summary>When <see cref="ISchedules.RunNowAsync"/> was called for a run that still waits; null if none does.</summary>
    public DateTimeOffset? ExtraAt { get; init; }
}

/// <summary>A schedule that was added or changed.</summary>
/// <param name="IsNew">Whether it was added.</param>
/// <param name="HasNewTimes">Whether it had other times before. Then the runs that had not begun are dropped.</param>
/// <param name="NextTimes">Its next three times.</param>
public sealed record SavedSchedule(bool IsNew, bool HasNewTimes, IReadOnlyList<DateTimeOffset> NextTimes);
