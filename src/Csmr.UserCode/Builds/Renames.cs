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
        return (
            from losing in changes
            from lost in losing.Lost
            from gaining in changes
            from gained in gaining.Gained
            where ReferenceEquals(losing, gaining) || gained == lost
            select Describe(losing.Owner, lost, gaining.Owner, gained)).FirstOrDefault();
    }

    /// <summary>Compares a build with a state that another one has written; null if nothing looks renamed.</summary>
    public static string? Find(JsonElement stored, Type declared, StoredTypes types)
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
            ? FindInObject(stored, type, types)
            : null;
    }

    private static string? FindInObject(JsonElement stored, StoredType type, StoredTypes types)
    {
        var mark = type.Json.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        if (mark is not null && stored.TryGetProperty(mark, out var name))
        {
            var derived = type.Json.PolymorphismOptions!.DerivedTypes.FirstOrDefault(one => $"{one.TypeDiscriminator}" == name.ToString());
            type = types.Of(derived.DerivedType ?? type.Type);
        }

        var known = type.Members.Select(static member => member.Name).Concat(StoredNames.FindRemoved(type.Type)).Append(mark);
        var lost = stored.EnumerateObject().Select(static member => member.Name).Except(known).FirstOrDefault();
        if (lost is not null && Array.Find(type.Members, member => !stored.TryGetProperty(member.Name, out _)) is { } gained)
        {
            return Describe(ValueLoss.Name(type.Type), lost, ValueLoss.Name(type.Type), gained.Name);
        }

        return type.Members
            .Where(static member => !member.HasConverter)
            .Select(member => stored.TryGetProperty(member.Name, out var value) ? Find(value, member.Field.FieldType, types) : null)
            .FirstOrDefault(static found => found is not null);
    }

    private static string Describe(string losing, string lost, string gaining, string gained) =>
        $"'{lost}' is gone from {losing}, and '{gained}' is new{(gaining == losing ? "" : $" in {gaining}")}, "
        + $"so stored data would not reach it. For a rename, keep the stored name, as with [JsonPropertyName(\"{lost}\")]. "
        + $"Otherwise confirm the removal with [RemovedMembers(\"{lost}\")] at the class.";

    private static void Compare(StoredNames? earlier, StoredNames? next, List<Change> changes, Dictionary<object, HashSet<object>> seen)
    {
        if (earlier is null || next is null || !See(seen, earlier, next))
        {
            return;
        }

        // A rollback gains the names whose removal the later build has confirmed.
        string[] lost = [.. earlier.Members.Keys.Except(next.Members.Keys).Except(next.Removed)];
        string[] gained = [.. next.Members.Keys.Except(earlier.Members.Keys).Except(earlier.Removed)];
        changes.Add(new Change(next.Owner, lost, gained));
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

    private sealed record Change(string Owner, string[] Lost, string[] Gained);
}
