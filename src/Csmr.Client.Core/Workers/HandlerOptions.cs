namespace Csmr.Client;

/// <summary>The options that workers, schedules and leaders have in common.</summary>
public abstract class CsmrHandlerOptions
{
    private static readonly TimeSpan DelayLimit = TimeSpan.FromDays(30);

    private protected CsmrHandlerOptions()
    {
    }

    /// <summary>The exposed service; the client's setting <c>Service</c> if null.</summary>
    public string? Service { get; set; }

    /// <summary>The names of the machine's operations in the composition, if they differ: <c>Names["take"] = "take-mail"</c>.</summary>
    public IDictionary<string, string> Names { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>The time after which another process takes over if this one dies: from 2 s to a day. The lease is renewed.</summary>
    public TimeSpan Lease { get; set; } = LeaseKeeper.LeaseDefault;

    /// <summary>The delay after the first failure of a handler. It doubles with each further failure.</summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The longest delay after a failure: at most 30 days.</summary>
    public TimeSpan RetryDelayMax { get; set; } = TimeSpan.FromMinutes(10);

    internal long LeaseSeconds => BackOff.ToSeconds(Lease);

    internal TimeSpan GetDelay(long failures) => BackOff.After(failures, RetryDelay, RetryDelayMax);

    internal virtual string? FindProblem() =>
        Lease < LeaseKeeper.LeaseMin || Lease > LeaseKeeper.LeaseMax ? $"{nameof(Lease)} is {Lease:c}. It must be from 2 s to a day."
        : RetryDelay < TimeSpan.Zero ? $"{nameof(RetryDelay)} must not be negative."
        : RetryDelayMax < RetryDelay || RetryDelayMax > DelayLimit
            ? $"{nameof(RetryDelayMax)} is {RetryDelayMax:c}. It must be from {nameof(RetryDelay)} ({RetryDelay:c}) to 30 days."
        : null;
}

/// <summary>The options of <c>AddCsmrWorker</c>.</summary>
public sealed class CsmrWorkerOptions : CsmrHandlerOptions
{
    /// <summary>How many jobs the process does at a time.</summary>
    public int Parallelism { get; set; } = 1;

    /// <summary>
    /// Whether the lease is the queue's <c>leaseSecondsDefault</c>, which an operator can change while the worker runs. The worker calls
    /// <c>queue-settings</c> for it, and ignores <see cref="CsmrHandlerOptions.Lease"/>.
    /// </summary>
    public bool UsesQueueLease { get; set; }

    internal override string? FindProblem() => Parallelism < 1 ? $"{nameof(Parallelism)} must be at least 1." : base.FindProblem();
}

/// <summary>The options of <c>AddCsmrSchedule</c>.</summary>
public sealed class CsmrScheduleOptions : CsmrHandlerOptions
{
    /// <summary>
    /// The name of the schedule and of its queue. If it is null, the class <c>MonthlyInvoices</c> gives <c>monthly-invoices</c>.
    /// </summary>
    public string? Name { get; set; }

    /// <summary>The IANA name of the time zone.</summary>
    public string TimeZone { get; set; } = "UTC";

    /// <summary>The rule for times at which no worker took a run.</summary>
    public MissedRuns Missed { get; set; }

    /// <summary>With <see cref="MissedRuns.Skip"/>, how late a run can still begin; 60 s if null.</summary>
    public TimeSpan? Grace { get; set; }

    /// <summary>If this attempt of a run or a later one fails, the worker gives the run up. The schedule then gets its next run.</summary>
    public int AttemptsMax { get; set; } = 5;

    internal override string? FindProblem() =>
        Name is "" ? $"{nameof(Name)} is empty. Give a name, or null for the name of the class."
        : AttemptsMax < 1 ? $"{nameof(AttemptsMax)} must be at least 1."
        : Grace is not null && (Missed != MissedRuns.Skip || Grace <= TimeSpan.Zero)
            ? $"{nameof(Grace)} must be above 0, and needs {nameof(Missed)} = {nameof(MissedRuns)}.{nameof(MissedRuns.Skip)}."
        : base.FindProblem();
}

/// <summary>The options of <c>AddCsmrLeader</c>.</summary>
public sealed class CsmrLeaderOptions : CsmrHandlerOptions;
