namespace Csmr.Client;

/// <summary>Does the jobs of a queue. Register it with <c>AddCsmrWorker</c>. Each job gets a handler from a scope of its own.</summary>
/// <typeparam name="T">The type of the jobs' bodies.</typeparam>
public interface IJobHandler<T>
{
    /// <summary>Does a job. If the method returns, the job is completed. If it throws, the job is tried again after a delay.</summary>
    /// <param name="job">The job.</param>
    /// <param name="cancellationToken">Cancelled if the lease is lost, or if the host's time for its shutdown is over.</param>
    /// <returns>Completes when the job is done.</returns>
    Task HandleAsync(CsmrJob<T> job, CancellationToken cancellationToken);
}

/// <summary>
/// Does the runs of a schedule. Register it with <c>AddCsmrSchedule</c>. Each run gets a handler from a scope of its own.
/// </summary>
public interface IScheduleHandler
{
    /// <summary>Does a run. If the method returns, the run is completed. If it throws, the run is tried again after a delay.</summary>
    /// <param name="run">The run.</param>
    /// <param name="cancellationToken">Cancelled if the lease is lost, or if the host's time for its shutdown is over.</param>
    /// <returns>Completes when the run is done.</returns>
    Task HandleAsync(CsmrRun run, CancellationToken cancellationToken);
}

/// <summary>Works in one process of an application at a time. Register it with <c>AddCsmrLeader</c>.</summary>
public interface ILeaderHandler
{
    /// <summary>Works as the leader. If the method returns, the process stays the leader. If it throws, another process can lead.</summary>
    /// <param name="term">The lock and its fencing token.</param>
    /// <param name="cancellationToken">Cancelled as soon as another process may have the lock, or when the host begins to stop.</param>
    /// <returns>Completes when the work has ended.</returns>
    Task LeadAsync(CsmrTerm term, CancellationToken cancellationToken);
}

/// <summary>The time in which one process leads.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Token">The fencing token. It is larger than the token of every earlier leader.</param>
public sealed record CsmrTerm(string Name, long Token);
