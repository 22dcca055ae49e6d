using Csmr.Client.Hosting;
using Csmr.Composition.Plans;
using Csmr.Replication.Ports;

namespace Csmr.Calls;

/// <summary>What a gateway needs for the calls of a task hub.</summary>
internal sealed record WorkflowBinding(WorkflowService Service, CallBinder Binder)
{
    /// <summary>Returns null if the plan has no workflows.</summary>
    public static WorkflowBinding? Of(Plan plan, IKeyLocations? locations, CallLimits limits, TimeProvider clock, ISiloLevel? level = null) =>
        plan.Workflows is not { } workflows ? null : new(
            new WorkflowService(
                workflows.Service, workflows.Groups, workflows.Calls.Select(static call => call.Name).ToHashSet(), workflows.FullNames),
            new CallBinder(workflows.Offer(plan), locations, limits with { ArgumentsBytesMax = WorkflowPlan.ArgumentsBytesMax }, clock)
            {
                Level = level,
            });
}
