using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles the key <c>changes</c> of a manifest.</summary>
internal static class FollowedStores
{
    // The id of an event has a position for each group, and must fit into a header.
    private const int GroupsMax = 256;

    /// <summary>Finds the groups of each listed store, and the exposed operations that read it.</summary>
    public static FollowedStore[] Compile(ManifestFile root, CompilationContext context, IReadOnlyList<GroupPlan> groups, IReadOnlyList<OperationPlan> exposed)
    {
        var stores = groups.Where(static group => group.Machine.Definition is { Name: "kv", IsPartOfPlatform: true }).Select(static group => group.Id).ToHashSet();
        var followed = new List<FollowedStore>();
        foreach (var name in root.Changes.DistinctBy(static name => name.Value))
        {
            if (context.Require(name) is not { } service)
            {
                continue;
            }

            var own = FindGroups(service.Find("get"));
            OperationPlan[] readers = [.. exposed.Where(operation => !own.Except(FindGroups(operation)).Any())];
            var (flaw, remedy) = own.Length == 0 ? ("has no unchanged operation 'get' of the machine kv", "list a kv service, or a partition of such services")
                : own.Length > GroupsMax ? ($"has more than {GroupsMax} groups", "list its parts one by one")
                : readers.Length == 0 ? ("has no exposed operation 'get'", "expose it: a client may follow the store if it may call that operation")
                : default((string?, string));
            if (flaw is not null)
            {
                context.Findings.Add(FindingCodes.NotFollowable, name.Position, $"'{name.Value}' {flaw}", remedy);
            }

            followed.Add(new FollowedStore(name.Value, own, readers));
        }

        return [.. followed];

        GroupId[] FindGroups(OperationPlan? get) => get is { Steps: [{ Operation.Name: "get" } step] } && SingleStepPlans.IsPlain(get) && step.Router.Groups.All(stores.Contains)
            ? [.. step.Router.Groups.Distinct().OrderBy(static group => group.Name, StringComparer.Ordinal)]
            : [];
    }
}
