using Csmr.Administration.Status;
using Csmr.Composition.Plans;

namespace Csmr.Gateway.Status;

/// <summary>Computes replication sets: R(x, a) if the arguments determine the groups, otherwise R(x) as far as they restrict it.</summary>
internal static class ReplicationSets
{
    public static ReplicationSetAnswer Of(Plan plan, OperationPlan operation, Value[] arguments)
    {
        ReachedStep[] steps =
        [
            .. operation.Steps.Zip(Destinations.Possible(operation, arguments), (step, shards) => Describe(plan, step, shards))
                .Where(static step => step.Groups.Count > 0),
        ];
        ReachedGroup[] groups =
        [
            .. steps.SelectMany(static step => step.Groups).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
                .Select(name => plan.Group(new GroupId(name))).OfType<GroupPlan>().Select(Describe),
        ];
        var given = operation.Parameters.Zip(arguments)
            .Where(static pair => !pair.Second.IsNull)
            .ToDictionary(static pair => pair.First.Name, static pair => pair.Second, StringComparer.Ordinal);
        var executing = groups.SelectMany(static group =>
            group.Replicas.Where(static replica => !replica.Witness).Select(replica => $"{group.Group}/{replica.Replica}@{replica.Node}"));
        return new ReplicationSetAnswer(operation.UniqueName, given, steps, groups, [.. executing]);
    }

    private static ReachedStep Describe(Plan plan, StepPlan step, IReadOnlyList<GroupId> shards) =>
        new(step.Id, step.Service, step.Operation.OfferedName, [.. shards.Select(shard => plan.GroupOf(shard).Id.Name)]);

    private static ReachedGroup Describe(GroupPlan group) => new(
        group.Id.Name,
        group.F,
        [.. group.Replicas.Select(static replica => new ReachedReplica(replica.Id.ToString(), replica.Node, replica.IsWitness))]);
}
