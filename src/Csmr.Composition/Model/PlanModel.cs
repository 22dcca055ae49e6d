using Csmr.Composition.Plans;

namespace Csmr.Composition.Model;

/// <summary>Translates a plan to the terms of the formal model.</summary>
public static class PlanModel
{
    /// <summary>Translates a group to a replicated service, with all operations of its machine at all executing replicas.</summary>
    /// <param name="group">The group.</param>
    /// <returns>The service.</returns>
    public static ReplicatedService Of(GroupPlan group) => new(group.F, Triples(group));

    /// <summary>Translates a plan to the composition of its groups.</summary>
    /// <param name="plan">The plan.</param>
    /// <returns>The composition, with the minimum of all f.</returns>
    public static ReplicatedService Of(Plan plan) =>
        new(plan.Groups.Select(static group => group.F).Append(ReplicatedService.Nothing.F).Min(), plan.Groups.SelectMany(Triples));

    /// <summary>Computes R(x) of a client's operation: the union over the groups that its steps may reach.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="operation">The operation x.</param>
    /// <returns>The replication set.</returns>
    public static ReplicationSet R(Plan plan, OperationPlan operation) =>
        Union(plan, operation.Steps.SelectMany(static step => step.Router.Groups.Select(group => (step, group))));

    /// <summary>Computes R(x, a) of a client's operation: the union over the groups that its steps reach with these arguments.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="operation">The operation x.</param>
    /// <param name="arguments">The arguments a.</param>
    /// <returns>The replication set.</returns>
    public static ReplicationSet R(Plan plan, OperationPlan operation, Value[] arguments) => Union(
        plan,
        operation.Steps
            .Zip(Destinations.Of(operation, arguments))
            .Where(static pair => pair.Second is not null)
            .Select(static pair => (pair.First, pair.Second!.Value)));

    // All groups are combined at once, which is faster than one by one: a service may have thousands.
    private static ReplicationSet Union(Plan plan, IEnumerable<(StepPlan Step, GroupId Group)> reached)
    {
        var groups = GroupPlan.MapShards(plan.Groups);
        return new ReplicationSet(reached
            .Select(static pair => (pair.Group, Operation: pair.Step.Operation.Name))
            .Distinct()
            .SelectMany(pair => Of(groups[pair.Group]).R(new Operation(pair.Group.Name, pair.Operation)).Replicas));
    }

    private static IEnumerable<(Operation Operation, Argument Argument, Replica Replica)> Triples(GroupPlan group)
    {
        var executing = group.Replicas.Where(static replica => !replica.IsWitness).Select(replica => new Replica(group.Id, replica.Id, replica.Node)).ToArray();
        return group.Shards.SelectMany(shard => shard.Definition.Operations.SelectMany(operation =>
            executing.Select(replica => (new Operation(shard.Id.Name, operation.Name), Argument.Any, replica))));
    }
}
