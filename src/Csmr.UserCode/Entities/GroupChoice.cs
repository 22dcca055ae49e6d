using System.Reflection;
using Csmr.Entities;

namespace Csmr.UserCode.Entities;

/// <summary>Chooses the groups of the classes of a program without a manifest.</summary>
internal static class GroupChoice
{
    private const string Usual = "entities";

    public static string? FindWanted(Type entity) => entity.GetCustomAttribute<EntityAttribute>()!.Group;

    /// <summary>Returns the group of each class, by the name of the class.</summary>
    /// <param name="entities">The classes.</param>
    /// <param name="stored">The groups of the services that the cluster has already. These stay there.</param>
    /// <param name="operations">The names of the classes of operations.</param>
    public static Dictionary<string, string> Choose(
        IReadOnlyCollection<Type> entities, IReadOnlyDictionary<string, string> stored, IEnumerable<string> operations)
    {
        var groups = stored.ToDictionary();
        foreach (var entity in entities)
        {
            if (FindWanted(entity) is { } wanted)
            {
                groups.TryAdd(EntityType.GetName(entity), wanted);
            }
        }

        var names = entities.Select(EntityType.GetName).ToArray();
        var shared = groups.Where(static one => one.Key != one.Value).Select(static one => one.Value).ToHashSet();
        var usual = NameUsual(shared, taken: [.. names, .. operations, .. groups.Keys, .. groups.Values]);
        foreach (var name in names)
        {
            // A group with the name of a class must have that class.
            groups.TryAdd(name, shared.Contains(name) ? name : usual);
        }

        return groups;
    }

    private static string NameUsual(HashSet<string> shared, HashSet<string> taken)
    {
        string[] names = [Usual, .. Enumerable.Range(2, taken.Count).Select(static number => $"{Usual}-{number}")];
        return Array.Find(names, shared.Contains) ?? names.First(name => !taken.Contains(name));
    }
}
