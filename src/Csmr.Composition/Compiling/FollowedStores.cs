using Csmr.Changes;
using Csmr.Composition.Compiling.Checks;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles the key <c>changes</c> of a manifest.</summary>
internal static class FollowedStores
{
    // The id of an event has a position for each group, and must fit into a header.
    private const int GroupsMax = 256;

    /// <summary>Finds the groups of each listed store, and the exposed operations that read it.</summary>
    public static FollowedStore[] Compile(ManifestFile root, CompilationContext context, IReadOnlyList<OperationPlan> exposed)
    {
        var groups = context.Shards.ToArray();
        var readOperations = root.Changes.Count == 0 ? [] : groups.ToDictionary(static group => group.Id, FindReadOperation);
        var followed = new List<FollowedStore>();
        foreach (var name in root.Changes.DistinctBy(static name => name.Value))
        {
            if (context.Require(name) is not { } service)
            {
                continue;
            }

            var read = service.Operations.FirstOrDefault(operation => FindGroups(operation).Length > 0 && IsNamedAsItsStep(operation));
            var own = FindGroups(read);
            var services = groups.Where(group => own.Contains(group.Id)).Select(static group => group.Service).ToHashSet();
            var all = new StoreGroups(own,
                [.. groups.Where(one => one.IsSpare && services.Contains(one.Service)).Select(static one => one.Id)],
                context.FindFirstGroup);
            OperationPlan[] readers = [.. exposed.Where(operation => !own.Except(FindGroups(operation)).Any())];
            var (flaw, remedy) = read is null
                ? ("has no unchanged operation that reads the keys of a store, such as 'get' of the machine kv",
                    "list a service of kv or of a machine that implements IFollowableStore, or a partition of such services")
                : all.Holders.Count > GroupsMax ? ($"has more than {GroupsMax} groups", "list its parts one by one")
                : readers.Length == 0
                ? ($"has no exposed operation '{read.Name}'", "expose it: a client may follow the store if it may call that operation")
                : default((string?, string));
            if (flaw is not null)
            {
                context.Findings.Add(FindingCodes.NotFollowable, name.Position, $"'{name.Value}' {flaw}", remedy);
            }

            followed.Add(new FollowedStore(name.Value, own, readers)
            {
                All = all,
                WholeReads = read is null ? [] : ListWholeReads(read, exposed.Where(one => FindGroups(one).Length > 0), exposed),
            });
        }

        return [.. followed];

        GroupId[] FindGroups(OperationPlan? read) => read is { Steps: [var step] } && SingleStepPlans.IsPlain(read)
            && step.Router.Groups.All(group => readOperations.GetValueOrDefault(group) == step.Operation.Name)
            ? [.. step.Router.Groups.Distinct().OrderBy(static group => group.Name, StringComparer.Ordinal)]
            : [];
    }

    // A step that covers a whole store only deletes.
    private static OperationPlan[][] ListWholeReads(OperationPlan own, IEnumerable<OperationPlan> reads, IEnumerable<OperationPlan> exposed)
    {
        var groups = own.Steps[0].Router.Groups.ToHashSet();
        var whole = reads.Where(KeyReach.HasBoundsOfMachine).Select(static read => (Plan: read, Keys: new KeyReach(read.Steps))).ToArray();
        var writes = exposed.SelectMany(static operation => operation.Steps)
            .Where(static step => step is { Store: null, Operation: { Access: OperationAccess.Update, ChangesNothing: false } });
        return
        [
            .. KeyReach.ListPaths(own.Steps.Concat(writes)).Where(path => groups.Contains(path.Group))
                .Select(path => whole.Where(read => read.Keys.Includes(path)).Select(static read => read.Plan).ToArray())
                .DistinctBy(static plans => string.Join(' ', plans.Select(static plan => plan.FullName))),
        ];
    }

    private static bool IsNamedAsItsStep(OperationPlan operation) => operation.Name == operation.Steps[0].Operation.Name;

    private static string? FindReadOperation(ShardPlan group) => (PlanChecks.TryCreateMachine(group) as IFollowableStore)?.ReadOperation;
}
