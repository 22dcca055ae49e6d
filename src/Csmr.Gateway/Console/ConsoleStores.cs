using Csmr.Administration.Status;
using Csmr.Composition.Plans;

namespace Csmr.Gateway.Console;

/// <summary>Finds what the page Data offers: the services, and each partition of services with one machine as one store.</summary>
internal static class ConsoleStores
{
    /// <summary>Lists the stores.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="reads">The operations by which the caller may read; null if it may read all groups.</param>
    public static IEnumerable<DataStore> List(Plan plan, IReadOnlyList<OperationPlan>? reads)
    {
        var services = plan.Shards.ToLookup(static group => group.Service, StringComparer.Ordinal);
        var partitions = plan.Compositions.Where(static shape => shape.Kind == "partition")
            .ToDictionary(static shape => shape.Name, StringComparer.Ordinal);
        var readable = reads?.SelectMany(static read => read.Steps).SelectMany(static step => step.Router.Groups).ToHashSet();
        return partitions.Keys.Concat(services.Select(static service => service.Key))
            .Select(name => (Name: name, Groups: FindGroups(name)))
            .Where(store => store.Groups?.DistinctBy(static group => group.Definition.Name).Count() == 1
                && (readable is null || Array.Exists(store.Groups, group => readable.Contains(group.Id))))
            .Select(static store => Describe(store.Name, store.Groups!))
            .OrderBy(static store => store.Name, StringComparer.Ordinal);

        // Null if a part is another kind of composition.
        ShardPlan[]? FindGroups(string name)
        {
            if (!partitions.TryGetValue(name, out var partition))
            {
                return services.Contains(name) ? [.. services[name]] : null;
            }

            var parts = partition.Parts.Select(part => FindGroups(part.Service)).ToArray();
            return parts.Contains(null) ? null : [.. parts.SelectMany(static groups => groups!).DistinctBy(static group => group.Id)];
        }
    }

    private static DataStore Describe(string name, ShardPlan[] groups) => new(
        name,
        groups[0].Definition.Name,
        groups[0].Definition.IsEntity ? true : null,
        groups.Select(static group => group.Id.Name),
        groups.Where(static group => !group.IsSpare).Select(static group => group.Id.Name))
    {
        Indexes = groups[0].Definition.IsEntity && ListIndexes(groups[0].Definition).ToArray() is [_, ..] indexes ? indexes : null,
        SharedGroups = Array.FindAll(groups, static shard => shard.Id != shard.Group) is [_, ..] shared
            ? shared.ToDictionary(static shard => shard.Id.Name, static shard => shard.Group.Name)
            : null,
    };

    // A method may have such a name too, but it has a key.
    private static IEnumerable<DataIndex> ListIndexes(MachineDefinition entity)
    {
        var start = $"count-{entity.Name}-by-";
        foreach (var count in entity.Offered.Where(one => one.KeyParameters is [] && one.Name.StartsWith(start, StringComparison.Ordinal)))
        {
            var name = count.Name[start.Length..];
            var arguments = count.Parameters
                .Select(static one => new FilterArgument(one.Name, one.Type.Name, one.Summary, one.IsOptional, one.Schema));
            yield return new DataIndex(name, $"find-{entity.Name}-by-{name}", count.Name, arguments);
        }
    }
}
