using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Builds;

/// <summary>
/// G7: finds a stored name that a new build has lost while it has gained another one. Its data would stay behind, and the new member would
/// begin with its initializer. A build that only loses or only gains names is no rename. The texts are replicated state.
/// </summary>
internal static class Renames
{
    /// <summary>Compares two builds; null if nothing looks renamed.</summary>
    public static string? Find(StoredNames earlier, StoredNames next)
    {
        var changes = new List<Change>();
        Compare(earlier, next, changes, new(ReferenceEqualityComparer.Instance));
        return changes.Select(static change => change.MovedItem).OfType<string>().FirstOrDefault() ?? (
            from losing in changes
            from lost in losing.Lost
            from gaining in changes
            from gained in gaining.Gained
            where ReferenceEquals(losing, gaining) || gained == lost
            select Describe(losing.Names.Owner, lost, gaining.Names.Owner, gained, losing.Names.Keep)).FirstOrDefault();
    }

    /// <summary>Compares a build with a state that another one has written; null if nothing looks renamed.</summary>
    /// <param name="stored">The state, or a value in it.</param>
    /// <param name="declared">Its type in this build.</param>
    /// <param name="types">The types of this build.</param>
    /// <param name="taken">The members of this object that migrations take.</param>
    public static string? Find(JsonElement stored, Type declared, StoredTypes types, IReadOnlySet<string>? taken = null)
    {
        var type = types.Of(declared);
        if (type.Items is { } items && stored.ValueKind is JsonValueKind.Array or JsonValueKind.Object)
        {
            var values = stored.ValueKind == JsonValueKind.Array
                ? stored.EnumerateArray()
                : stored.EnumerateObject().Select(static entry => entry.Value);
            return values.Select(value => Find(value, items.ItemType, types)).FirstOrDefault(static found => found is not null);
        }

        return type.Json.Kind == JsonTypeInfoKind.Object && stored.ValueKind == JsonValueKind.Object
            ? FindInObject(stored, type, types, taken ?? new HashSet<string>())
            : null;
    }

    private static string? FindInObject(JsonElement stored, StoredType type, StoredTypes types, IReadOnlySet<string> taken)
    {
        var mark = type.Json.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        if (mark is not null && stored.TryGetProperty(mark, out var name))
        {
            var derived = type.Json.PolymorphismOptions!.DerivedTypes.FirstOrDefault(one => $"{one.TypeDiscriminator}" == name.ToString());
            type = types.Of(derived.DerivedType ?? type.Type);
        }

        var known = type.Members.Select(static member => member.Name).Concat(StoredNames.FindRemoved(type.Type)).Append(mark);
        var lost = stored.EnumerateObject().Select(static member => member.Name).Except(known.Concat(taken)).FirstOrDefault();
        if (lost is not null && Array.Find(type.Members, member => !stored.TryGetProperty(member.Name, out _)) is { } gained)
        {
            return Describe(ValueLoss.Name(type.Type), lost, ValueLoss.Name(type.Type), gained.Name, StoredNames.KeepField);
        }

        return type.Members
            .Where(member => !member.HasConverter && !taken.Contains(member.Name))
            .Select(member => stored.TryGetProperty(member.Name, out var value) ? Find(value, member.Field.FieldType, types) : null)
            .FirstOrDefault(static found => found is not null);
    }

    public static string Describe(string losing, string lost, string gaining, string gained, string keep) =>
        $"'{lost}' is gone from {losing}, and '{gained}' is new{(gaining == losing ? "" : $" in {gaining}")}, "
        + $"so stored data would not reach it. For a rename, {keep.Replace("{0}", lost, StringComparison.Ordinal)}. "
        + "To move the data, keep both, and let a method copy them. "
        + $"If they are no longer needed, put [RemovedMembers(\"{lost}\")] at the type.";

    private static string? FindMovedItem(StoredNames earlier, StoredNames next) => (
        from field in earlier.Tuples
        let now = next.Tuples.GetValueOrDefault(field.Key) ?? []
        from item in field.Value.Index()
        where item.Item is not null && now.Contains(item.Item) && now.ElementAtOrDefault(item.Index) != item.Item
        select $"'{item.Item}' has another position in the tuple '{field.Key}' of {next.Owner}, so it would get the value of another item. "
            + "Keep the order of a stored tuple, and add items at its end.").FirstOrDefault();

    private static void Compare(StoredNames? earlier, StoredNames? next, List<Change> changes, Dictionary<object, HashSet<object>> seen)
    {
        if (earlier is null || next is null || !See(seen, earlier, next))
        {
            return;
        }

        // A rollback gains the names whose removal the later build has confirmed.
        string[] lost = [.. earlier.Members.Keys.Except(next.Members.Keys).Except(next.Removed)];
        string[] gained = [.. next.Members.Keys.Except(earlier.Members.Keys).Except(earlier.Removed)];
        changes.Add(new Change(next, lost, gained, FindMovedItem(earlier, next)));
        foreach (var (name, inner) in earlier.Members)
        {
            Compare(inner, next.Members.GetValueOrDefault(name), changes, seen);
        }

        Compare(earlier.Derived, next.Derived, changes, seen);
    }

    private static bool See(Dictionary<object, HashSet<object>> seen, StoredNames earlier, StoredNames next)
    {
        seen.TryAdd(earlier, new(ReferenceEqualityComparer.Instance));
        return seen[earlier].Add(next);
    }

    private sealed record Change(StoredNames Names, string[] Lost, string[] Gained, string? MovedItem);
}
