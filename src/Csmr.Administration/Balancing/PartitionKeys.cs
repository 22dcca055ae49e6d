using Csmr.Composition.Plans;

namespace Csmr.Administration.Balancing;

/// <summary>A range of the keys of one shard, and the group that has it.</summary>
/// <param name="To">The end, not in the range; null for an open one.</param>
/// <param name="Moves">How often the keys were moved.</param>
public sealed record PlacedRange(GroupId Shard, string From, string? To, GroupId Group, long Moves);

/// <summary>Keys that belong into one group, and are in several.</summary>
/// <param name="Keys">Whole partition keys.</param>
/// <param name="Holder">A group that has some of them.</param>
/// <param name="Into">The group with those that were moved most often.</param>
public sealed record PartedKeys(KeyPart Keys, GroupId Holder, GroupId Into);

/// <summary>SH6: the keys that begin with one partition key and the separator are one range, and stay together in all shards.</summary>
public static class PartitionKeys
{
    /// <summary>Moves the start of a range to the start of the partition key that it is in.</summary>
    public static string RoundDown(string border, string? separator) => FindStart(border, separator) ?? border;

    /// <summary>Moves the end of a range to the end of the partition key that it is in. Null is an open end.</summary>
    public static string? RoundUp(string? border, string? separator)
    {
        if (border is null || FindStart(border, separator) is not { } start || start == border)
        {
            return border;
        }

        return start.TrimEnd(char.MaxValue) is [.. var head, var last] ? $"{head}{(char)(last + 1)}" : null;
    }

    /// <summary>Finds the first keys that a move has left apart, or that a new service has not followed; null for none.</summary>
    /// <param name="first">The group in which the keys begin.</param>
    /// <param name="known">All that the groups know of moves. Of two ranges with one key, the one with more moves is right.</param>
    public static PartedKeys? FindParted(GroupPlan first, IEnumerable<PlacedRange> known)
    {
        var shards = first.Shards.Where(static shard => shard.MovesTo is null).Select(static shard => shard.Id).ToArray();
        var ranges = known.Where(range => shards.Contains(range.Shard)).ToArray();
        var borders = ranges.SelectMany(static range => (string?[])[range.From, range.To]).OfType<string>()
            .SelectMany(border => (string?[])[RoundDown(border, first.Separator), RoundUp(border, first.Separator)]).OfType<string>()
            .Append("").Distinct().Order(StringComparer.Ordinal).ToArray();
        foreach (var (index, from) in borders.Index())
        {
            var to = borders.ElementAtOrDefault(index + 1);
            var places = shards.SelectMany(shard => ListPlaces(new PlacedRange(shard, from, to, first.Id, Moves: 0), ranges))
                .OrderByDescending(static place => place.Moves).ThenBy(static place => place.Group.Name, StringComparer.Ordinal)
                .ToArray();
            if (Array.Find(places, place => place.Group != places[0].Group) is { } behind)
            {
                return new PartedKeys(new KeyPart(first.Id, from, to, Share: 0), behind.Group, places[0].Group);
            }
        }

        return null;
    }

    private static string? FindStart(string border, string? separator)
    {
        var length = PartitionFunction.GetPartitionKey(border, separator).Length;
        return length < border.Length ? border[..(length + separator!.Length)] : null;
    }

    /// <summary>Lists where the parts of a range are. It leaves out single keys that were too large for their move.</summary>
    /// <param name="unmoved">The range in its first group.</param>
    private static IEnumerable<PlacedRange> ListPlaces(PlacedRange unmoved, PlacedRange[] known)
    {
        var ranges = Array.FindAll(known, range => range.Shard == unmoved.Shard);
        var starts = ranges.SelectMany(static range => (string?[])[range.From, range.To]).OfType<string>()
            .Where(border => Contains(unmoved, border)).Append(unmoved.From).Distinct().Order(StringComparer.Ordinal).ToArray();
        return from start in starts.Index()
               where (starts.ElementAtOrDefault(start.Index + 1) ?? unmoved.To) != $"{start.Item}\0"
               select ranges.Where(range => Contains(range, start.Item)).MaxBy(static range => range.Moves) ?? unmoved;
    }

    private static bool Contains(PlacedRange range, string key) =>
        string.CompareOrdinal(range.From, key) <= 0 && (range.To is null || string.CompareOrdinal(key, range.To) < 0);
}
