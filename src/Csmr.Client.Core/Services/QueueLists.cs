using System.Text.Json;

namespace Csmr.Client;

/// <summary>The numbers of jobs in a queue.</summary>
/// <param name="Ready">The jobs that wait for a worker.</param>
/// <param name="Taken">The jobs that workers have.</param>
/// <param name="Delayed">The jobs whose delay has not ended.</param>
/// <param name="Dead">The jobs whose last attempt has failed.</param>
/// <param name="Dropped">The dead jobs that were dropped since the queue was last empty.</param>
public sealed record QueueStats(long Ready, long Taken, long Delayed, long Dead, long Dropped)
{
    /// <summary>Since when the oldest job that is not dead has been due; null if none is.</summary>
    public DateTimeOffset? OldestAt { get; init; }

    /// <summary>The queue's limits.</summary>
    public QueueLimits Limits { get; init; } = new();
}

/// <summary>Limits how many jobs of a queue the workers get.</summary>
/// <param name="TakenMax">The most jobs that are taken at once; 0 pauses the queue, and null is no limit.</param>
/// <param name="TakesPerSecond">The most attempts that begin in any second; null for no limit.</param>
public sealed record QueueLimits(long? TakenMax = null, long? TakesPerSecond = null);

/// <summary>All that a queue knows of a job.</summary>
/// <param name="Job">The job. One that is done has only its number and its state.</param>
/// <param name="Until">The end of its lease, its delay or its result; null if there is none.</param>
/// <param name="Result">Its result, or why it is dead.</param>
public sealed record FoundJob(QueuedJob Job, DateTimeOffset? Until, JobResult Result);

/// <summary>A queue that has jobs or results.</summary>
/// <param name="Queue">The queue's name.</param>
/// <param name="Jobs">The number of jobs that are not dead.</param>
/// <param name="Dead">The number of dead jobs.</param>
public sealed record ListedQueue(string Queue, long Jobs, long Dead);

/// <summary>A job that is not dead.</summary>
/// <param name="Job">The job's number.</param>
/// <param name="Body">The content of the job as JSON.</param>
/// <param name="State"><c>ready</c>, <c>delayed</c> or <c>taken</c>.</param>
/// <param name="Attempts">How often it was taken.</param>
public sealed record QueuedJob(long Job, JsonElement Body, string State, long Attempts)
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
    public T? As<T>() => Body.Deserialize<T>(Format);
}
