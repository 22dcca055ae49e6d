using Csmr.Composition.Plans;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.Machines;

namespace Csmr.Hosting.Plans;

/// <summary>What a server without a manifest knows of the groups of its classes. A stored class stays in its group (SH3).</summary>
/// <param name="options">The server's options.</param>
/// <param name="learned">The groups that other servers have named.</param>
internal sealed class ClassGroups(ServerOptions options, IReadOnlyDictionary<string, string> learned)
{
    private readonly Dictionary<string, string> _stored = [];

    /// <summary>Reads the server's disk. Returns the group of each service that it or another server knows.</summary>
    public Dictionary<string, string> Read(IReadOnlyCollection<string> classes)
    {
        var directories = ListDirectories();
        foreach (var (shard, group) in directories.SelectMany(static directory => new GroupPropertiesFile(directory).ListShards()))
        {
            _stored.TryAdd(shard.Name, group.Name);
        }

        // A node also knows the names of the groups that it has no replica of.
        foreach (var name in directories.SelectMany(static directory => FormedGroupsFile.Open(directory).Names).Intersect(classes))
        {
            _stored.TryAdd(name, name);
        }

        return _stored.UnionBy(learned, static one => one.Key).ToDictionary();
    }

    /// <summary>Notes in a plan what the server only assumes. A process with all nodes has seen all disks.</summary>
    public Plan MarkAssumed(Plan plan)
    {
        if (options.Role == ServerRole.All)
        {
            return plan;
        }

        var classes = plan.Shards.Where(static shard => shard.Definition.IsEntity).Select(static shard => shard.Id.Name);

        // A server that has learned groups has heard one with data. So it does not stop at one that still guesses.
        return plan with { AssumedShards = [.. classes.Except(_stored.Keys)], AssumesAll = _stored.Count == 0 && learned.Count == 0 };
    }

    /// <summary>Warns of each class that asks for another group than the one with its data.</summary>
    public static void WarnOfWishes(Plan plan, TextWriter warnings)
    {
        foreach (var shard in plan.Shards)
        {
            if (shard.Machine is IEntityStoreType { Group: { } wanted } && wanted != shard.Group.Name)
            {
                warnings.WriteLine($"the entity '{shard.Id}' asks for the group '{wanted}', but stays in '{shard.Group}', which has "
                    + "its data. docs/use/groups.md explains how to move it");
            }
        }
    }

    private string[] ListDirectories() => options.Role switch
    {
        ServerRole.Replica => [Path.Combine(options.DataDirectory, options.Name!)],
        ServerRole.All when Directory.Exists(options.DataDirectory) =>
            [.. Directory.GetDirectories(options.DataDirectory).Where(GroupPropertiesFile.IsDataDirectory).Order(StringComparer.Ordinal)],
        _ => [],
    };
}
