using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Operations;

/// <summary>
/// OP5: an entity travels with four bytes for each stored name of its group's build. The group that runs the operation may have another
/// build, and must not use one in which a member looks <see cref="Renames">renamed</see>.
/// </summary>
internal static class MemberHashes
{
    public static byte[] Of(StoredNames names) =>
    [
        .. ListPaths(names, "", new(ReferenceEqualityComparer.Instance))
            .SelectMany(static path => SHA256.HashData(Encoding.UTF8.GetBytes(path))[..sizeof(int)]),
    ];

    /// <summary>Whether one of two builds has all names of the other one.</summary>
    public static bool Agree(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        if (one.SequenceEqual(other))
        {
            return true;
        }

        HashSet<int> first = [.. MemoryMarshal.Cast<byte, int>(one)];
        HashSet<int> second = [.. MemoryMarshal.Cast<byte, int>(other)];
        return first.IsSubsetOf(second) || second.IsSubsetOf(first);
    }

    // An unknown member of an enum fails the call anyway, so only fields count.
    private static List<string> ListPaths(StoredNames? names, string path, HashSet<StoredNames> seen)
    {
        if (names is null || !seen.Add(names))
        {
            return [];
        }

        List<string> paths = [.. names.Removed.Select(name => $"{path}.{name}")];
        foreach (var (name, items) in names.Tuples.OrderBy(static field => field.Key, StringComparer.Ordinal))
        {
            paths.Add($"{path}.{name}");
            paths.AddRange(items.Select((item, position) => $"{path}.{name} {position} {item}"));
            paths.AddRange(ListPaths(names.Members[name], $"{path}.{name}", seen));
        }

        foreach (var (name, derived) in names.Derived?.Members ?? [])
        {
            paths.AddRange(ListPaths(derived, $"{path}:{name}", seen));
        }

        return paths;
    }
}
