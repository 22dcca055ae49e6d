using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Model;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Machines;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Checks a whole plan.</summary>
internal static class PlanChecks
{
    /// <summary>
    /// Checks the first two rules of the model: each group has 2f + 1 acceptors, at least f + 1 replicas execute each operation, and all operations of a group have
    /// the same replication set. The earlier checks must have ensured this, so a violation is a defect of the compiler.
    /// </summary>
    public static void CheckReplication(Plan plan)
    {
        foreach (var group in plan.Groups)
        {
            var service = PlanModel.Of(group);
            var sets = service.Operations.Select(service.R).ToArray();
            Invariant.Require(group.Replicas.Count == (2 * group.F) + 1, "C1");
            Invariant.Require(sets.All(set => set.Count > group.F), "C1");
            Invariant.Require(sets.Distinct().Count() == 1, "C2");
        }
    }

    /// <summary>Checks that the groups of an atomic operation lose their data together or not at all (see <see cref="GroupPlan.ForgetsWith"/>).</summary>
    public static void CheckDurability(IReadOnlyList<GroupPlan> groups, IReadOnlyList<OperationPlan> operations, IReadOnlyList<ManifestFile> files, FindingList findings)
    {
        var byId = GroupPlan.MapShards(groups);
        foreach (var operation in operations.Where(static operation => operation is { Consistency: Consistency.Atomic, Steps.Count: > 1 }))
        {
            GroupPlan[] reached = [.. operation.Steps.SelectMany(static step => step.Router.Groups).Distinct().Select(id => byId[id]).OrderByDescending(static group => group.Durability == Durability.Memory)];
            if (Array.Find(reached, group => !group.ForgetsWith(reached[0])) is not { } other)
            {
                continue;
            }

            findings.Add(
                FindingCodes.MixedDurability,
                files.SelectMany(static file => file.Services)
                    .First(service => service.Name.Value == reached[0].Shards[0].Service).Name.Position,
                $"group '{reached[0].Id}' stores its data only in memory, but the atomic operation '{operation.Service}.{operation.Name}' also calls '{other.Id}', which keeps its data when '{reached[0].Id}' loses them",
                "give both the same durability and the same nodes, or write 'consistency: independent' for the operation");
        }
    }

    /// <summary>Checks that no store has two shards in one group. A call on all its keys would meet both twice.</summary>
    public static void CheckStores(Plan plan, IReadOnlyList<ManifestFile> files, FindingList findings)
    {
        var stores = plan.Operations.SelectMany(static operation => operation.Steps).Select(static step => step.Store)
            .Concat(plan.Followed.Select(static store => store.All)).OfType<StoreGroups>().Distinct();
        var pairs = stores.SelectMany(
            static store => store.Shards.Zip(store.Holders).GroupBy(static one => one.Second, static one => one.First));
        foreach (var shards in pairs.Where(static group => group.Count() > 1))
        {
            var names = shards.Select(static shard => shard.Service.ToString()).ToArray();
            findings.Add(
                FindingCodes.BadSharing,
                files.SelectMany(static file => file.Services).First(service => service.Name.Value == names[1]).Name.Position,
                $"'{names[0]}' and '{names[1]}' are parts of one partition, but share the group '{shards.Key.Service}'",
                $"write 'group: {names[1]}' at '{names[1]}'");
        }
    }

    /// <summary>Warns of <c>threads</c> at a machine that prepares no calls.</summary>
    public static void WarnOfIdleThreads(Plan plan, IReadOnlyList<ManifestFile> files, FindingList findings)
    {
        foreach (var group in plan.Groups.Where(static group => group.Threads > 1).Select(static group => group.Shards[0])
            .DistinctBy(static one => one.Service))
        {
            if (TryCreateMachine(group) is not (null or IParallelStateMachine))
            {
                findings.Add(
                    FindingCodes.IdleThreads,
                    files.SelectMany(static file => file.Services).First(service => service.Name.Value == group.Service).Threads!.Position,
                    $"machine '{group.Machine.Definition.Name}' executes one call after the other, so 'threads' has no effect",
                    group.Machine.Definition.IsPartOfPlatform
                        ? "remove 'threads'. If the service has keys, use 'partitions': their groups execute side by side"
                        : "implement IParallelStateMachine, or remove 'threads'");
            }
        }
    }

    /// <summary>Warns of machines that save their whole state before each update that may be rolled back.</summary>
    public static void WarnOfWholeStates(Plan plan, IReadOnlyList<ManifestFile> files, FindingList findings)
    {
        var reported = new HashSet<string>(StringComparer.Ordinal);
        foreach (var operation in plan.Operations.Where(static operation => operation.RollsStepsBack))
        {
            var isFirst = UndoRules.FindFirstPhase(operation);
            var saved = operation.Steps.Where((step, index) => isFirst[index] && step.Operation.Access == OperationAccess.Update).SelectMany(static step => step.Router.Groups).Distinct();
            foreach (var group in saved.Select(plan.Shard).OfType<ShardPlan>()
                .Where(group => reported.Add(group.Service) && SavesWholeState(group)))
            {
                var service = files.SelectMany(static file => file.Services).First(service => service.Name.Value == group.Service);
                findings.Add(
                    FindingCodes.SavesWholeState,
                    service.Machine?.Position ?? service.Name.Position,
                    $"machine '{group.Machine.Definition.Name}' saves its whole state in each call of '{operation.Name}', because the step may be rolled back",
                    "implement IUndoableStateMachine if the state can grow");
            }
        }
    }

    /// <summary>Warns of unused services and compositions.</summary>
    public static void WarnOfUnused(IReadOnlyList<ManifestFile> files, CompilationContext context, FindingList findings)
    {
        foreach (var service in files.SelectMany(static file => file.Services).Where(service => !context.IsUsed(service.Name.Value)))
        {
            findings.Add(FindingCodes.UnusedService, service.Name.Position, $"service '{service.Name.Value}' is not used", "compose it, expose it or remove it");
        }

        foreach (var composition in files.SelectMany(static file => file.Compositions).Where(composition => !context.IsUsed(composition.Name.Value)))
        {
            findings.Add(
                FindingCodes.UnusedComposition, composition.Name.Position, $"composition '{composition.Name.Value}' is not used", "compose it, expose it or remove it");
        }
    }

    /// <summary>Warns of nodes without replicas, and of very different numbers of replicas per node.</summary>
    public static void WarnOfShares(Plan plan, ManifestFile root, FindingList findings)
    {
        if (root.Nodes is null || plan.Balance is { MovesReplicas: true })
        {
            return;
        }

        var carried = plan.Groups.SelectMany(static group => group.Replicas).Select(static replica => replica.Node).ToHashSet(StringComparer.Ordinal);
        foreach (var node in root.Nodes.Value.Where(node => !carried.Contains(node.Value)))
        {
            findings.Add(FindingCodes.IdleNode, node.Position, $"node '{node.Value}' has no replica", "place one there or remove the node");
        }

        var shares = plan.Nodes
            .Where(carried.Contains)
            .Select(node => (node, share: plan.Groups.Count(group => group.Replicas.Any(replica => !replica.IsWitness && replica.Node == node))))
            .OrderBy(static pair => pair.share)
            .ToArray();
        var (least, most) = (shares[0], shares[^1]);
        if (most.share > least.share + 2 && most.share > 2 * least.share)
        {
            findings.Add(
                FindingCodes.UnevenShares,
                root.Nodes.Position,
                $"node '{most.node}' executes the operations of {most.share} groups, but node '{least.node}' only of {least.share}",
                "distribute the placements more evenly");
        }
    }

    private static bool SavesWholeState(ShardPlan group) =>
        TryCreateMachine(group) is not (null or IUndoableStateMachine or IDivisibleStateMachine);

    public static IStateMachine? TryCreateMachine(ShardPlan group)
    {
        try
        {
            return group.Machine.Create(group.Settings);
        }
#pragma warning disable CA1031 // A machine of a user's own may fail in any way: a server reports that.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null;
        }
    }
}
