using Csmr.Work;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;

namespace Csmr.DurableTask;

/// <summary>Registers, starts and signals workflows by names whose types the compiler checks.</summary>
public static class NamedWorkflowExtensions
{
    /// <summary>Registers a workflow under a name that has the type of its input.</summary>
    /// <typeparam name="TInput">The type of its input.</typeparam>
    /// <typeparam name="TOutput">The type of its result.</typeparam>
    /// <param name="tasks">The worker's tasks.</param>
    /// <param name="name">The name.</param>
    /// <param name="create">Makes the workflow's object, for each turn.</param>
    /// <returns>The tasks.</returns>
    public static DurableTaskRegistry AddWorkflow<TInput, TOutput>(
        this DurableTaskRegistry tasks, WorkflowName<TInput> name, Func<TaskOrchestrator<TInput, TOutput>> create)
    {
        ArgumentNullException.ThrowIfNull(tasks);
        ArgumentNullException.ThrowIfNull(name);
        return tasks.AddOrchestrator(name.Name, create);
    }

    /// <summary>Starts a workflow.</summary>
    /// <typeparam name="TInput">The type of its input.</typeparam>
    /// <param name="client">The client.</param>
    /// <param name="workflow">The workflow.</param>
    /// <param name="id">The id of the new instance.</param>
    /// <param name="input">Its input.</param>
    /// <param name="cancellationToken">Cancels the wait for the answer.</param>
    /// <returns>The id.</returns>
    public static Task<string> StartWorkflowAsync<TInput>(
        this DurableTaskClient client, WorkflowName<TInput> workflow, string id, TInput input, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(workflow);
        return client.ScheduleNewOrchestrationInstanceAsync(workflow.Name, input, new StartOrchestrationOptions(id), cancellationToken);
    }

    /// <summary>Raises an event of a workflow.</summary>
    /// <typeparam name="TData">The type of its payload.</typeparam>
    /// <param name="client">The client.</param>
    /// <param name="id">The id of the instance.</param>
    /// <param name="name">The event.</param>
    /// <param name="data">Its payload.</param>
    /// <param name="cancellationToken">Cancels the wait for the answer.</param>
    /// <returns>Completes when the event is stored.</returns>
    public static Task RaiseEventAsync<TData>(
        this DurableTaskClient client, string id, EventName<TData> name, TData data, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(name);
        return client.RaiseEventAsync(id, name.Name, data, cancellationToken);
    }

    /// <summary>Waits for an event.</summary>
    /// <typeparam name="TData">The type of its payload.</typeparam>
    /// <param name="context">The workflow.</param>
    /// <param name="name">The event.</param>
    /// <param name="timeout">The longest wait, after which the task is cancelled; null for none.</param>
    /// <returns>Its payload.</returns>
    public static Task<TData> WaitForEventAsync<TData>(this TaskOrchestrationContext context, EventName<TData> name, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(name);
        return timeout is { } longest
            ? context.WaitForExternalEvent<TData>(name.Name, longest)
            : context.WaitForExternalEvent<TData>(name.Name);
    }
}
