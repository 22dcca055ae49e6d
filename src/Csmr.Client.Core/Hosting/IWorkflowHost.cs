namespace Csmr.Client.Hosting;

/// <summary>A gateway in this process, or a cluster in memory. A task hub makes its calls there.</summary>
internal interface IWorkflowHost
{
    /// <summary>Null if the manifest has no workflows.</summary>
    WorkflowService? Workflows { get; }

    TimeProvider Time { get; }

    /// <summary>Calls an operation of the machine <c>workflow</c>, or one that workflows may call.</summary>
    /// <param name="operation">Its name.</param>
    /// <param name="arguments">A JSON object.</param>
    /// <param name="waits">Whether to wait some seconds for an answer that is not empty. Such a wait takes no client's place.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<CallResult> CallAsync(string operation, byte[] arguments, bool waits, CancellationToken cancellationToken);

    /// <summary>Whether a rollout is under way, so that other servers may know other operations and arguments than this one.</summary>
    Task<bool> HasOtherBuildsAsync() => Task.FromResult(false);

    /// <summary>Counts a defect that a task hub has met, for the alert on background work.</summary>
    void CountDefect()
    {
    }
}

/// <summary>The service with the workflows.</summary>
/// <param name="Name">Its name in the manifest.</param>
/// <param name="Groups">Its groups.</param>
/// <param name="Calls">The names of the activities that are operations of the cluster.</param>
/// <param name="FullNames">These operations, each once, with its service.</param>
internal sealed record WorkflowService(
    string Name, IReadOnlyList<GroupId> Groups, IReadOnlySet<string> Calls, IReadOnlyList<string> FullNames);
