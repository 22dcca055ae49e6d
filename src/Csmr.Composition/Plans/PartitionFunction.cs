using System.Globalization;
using System.Text;

namespace Csmr.Composition.Plans;

/// <summary>Maps each key to exactly one of a fixed number of partitions. The result is the same in all processes.</summary>
public abstract class PartitionFunction
{
    /// <summary>Returns the partition of a key.</summary>
    /// <param name="key">The key.</param>
    /// <returns>The partition's position, starting at 0.</returns>
    public abstract int FindPartition(string key);

    /// <summary>Describes the keys of a partition for people.</summary>
    /// <param name="partition">The partition's position.</param>
    /// <returns>The text, such as <c>[a, n)</c>.</returns>
    public abstract string Describe(int partition);

    /// <summary>Describes the keys of a partition exactly: two equal texts mean the same keys.</summary>
    /// <param name="partition">The partition's position.</param>
    /// <returns>The text.</returns>
    public virtual string DescribeExactly(int partition) => Describe(partition);

    /// <summary>Returns the text of a key before its first separator; the whole key if it has none.</summary>
    public static ReadOnlySpan<char> GetPartitionKey(string key, string? separator) =>
        separator is not null && key.IndexOf(separator, StringComparison.Ordinal) is >= 0 and var end ? key.AsSpan(0, end) : key;

    /// <summary>Returns the text that represents a key argument.</summary>
    /// <param name="value">The argument: a text or an integer.</param>
    /// <returns>The text; empty for null.</returns>
    public static string GetKeyText(Value value) => value.Kind switch
    {
        ValueKind.String => value.AsString(),
        ValueKind.Null => "",
        _ => value.ToString(),
    };
}

/// <summary>Partitions by ranges of keys. Keys are compared ordinally (by UTF-16 code units).</summary>
public sealed class RangePartitions : PartitionFunction
{
    private readonly string[] _starts;
    private readonly int[] _partitions;
    private readonly Lazy<ILookup<int, string>> _ranges;

    /// <summary>Creates the function.</summary>
    /// <param name="starts">The first key of each range, in ascending order. The first one is the empty text, so that every key has a range.</param>
    /// <param name="partitions">The partition of each range.</param>
    public RangePartitions(IReadOnlyList<string> starts, IReadOnlyList<int> partitions)
    {
        (_starts, _partitions) = ([.. starts], [.. partitions]);
        _ranges = new Lazy<ILookup<int, string>>(RangesByPartition);
    }

    /// <inheritdoc/>
    public override int FindPartition(string key)
    {
        var position = Array.BinarySearch(_starts, key, StringComparer.Ordinal);
        return _partitions[position >= 0 ? position : ~position - 1];
    }

    /// <inheritdoc/>
    public override string Describe(int partition) => string.Join(" ", _ranges.Value[partition]);

    private ILookup<int, string> RangesByPartition() => Enumerable.Range(0, _starts.Length)
        .ToLookup(i => _partitions[i], i => $"[{_starts[i]}..{(i + 1 < _starts.Length ? _starts[i + 1] : "")})");
}

/// <summary>Partitions by prefixes of keys. If several prefixes match, the longest one counts.</summary>
public sealed class PrefixPartitions : PartitionFunction
{
    private readonly (string Prefix, int Partition)[] _longestFirst;
    private readonly Lazy<(string Prefix, int Partition)[]> _inOrder;
    private readonly Lazy<ILookup<int, string>> _prefixes;

    /// <summary>Creates the function.</summary>
    /// <param name="prefixes">The prefixes. An empty one matches every key.</param>
    /// <param name="partitions">The partition of each prefix.</param>
    public PrefixPartitions(IReadOnlyList<string> prefixes, IReadOnlyList<int> partitions)
    {
        _longestFirst = [.. prefixes.Zip(partitions).OrderByDescending(static pair => pair.First.Length).ThenBy(static pair => pair.First, StringComparer.Ordinal)];
        _inOrder = new Lazy<(string Prefix, int Partition)[]>(() => [.. _longestFirst.OrderBy(static pair => pair.Prefix, StringComparer.Ordinal)]);
        _prefixes = new Lazy<ILookup<int, string>>(() => _inOrder.Value.ToLookup(static pair => pair.Partition, static pair => pair.Prefix));
    }

    /// <inheritdoc/>
    public override int FindPartition(string key)
    {
        foreach (var (prefix, partition) in _longestFirst)
        {
            if (key.StartsWith(prefix, StringComparison.Ordinal))
            {
                return partition;
            }
        }

        throw new ArgumentException($"No prefix and no default fits key '{key}'.", nameof(key));
    }

    /// <inheritdoc/>
    public override string Describe(int partition) =>
        string.Join(" ", _prefixes.Value[partition].Select(static prefix => prefix.Length > 0 ? $"{prefix}*" : "default"));

    /// <inheritdoc/>
    public override string DescribeExactly(int partition)
    {
        var others = _prefixes.Value[partition].SelectMany(Below)
            .Where(pair => pair.Partition != partition)
            .Select(static pair => $"{pair.Prefix}*")
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToArray();
        return others.Length > 0 ? $"{Describe(partition)} without {string.Join(" ", others)}" : Describe(partition);
    }

    /// <summary>Returns the prefixes that start with a given one. They are adjacent in the sorted order.</summary>
    private IEnumerable<(string Prefix, int Partition)> Below(string prefix)
    {
        var at = Array.BinarySearch(_inOrder.Value, (prefix, 0), Comparer<(string Prefix, int Partition)>.Create(static (left, right) => string.CompareOrdinal(left.Prefix, right.Prefix)));
        return _inOrder.Value.Skip(at).TakeWhile(pair => pair.Prefix.StartsWith(prefix, StringComparison.Ordinal));
    }
}

/// <summary>
/// Partitions by hashes of keys. A key belongs to one of a fixed number of virtual buckets, and each partition has an equal, contiguous
/// share of the buckets. The hash is the 32-bit FNV-1a hash of the key's UTF-8 text. It must never change.
/// </summary>
/// <param name="buckets">The number of virtual buckets.</param>
/// <param name="partitions">The number of partitions, which is not larger.</param>
/// <param name="separator">Not null if only the text before it is hashed. A key without it is hashed whole.</param>
public sealed class HashPartitions(int buckets, int partitions, string? separator = null) : PartitionFunction
{
    /// <inheritdoc/>
    public override int FindPartition(string key) => (int)((long)FindBucket(key) * partitions / buckets);

    /// <summary>Returns the virtual bucket of a key.</summary>
    /// <param name="key">The key.</param>
    /// <returns>The bucket, starting at 0.</returns>
    public int FindBucket(string key) => (int)(Hash(GetPartitionKey(key, separator)) % (uint)buckets);

    /// <inheritdoc/>
    public override string Describe(int partition)
    {
        var first = DivideUp((long)partition * buckets, partitions);
        var end = DivideUp((partition + 1L) * buckets, partitions);
        return string.Create(CultureInfo.InvariantCulture, $"buckets {first}-{end - 1} of {buckets}")
            + (separator is null ? "" : $" by the text before '{separator}'");
    }

    /// <summary>Computes the 32-bit FNV-1a hash of a key's UTF-8 text.</summary>
    /// <param name="key">The key.</param>
    /// <returns>The hash.</returns>
    public static uint Hash(ReadOnlySpan<char> key)
    {
        Span<byte> stack = stackalloc byte[256];
        var bytesMax = Encoding.UTF8.GetMaxByteCount(key.Length);
        var bytes = bytesMax <= stack.Length ? stack : new byte[bytesMax];
        var count = Encoding.UTF8.GetBytes(key, bytes);
        var hash = 2166136261U;
        foreach (var part in bytes[..count])
        {
            hash = (hash ^ part) * 16777619U;
        }

        return hash;
    }

    private static long DivideUp(long dividend, long divisor) => (dividend + divisor - 1) / divisor;
}
