namespace Csmr.Replication.Keys;

/// <summary>A range of the keys that begin in one group, in all its shards.</summary>
/// <param name="To">The end, not in the range; null for an open one.</param>
/// <param name="Share">Its part of the bytes or calls of the group that has it, from 0 to 1.</param>
public sealed record KeyShare(GroupId OriginalGroup, string From, string? To, double Share);

/// <summary>A key that stands for a number of bytes or calls. All samples of a list stand for the same number.</summary>
internal readonly record struct SampledKey(GroupId OriginalGroup, string Key);

/// <summary>The keys of a group at one moment. It finds the range that divides the group best. Any single thread may use it.</summary>
public sealed record KeySurvey
{
    private const int SamplesMax = 1024;

    private readonly (GroupId OriginalGroup, IEnumerable<StateItem> Items)[] _items;
    private readonly (GroupId OriginalGroup, KeyRangeLocation Range)[] _ranges;
    private readonly SampledKey[] _calls;

    internal KeySurvey(GroupId self, KeyLocations locations, CallCounter? counter)
    {
        _items = Array.ConvertAll(
            locations.Machines, static one => (one.OriginalGroup, (one.Machine as IItemizedStateMachine)?.CaptureItems() ?? []));
        HasReceivedKeys = Array.Exists(_items, one => !locations.Shards.Has(one.OriginalGroup));
        _ranges = Join(locations.All.Append((self, locations.Find(self, "")!)).Where(place => place.Item2.Group == self));
        _calls = counter?.CopyKeys() ?? [];
    }

    /// <summary>Finds the group in which the keys of a shard begin; null if they cannot move. Its shards split together.</summary>
    public Func<GroupId, GroupId?> FindFirstGroup { get; init; } = static shard => shard;

    /// <summary>The text that ends the partition key of a key; null if the whole key is one.</summary>
    public string? Separator { get; init; }

    /// <summary>Whether the group has keys of another one.</summary>
    public bool HasReceivedKeys { get; }

    /// <summary>Equal in two surveys if no keys have moved between them.</summary>
    public string Ranges => string.Join('\n', _ranges.Select(static place => (place.OriginalGroup, place.Range.From, place.Range.To)));

    /// <summary>Finds the range with about half of the recent calls; null if there were none.</summary>
    public KeyShare? HalveCalls() => Halve(_calls);

    /// <summary>Reads all keys.</summary>
    /// <returns>Their size with their values, and the range with about half of it; no range if there are no keys.</returns>
    public (long Bytes, KeyShare? Half) HalveBytes()
    {
        var (samples, bytes, bytesPerSample) = (new List<SampledKey>(), 0L, 1L);
        foreach (var (originalGroup, items) in _items)
        {
            foreach (var (key, body) in items.Where(static item => item.Key is not null))
            {
                bytes += key!.Length + body.Length;
                while (samples.Count < bytes / bytesPerSample)
                {
                    samples.Add(new SampledKey(originalGroup, key));
                    if (samples.Count == SamplesMax)
                    {
                        (samples, bytesPerSample) = ([.. samples.Where(static (_, index) => index % 2 == 1)], 2 * bytesPerSample);
                    }
                }
            }
        }

        return (bytes, Halve(samples));
    }

    // Neighbours differ in their moves, and shards may differ in that.
    private static (GroupId OriginalGroup, KeyRangeLocation Range)[] Join(IEnumerable<(GroupId Shard, KeyRangeLocation Range)> held)
    {
        var joined = new List<(GroupId Shard, KeyRangeLocation Range)>();
        foreach (var (shard, range) in held.DistinctBy(static place => (place.Shard, place.Range.From)))
        {
            if (joined is [.., var last] && last.Shard == shard && last.Range.To == range.From)
            {
                joined[^1] = (shard, last.Range with { To = range.To });
            }
            else
            {
                joined.Add((shard, range));
            }
        }

        return [.. joined];
    }

    // The candidates are the ends of the ranges that the group has, from each sampled partition key on.
    private KeyShare? Halve(IReadOnlyList<SampledKey> samples)
    {
        var byRange = (
            from sample in samples
            let index = FindRange(sample)
            let first = FindFirstGroup(sample.OriginalGroup)
            where index >= 0 && first is not null
            group sample.Key by (First: first.Value, _ranges[index].Range.From, _ranges[index].Range.To)).ToArray();
        double total = byRange.Sum(static keys => keys.Count());
        var candidates =
            from held in byRange
            from border in ListBorders([.. held.Order(StringComparer.Ordinal)])
            let start = string.CompareOrdinal(border.Key, held.Key.From) < 0 ? held.Key.From : border.Key
            select new KeyShare(held.Key.First, start, held.Key.To, border.SamplesFrom / total);
        return candidates.MinBy(static candidate => Math.Abs(candidate.Share - 0.5));
    }

    /// <summary>SH6: lists a border in front of each partition key, with the number of samples from there on.</summary>
    private IEnumerable<(string Key, int SamplesFrom)> ListBorders(string[] sorted)
    {
        foreach (var (index, key) in sorted.Index())
        {
            var end = Separator is null ? -1 : key.IndexOf(Separator, StringComparison.Ordinal);
            var name = end < 0 ? key : key[..end];
            var prefix = end < 0 ? key : key[..(end + Separator!.Length)];
            var before = index == 0 ? null : sorted[index - 1];
            if (before is null || string.CompareOrdinal(before, name) < 0)
            {
                // The key 'rome' goes with 'rome/anna'.
                yield return (name, sorted.Length - index);
            }
            else if (before != name && string.CompareOrdinal(before, prefix) < 0)
            {
                // 'rome-2/bob' is between these two.
                yield return (prefix, sorted.Length - index);
            }
        }
    }

    private int FindRange(SampledKey sample) =>
        Array.FindIndex(_ranges, place => place.OriginalGroup == sample.OriginalGroup && place.Range.Contains(sample.Key));
}
