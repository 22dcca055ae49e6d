namespace Csmr.Machines;

/// <summary>A built-in machine with figures for the metrics.</summary>
public interface IMeasuredStateMachine
{
    /// <summary>Whether its queues have schedules instead of jobs.</summary>
    bool HasSchedules { get; }

    /// <summary>Captures the state in constant time. Any thread may enumerate the figures.</summary>
    /// <param name="nowMs">The group's time.</param>
    IEnumerable<QueueFigures> CaptureFigures(long nowMs);
}

/// <summary>The figures of one queue of jobs or of schedules.</summary>
/// <param name="Count">The number of its schedules, or of its jobs that are not dead.</param>
/// <param name="Failed">The number of its dead jobs, or of its schedules without a next time.</param>
/// <param name="WaitMs">For how long its oldest job or run has been due; 0 if none is.</param>
public readonly record struct QueueFigures(long Count, long Failed, long WaitMs)
{
    /// <summary>The name of a queue of jobs.</summary>
    public string? Name { get; init; }

    /// <summary>The group from which the queue was moved; null if it was not.</summary>
    public GroupId? OriginalGroup { get; init; }

    /// <summary>The number of its ready jobs; 0 while a worker has a job, or if all wait behind delayed ones.</summary>
    public long Unattended { get; init; }

    /// <summary>Differs between two captures of a replica if a worker has taken a job in between.</summary>
    public long Progress { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>Returns the figures of two queues together.</summary>
    public QueueFigures Add(QueueFigures other) => new(Count + other.Count, Failed + other.Failed, Math.Max(WaitMs, other.WaitMs));
}
