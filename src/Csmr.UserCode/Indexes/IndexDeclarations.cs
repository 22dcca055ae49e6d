using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Entities.Indexes;
using Csmr.States;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;
using Csmr.UserCode.Migrations;

namespace Csmr.UserCode.Indexes;

/// <summary>Reads and checks the <see cref="IndexAttribute"/>s of a class.</summary>
internal static class IndexDeclarations
{
    private const int MembersMax = 8;

    /// <summary>Returns the good indexes, sorted by name. Each other one adds a sentence with its advice to the flaws.</summary>
    public static DeclaredIndex[] Read(EntityType type, List<string> flaws)
    {
        var indexes = new SortedDictionary<string, DeclaredIndex>(StringComparer.Ordinal);
        foreach (var attribute in type.Class.GetCustomAttributes<IndexAttribute>())
        {
            if ((FindFlaw(type, attribute.Members) ?? TryAdd(type, attribute, indexes)) is { } flaw)
            {
                flaws.Add($"[Index({string.Join(", ", attribute.Members)})] of {type.Class.Name} {flaw}");
            }
        }

        return [.. indexes.Values];
    }

    private static string? TryAdd(EntityType type, IndexAttribute attribute, SortedDictionary<string, DeclaredIndex> indexes)
    {
        IndexSource[] fields = [.. attribute.Members.Select(member => IndexSource.Find(type.Class, member)!)];
        var naming = fields.Take(Math.Max(1, fields.Length - 1)).Select(static field => field.Name.Replace('_', '-'));
        var name = attribute.Name ?? string.Join("-and-", naming.Select(JsonNamingPolicy.KebabCaseLower.ConvertName));
        if (!name.Split('-').All(static word => word.Length > 0 && word.All(IsInName)))
        {
            return $"cannot be named '{name}'. Give it a Name of lower-case letters, digits and single hyphens.";
        }

        try
        {
            using var culture = new InvariantCulture();
            using var apart = Meter.BeginInitializer();
            var fresh = StateJson.FindConstructor(type.Class)!.Invoke(null);
            var members = Array.ConvertAll(fields, field => new IndexedMember(type, field, fresh, attribute.IgnoreCase));
            if (members.Count(static member => member.IsList) > 1)
            {
                return "has two lists. Give each an index of its own.";
            }

            if (attribute.IgnoreCase && !Array.Exists(members, static member => member.IgnoresCase))
            {
                return "has IgnoreCase, but no text. Remove that option.";
            }

            var index = new DeclaredIndex(name, members)
            {
                NullIsValue = attribute.NullIsValue,
                NullSince = attribute.StatedNullIsValue is null ? Levels.FindsNulls : 0,
                Migration = MigrationRules.FindLastChange(type.Code, fields),
            };
            return indexes.TryAdd(name, index) ? null : $"is named '{name}', as another index is. Add Name = \"…\" to one of them.";
        }
        catch (Exception cause) when (EntityCode.Explain(cause) is { } reason)
        {
            return $"needs the first values of its members, so the constructor must not throw: {reason}";
        }
    }

    private static string? FindFlaw(EntityType entity, IReadOnlyList<string> members)
    {
        if (members.Count is 0 or > MembersMax || members.Distinct().Count() < members.Count)
        {
            return $"needs 1 to {MembersMax} different members. Write it as [Index(nameof(Status), nameof(PlacedAt))].";
        }

        return entity.Class.IsDefined(typeof(JsonConverterAttribute), inherit: false)
            ? "cannot find members in what a converter has written. Remove [JsonConverter] from the class."
            : members.Select(member => FindFlaw(entity, member)).FirstOrDefault(static flaw => flaw is not null);
    }

    private static string? FindFlaw(EntityType entity, string member)
    {
        if (IndexSource.Find(entity.Class, member) is not { } field)
        {
            var stored = string.Join(", ", StateJson.ListFields(entity.Class).Select(static one => one.WrittenName));
            return $"names '{member}', which is not stored. Name a computed property, or one of these: {stored}.";
        }

        var item = FindItemType(entity, field);
        var type = DeclaredTypes.Plain(item ?? field.Type);
        if (SortKeys.FindKind(type) is null && IndexedId.Find(type) is null)
        {
            return $"cannot sort '{member}', which is a {(item is null ? "" : "list of ")}{type.Name.Split('`')[0]}. "
                + "Keep a text, number, bool, enum, time or Guid, or a list of these, in a member of its own, and name that.";
        }

        return field.Field is null || new StoredField(field.Field).Find<JsonConverterAttribute>() is null ? null
            : $"cannot read '{member}', which has a [JsonConverter]. Remove it, or keep the value in a second field without one.";
    }

    // The check of the state explains a type that cannot be stored.
    private static Type? FindItemType(EntityType entity, IndexSource field)
    {
        try
        {
            return IndexedMember.FindItemType(entity, field);
        }
        catch (Exception cause) when (EntityCode.Explain(cause) is not null)
        {
            return null;
        }
    }

    private static bool IsInName(char one) => char.IsAsciiLetterLower(one) || char.IsAsciiDigit(one);
}
