namespace Csmr.Gateway.Hosting;

/// <summary>Whether the REST interface accepts new callers.</summary>
public sealed class ServingState
{
    private volatile bool _isDraining;
    private volatile bool _isStarting;

    /// <summary>Whether the application around the server has not started yet. Load balancers must send it no requests.</summary>
    public bool IsStarting
    {
        get => _isStarting;
        set => _isStarting = value;
    }

    /// <summary>Whether the server is about to stop. It still answers calls, but reports that it is not ready.</summary>
    public bool IsDraining
    {
        get => _isDraining;
        set => _isDraining = value;
    }

    /// <summary>Finds the replicas in this process that have stopped, each with its group and a sentence. They stay stopped until the process restarts.</summary>
    public Func<IEnumerable<(GroupId Group, string Reason)>> FindStoppedReplicas { get; set; } = static () => [];
}
