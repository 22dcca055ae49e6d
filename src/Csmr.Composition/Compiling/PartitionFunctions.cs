using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Creates partition functions, and reports overlapping partitions and keys without a partition.</summary>
internal static class PartitionFunctions
{
    /// <summary>Creates a function. Its partitions are numbered in the order of the manifest, with the default last.</summary>
    /// <param name="node">The partitioning in the manifest.</param>
    /// <param name="findings">Receives the findings.</param>
    /// <param name="separator">Ends the text of a key that a hash takes; null for the whole key.</param>
    /// <returns>The function; null if there is an error.</returns>
    public static PartitionFunction? Make(PartitionNode node, FindingList findings, string? separator = null)
    {
        if (node.Ranges is not null)
        {
            return Ranges(node.Ranges, findings);
        }

        if (node.Prefixes is not null)
        {
            return Prefixes(node, node.Prefixes, findings);
        }

        return node.Hash is null ? null : Hash(node.Hash, separator, findings);
    }

    /// <summary>Returns the number of partitions.</summary>
    public static int Count(PartitionNode node) =>
        node.Ranges?.Count ?? node.Hash?.Groups ?? ((node.Prefixes?.Count ?? 0) + (node.Default is null ? 0 : 1));

    private static RangePartitions? Ranges(IReadOnlyList<RangeNode> ranges, FindingList findings)
    {
        var sorted = new List<(string From, string? To, int Index)>();
        foreach (var (range, index) in ranges.Select(static (range, index) => (range, index)))
        {
            RefusePattern(range.From, "border", findings);
            RefusePattern(range.To, "border", findings);
            var from = range.From?.Value ?? "";
            if (range.To is not null && string.CompareOrdinal(from, range.To.Value) >= 0)
            {
                var how = from == range.To.Value ? "empty" : "reversed";
                findings.Add(
                    FindingCodes.EmptyRange,
                    range.Position,
                    $"the range from '{Suggestion.Shown(from)}' to '{Suggestion.Shown(range.To.Value)}' is {how}",
                    "the range includes 'from' and ends before 'to', so 'from' must come first");
                continue;
            }

            sorted.Add((from, range.To?.Value, index));
        }

        sorted.Sort(static (left, right) => string.CompareOrdinal(left.From, right.From) is var order and not 0 ? order : left.Index.CompareTo(right.Index));
        var isWhole = sorted.Count == ranges.Count;
        string? end = "";
        foreach (var (from, to, index) in sorted)
        {
            isWhole &= Follows(end, from, ranges[index].Position, findings);
            end = end is null || (to is not null && string.CompareOrdinal(to, end) < 0) ? end : to;
        }

        if (end is not null && isWhole)
        {
            isWhole = false;
            findings.Add(FindingCodes.Gap, ranges[sorted[^1].Index].Position, $"keys from '{Suggestion.Shown(end)}' on belong to no range", "remove 'to' from the last range");
        }

        return isWhole && sorted.Count > 0
            ? new RangePartitions([.. sorted.Select(static range => range.From)], [.. sorted.Select(static range => range.Index)])
            : null;
    }

    private static bool Follows(string? end, string from, Position position, FindingList findings)
    {
        var order = end is null ? -1 : string.CompareOrdinal(from, end);
        if (order < 0)
        {
            findings.Add(
                FindingCodes.Overlap,
                position,
                $"keys from '{Suggestion.Shown(from)}' on already belong to an earlier range",
                end is null ? "end that range with 'to'" : $"start at '{Suggestion.Shown(end)}'");
        }
        else if (order > 0)
        {
            findings.Add(
                FindingCodes.Gap,
                position,
                end!.Length == 0
                    ? $"keys below '{Suggestion.Shown(from)}' belong to no range"
                    : $"keys from '{Suggestion.Shown(end)}' to '{Suggestion.Shown(from)}' belong to no range",
                end.Length == 0 ? "remove 'from' from the first range" : $"start at '{Suggestion.Shown(end)}'");
        }

        return order == 0;
    }

    private static PrefixPartitions? Prefixes(PartitionNode node, IReadOnlyList<PrefixNode> prefixes, FindingList findings)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var isWhole = true;
        foreach (var prefix in prefixes)
        {
            RefusePattern(prefix.Prefix, "prefix", findings);
            if (!seen.Add(prefix.Prefix.Value))
            {
                isWhole = false;
                findings.Add(FindingCodes.Overlap, prefix.Prefix.Position, $"prefix '{Suggestion.Shown(prefix.Prefix.Value)}' is given twice", "give it once");
            }
        }

        if (seen.Contains("") == node.Default is not null)
        {
            isWhole = false;
            var (code, message, remedy) = node.Default is null
                ? (FindingCodes.Gap, "keys without one of the prefixes belong to no partition", "add 'default'")
                : (FindingCodes.Overlap, "the empty prefix and 'default' both include all keys", "keep one of them");
            findings.Add(code, node.Default?.Position ?? node.Position, message, remedy);
        }

        if (!isWhole)
        {
            return null;
        }

        var texts = prefixes.Select(static prefix => prefix.Prefix.Value).Concat(node.Default is null ? [] : [""]).ToArray();
        return new PrefixPartitions(texts, [.. Enumerable.Range(0, texts.Length)]);
    }

    /// <summary>Refuses texts such as 'eu/*', because no key begins like that.</summary>
    private static void RefusePattern(Located<string>? text, string kind, FindingList findings)
    {
        if (text is { IsLiteral: false, Value: [.., '*' or '%'] or ['^', ..] })
        {
            var plain = text.Value.TrimStart('^').TrimEnd('*', '%', '.');
            var remedy = plain.Length > 0 ? $"write '{Suggestion.Shown(plain)}'" : "remove it";
            findings.Add(
                FindingCodes.LooksLikePattern,
                text.Position,
                $"a {kind} is a text, not a pattern: keys are compared with '{Suggestion.Shown(text.Value)}' literally",
                $"{remedy}. But if the service has stored keys, do not change it: put it in single quotes");
        }
    }

    private static HashPartitions? Hash(HashNode hash, string? separator, FindingList findings)
    {
        if (hash.Groups <= hash.Buckets.Value)
        {
            return new HashPartitions(hash.Buckets.Value, hash.Groups, separator);
        }

        findings.Add(
            FindingCodes.OutOfBounds,
            hash.Buckets.Position,
            $"{hash.Buckets.Value} buckets are too few for {hash.Groups} partitions",
            "use more buckets; their number can never change later");
        return null;
    }
}
