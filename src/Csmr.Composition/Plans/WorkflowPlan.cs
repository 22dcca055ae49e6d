using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>The service with the machine <c>workflow</c>, and what its task hub can call. Clients cannot call these operations.</summary>
/// <param name="Service">Its name.</param>
/// <param name="Groups">Its groups, with the spare ones.</param>
/// <param name="Operations">The operations of its machine.</param>
/// <param name="Calls">The operations that workflows may call, under each of their names. The last step records the answer (WF5).</param>
public sealed record WorkflowPlan(
    string Service, IReadOnlyList<GroupId> Groups, IReadOnlyList<OperationPlan> Operations, IReadOnlyList<OperationPlan> Calls)
{
    /// <summary>The most bytes of the arguments of a call. The machine has lower limits, and names them.</summary>
    public const int ArgumentsBytesMax = WorkflowSteps.ArgumentsBytesMax;

    /// <summary>The operations that workflows may call, each once, as the manifest names them.</summary>
    public required IReadOnlyList<string> FullNames { get; init; }

    /// <summary>Returns the plan in which the task hub finds its operations.</summary>
    public Plan Offer(Plan whole) => whole with { Operations = [.. Operations, .. Calls], AllowsTransactions = false };
}
