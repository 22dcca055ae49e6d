#if NET8_0
namespace Csmr;

/// <summary>The members of .NET 10 that the clients use and .NET 8 lacks.</summary>
internal static class MissingMembers
{
    extension(Convert)
    {
        public static string ToHexStringLower(ReadOnlySpan<byte> bytes) => Convert.ToHexString(bytes).ToLowerInvariant();
    }

    public static IEnumerable<(int Index, T Item)> Index<T>(this IEnumerable<T> items) =>
        items.Select(static (item, index) => (index, item));

    public static IEnumerable<KeyValuePair<TKey, int>> CountBy<T, TKey>(this IEnumerable<T> items, Func<T, TKey> getKey) =>
        items.GroupBy(getKey, static (key, alike) => KeyValuePair.Create(key, alike.Count()));

    public static IEnumerator<Range> Split(this ReadOnlySpan<char> text, char separator)
    {
        var parts = new Range[text.Count(separator) + 1];
        return parts.Take(text.Split(parts, separator)).GetEnumerator();
    }
}
#endif
