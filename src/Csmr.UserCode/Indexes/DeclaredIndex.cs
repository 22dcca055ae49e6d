using System.Security.Cryptography;
using System.Text;

namespace Csmr.UserCode.Indexes;

/// <summary>An index of an entity's type.</summary>
/// <param name="name">The end of its operations' names.</param>
/// <param name="members">Its members. The last one sorts an answer.</param>
internal sealed class DeclaredIndex(string name, IndexedMember[] members)
{
    public string Name => name;

    public IndexedMember[] Members => members;

    /// <inheritdoc cref="Csmr.Entities.Indexes.IndexAttribute.NullIsValue"/>
    public bool NullIsValue { get; init; }

    /// <inheritdoc cref="ParameterDefinition.NullSince"/>
    public int NullSince { get; init; }

    /// <summary>The position of the member that is a list; -1 for none.</summary>
    public int ListAt { get; } = Array.FindIndex(members, static member => member.IsList);

    public bool HasComputed { get; } = Array.Exists(members, static member => member.Source.Getter is not null);

    /// <summary>The last migration that may change its members; 0 for none. It is incomplete until all entities have passed that.</summary>
    public int Migration { get; init; }

    /// <summary>Whether its entries may lack an entity that fits a query.</summary>
    public bool MayLeaveOut => ListAt >= 0 || HasComputed;

    /// <summary>IX4: equal in two builds if their pages can be merged, and their cursors fit each other.</summary>
    public string Stamp { get; } = Hash($"{string.Join(' ', members.Select(Describe))} {members[^1].Order}");

    /// <summary>Equal in two builds if they make the same entries. The tables keep entries, so it names their format.</summary>
    public string Identity { get; } = $"{IndexEntry.Format}\n{string.Join('\n', members.Select(static member => member.Identity))}";

    private static string Describe(IndexedMember member) => $"{member.Name}{(member.IsList ? "[]" : "")}{(member.IgnoresCase ? "~" : "")}";

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 4);
}
