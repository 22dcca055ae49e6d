namespace Csmr.Workflows.Events;

/// <summary>The status of an instance. Snapshots store the numbers.</summary>
internal enum WorkflowStatus : byte
{
    Pending = 0,
    Running = 1,
    Suspended = 2,
    Completed = 3,
    Failed = 4,
    Terminated = 5,
    Canceled = 6,
}

/// <summary>The statuses and their names in JSON.</summary>
internal static class WorkflowStatuses
{
    public static IReadOnlyList<string> Names { get; } =
        ["pending", "running", "suspended", "completed", "failed", "terminated", "canceled"];

    public static IReadOnlyList<WorkflowStatus> All { get; } = Enum.GetValues<WorkflowStatus>();

    public static IReadOnlyList<WorkflowStatus> Ended { get; } = [.. All.Where(HasEnded)];

    public static bool HasEnded(this WorkflowStatus status) => status >= WorkflowStatus.Completed;

    public static string ToName(this WorkflowStatus status) => Names[(int)status];

    /// <summary>Returns null if no status has the name.</summary>
    public static WorkflowStatus? Find(string? name) => All.Cast<WorkflowStatus?>().FirstOrDefault(one => one!.Value.ToName() == name);
}
