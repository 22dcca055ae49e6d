namespace Csmr.Client;

/// <summary>Gives a <see cref="Worker"/> its work: the jobs of a queue, or the runs of a schedule.</summary>
internal interface IWorkSource
{
    /// <summary>The word for a piece of its work, in the log.</summary>
    string Kind { get; }

    /// <summary>Makes the calls that must succeed before the worker takes anything.</summary>
    Task PrepareAsync(CancellationToken cancellationToken);

    Task<ITakenWork?> TakeAsync(CallOptions options, CancellationToken cancellationToken);
}

/// <summary>One attempt of a job or a run. Each call carries the attempt's token, so a repetition does no harm.</summary>
internal interface ITakenWork
{
    /// <summary>The job's number, or the time of the run.</summary>
    string Id { get; }

    long Attempt { get; }

    /// <summary>The length of its lease, also after a renewal.</summary>
    TimeSpan Lease { get; }

    /// <summary>Finds the trace that the handler continues; null for a new one.</summary>
    Task<string?> FindTraceAsync(CancellationToken cancellationToken);

    Task HandleAsync(IServiceProvider scope, WorkLease lease, CancellationToken cancellationToken);

    /// <summary>Returns whether the worker still has the work.</summary>
    Task<bool> ExtendAsync(CallOptions options);

    /// <summary>Returns whether the worker still had the work.</summary>
    Task<bool> CompleteAsync();

    Completion NewCompletion();

    /// <summary>Returns whether this was the last attempt.</summary>
    Task<bool> FailAsync(string reason, long? delaySeconds);

    /// <summary>Lets another worker take the work at once. This is never the last attempt.</summary>
    Task GiveBackAsync();
}
