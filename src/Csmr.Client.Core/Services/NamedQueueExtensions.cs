using Csmr.Comparing;
using Csmr.Work;

namespace Csmr.Client;

/// <summary>Adds jobs to queues whose types the compiler checks.</summary>
public static class NamedQueueExtensions
{
    /// <summary>Adds a job, in the format in which an entity does. So it has the names of enums, and of a derived class.</summary>
    /// <typeparam name="TBody">The type of the queue's jobs.</typeparam>
    /// <param name="jobs">The service.</param>
    /// <param name="queue">The queue.</param>
    /// <param name="body">The job's content.</param>
    /// <param name="job">Its id, delay and priority; null for none.</param>
    /// <param name="options">The options of the call.</param>
    /// <param name="cancellationToken">Cancels the wait for the answer.</param>
    /// <returns>The job's number.</returns>
    /// <exception cref="ArgumentException">The body would not come back as it is.</exception>
    public static Task<EnqueuedJob> EnqueueAsync<TBody>(
        this IJobQueue jobs,
        QueueName<TBody> queue,
        TBody body,
        JobOptions? job = null,
        CallOptions? options = null,
        CancellationToken cancellationToken = default)
        where TBody : notnull
    {
        ArgumentNullException.ThrowIfNull(jobs);
        ArgumentNullException.ThrowIfNull(queue);
        ArgumentNullException.ThrowIfNull(body);
        var format = InterfaceFormat.OfClasses;
        var isNamed = typeof(TBody) == typeof(object) || ValueFormat.FindNamingBase(body.GetType()) != body.GetType();
        var json = isNamed ? format.Write(body) : format.Write(body, typeof(TBody));
        return jobs.SubmitAsync(queue.Name, json, job ?? new JobOptions(), options, cancellationToken);
    }
}
