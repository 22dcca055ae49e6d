namespace Csmr.Composition.Plans;

/// <summary>Tells which groups have outboxes.</summary>
public static class MessageSenders
{
    /// <summary>Lists the groups of entities and of workflows.</summary>
    public static IEnumerable<GroupPlan> ListSenders(this Plan plan) =>
        plan.Groups.Where(group => group.Definition.IsEntity || plan.Workflows?.Groups.Contains(group.Id) == true);
}
