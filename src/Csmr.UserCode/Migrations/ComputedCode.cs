using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Csmr.States;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Indexes;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Migrations;

/// <summary>G7: the values of a computed member are stored, so a build that computes them otherwise needs a migration.</summary>
internal static class ComputedCode
{
#pragma warning disable SYSLIB1045, MA0110 // Planted defects compile this project without source generators.
    private static readonly Regex LambdaNumbers =
        new(@"(?<=__[A-Za-z]*|\|)[0-9_]+", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
#pragma warning restore SYSLIB1045, MA0110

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
    public static OrderedDictionary<string, string> Hash(EntityType type) => new(type.Queries.Computed.Select(member => KeyValuePair.Create(
        GetName(member), Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', Describe(type, member)))), 0, 8))));

    private static string GetName(IndexSource member) => member.StoredName[StateMarks.ComputedPrefix.Length..];

    private static IEnumerable<string> Describe(EntityType type, IndexSource member) =>
        type.Code.Check.From(IndexSource.Find(type.Code.Written, member.WrittenName)!.Getter!).SelectMany(Describe);

    // Each build numbers its members anew, so they count by their signatures. So does the compiler with the lambdas of a class.
    private static IEnumerable<string> Describe(MethodFacts facts)
    {
        var bytes = facts.Method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var ends = facts.Code.Skip(1).Select(static one => one.Offset).Append(bytes.Length);
        return facts.Code.Zip(ends, (one, end) => one.Operand switch
        {
            null => Convert.ToHexString(bytes.AsSpan(one.Offset..end)),
            MemberInfo member => $"{one.Code} {LambdaNumbers.Replace($"{member.DeclaringType} {member}", "")}",
            var text => $"{one.Code} {text}",
        });
    }
}
