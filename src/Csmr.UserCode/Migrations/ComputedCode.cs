using Csmr.States;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Indexes;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Migrations;

/// <summary>G7: the values of a computed member are stored, so a build that computes them otherwise needs a migration.</summary>
internal static class ComputedCode
{
    /// <summary>Returns a sentence with the advice; null if the stored values stay right, or a new migration computes them again.</summary>
    public static string? FindChange(ClassDescription earlier, EntityType next) =>
        next.Migrations.Last <= earlier.LastMigration
        && next.Description.Computed.Except(earlier.Computed).FirstOrDefault().Key is { } member
            ? DescribeChange(member, next)
            : null;

    public static string DescribeChange(string member, EntityType next) =>
        $"'{Array.Find(next.Queries.Computed, one => GetName(one) == member)?.WrittenName}' of {next.Class.Name} is new in an index or "
        + "has other code, so stored entities lack its right value. "
        + $"Add a migration, which may be empty: [Migration({next.Migrations.Last + 1})] private void Recompute() {{ }}";

    /// <summary>Hashes the code of each computed member.</summary>
    public static OrderedDictionary<string, string> Hash(EntityType type) =>
        new(type.Queries.Computed.Select(member => KeyValuePair.Create(GetName(member), CodeText.Hash(Describe(type, member)))));

    private static string GetName(IndexSource member) => member.StoredName[StateMarks.ComputedPrefix.Length..];

    private static IEnumerable<string> Describe(EntityType type, IndexSource member) =>
        type.Code.Check.From(IndexSource.Find(type.Code.Written, member.WrittenName)!.Getter!)
            .SelectMany(static facts => CodeText.List(facts.Method)).Select(static one => one.Text);
}
