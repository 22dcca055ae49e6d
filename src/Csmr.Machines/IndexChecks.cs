namespace Csmr.Machines;

/// <summary>
/// Compares an index with the content that it must have. This is for the methods <c>CheckIndexes</c>, which only tests call. In a running
/// state machine, a wrong check would stop all replicas at the same entry.
/// </summary>
public static class IndexChecks
{
    /// <summary>Whether a map has these keys and no others. False if a key is given twice.</summary>
    public static bool HasExactly<TKey>(this OrderedMap<TKey, bool> index, IEnumerable<TKey> keys)
        where TKey : struct, IComparable<TKey> => index.HasExactly(keys.Select(static key => (key, true)));

    /// <summary>Whether a map has these entries and no others. False if a key is given twice.</summary>
    public static bool HasExactly<TKey, TValue>(this OrderedMap<TKey, TValue> index, IEnumerable<(TKey Key, TValue Value)> entries)
        where TKey : struct, IComparable<TKey> =>
        index.All().Select(static pair => (pair.Key, pair.Value)).SequenceEqual(entries.OrderBy(static entry => entry.Key));
}
