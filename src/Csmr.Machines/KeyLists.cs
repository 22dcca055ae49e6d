using System.Runtime.InteropServices;
using System.Text.Json;

namespace Csmr.Machines;

/// <summary>
/// Joins the lists that the parts of a store have answered. An item is a key, or a record with the member <c>key</c>. Replicas use this
/// class, so a change of its results needs a new level.
/// </summary>
public static class KeyLists
{
    public const long LimitDefault = 100;

    /// <summary>The approximate maximum size of a page in bytes. A single item may be larger.</summary>
    public const int PageBytesMax = 1 << 20;

    // The parts of a page together, and the least of each.
    private const int PartsBytesMax = 4 << 20;
    private const int PartBytesMin = 128 << 10;

    private const int LookupBytesMax = 16 << 20;

    // The machine has checked the depth of each value.
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    /// <summary>Makes the first page of all parts.</summary>
    /// <param name="pages">The list and the first key of the next page of each part, one after the other.</param>
    /// <param name="limit">The most items; null for the default.</param>
    public static (Value Items, Value Next) MergePages(IEnumerable<Value> pages, Value limit)
    {
        var parts = pages.Chunk(2).ToArray();

        // A part says nothing about its keys from its next page on, so the page of all must end there.
        var end = FindFirst(parts.Select(static part => part[^1]));
        var (list, count) = (new JsonBuilder().BeginList(), 0);
        var items = parts.SelectMany(static part => ReadItems(part[0])).OrderBy(static item => item.Key, StringComparer.Ordinal);
        foreach (var (key, item) in items.TakeWhile(item => end.IsNull || string.CompareOrdinal(item.Key, end.AsString()) < 0))
        {
            var text = JsonMarshal.GetRawUtf8Value(item);
            if (IsFull(count, limit, list.Length + text.Length))
            {
                return (list.EndList().ToValue(), Value.Of(key));
            }

            list.Raw(text);
            count++;
        }

        return (list.EndList().ToValue(), end);
    }

    /// <summary>FS4: the size of one group's page. Each group keeps its page as an answer, though the merged one uses little of it.</summary>
    public static int GetPageBytes(in ApplyContext context) =>
        Math.Clamp(PartsBytesMax / Math.Max(1, context.Parts), PartBytesMin, PageBytesMax);

    /// <summary>FS8: the size of one group's answer to a list of keys. No more groups answer than there are keys.</summary>
    public static int GetLookupBytes(in ApplyContext context, int keys) =>
        LookupBytesMax / Math.Max(1, Math.Min(context.Parts, keys));

    /// <summary>Whether a page with some items ends in front of the item that would bring it to a size.</summary>
    public static bool IsFull(int count, Value limit, int bytes, int bytesMax = PageBytesMax) =>
        count == (limit.Kind == ValueKind.Long ? limit.AsLong() : LimitDefault) || (count > 0 && bytes > bytesMax);

    /// <summary>Finds the smallest of some keys; null if there is none.</summary>
    public static Value FindFirst(IEnumerable<Value> keys) =>
        Value.Of(keys.Where(static key => key.Kind == ValueKind.String).Select(static key => key.AsString()).Min(StringComparer.Ordinal));

    /// <summary>Lists the items of all lists in the order of some keys, each once.</summary>
    public static Value Arrange(IEnumerable<Value> lists, Value keys)
    {
        var found =
            lists.SelectMany(static list => ReadItems(list)).DistinctBy(static item => item.Key).ToDictionary(StringComparer.Ordinal);
        var list = new JsonBuilder().BeginList();
        foreach (var (key, _) in ReadItems(keys))
        {
            if (found.Remove(key, out var item))
            {
                list.Raw(JsonMarshal.GetRawUtf8Value(item));
            }
        }

        return list.EndList().ToValue();
    }

    /// <summary>Reads the items with one member of each. A program can pass any value, and no replica may stop at it.</summary>
    public static List<(string Key, JsonElement Item)> ReadItems(Value list, string member = "key")
    {
        try
        {
            return list.Kind != ValueKind.Json ? [] :
                [.. JsonElement.Parse(list.AsJson(), AnyDepth).EnumerateArray().Select(item => (GetKey(item) ?? "", item))];
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return [];
        }

        string? GetKey(JsonElement item) => (item.ValueKind == JsonValueKind.String ? item : item.GetProperty(member)).GetString();
    }
}
