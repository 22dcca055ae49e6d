using System.Runtime.InteropServices;

namespace Csmr.Machines;

/// <summary>
/// Joins the pages that the parts of a store have found by an index. The cursors of items sort as the items do. Replicas use this class, so
/// a change of its results needs a new level.
/// </summary>
public static class IndexPages
{
    public const string Cursor = "cursor";

    /// <summary>Makes the first page of all parts.</summary>
    /// <param name="pages">The list of each part, followed by its last cursor if the part has more items.</param>
    /// <param name="limit">The most items; null for the default.</param>
    /// <param name="descending">True if the largest cursor comes first.</param>
    public static (Value Items, Value Next) Merge(IEnumerable<Value> pages, Value limit, Value descending)
    {
        var parts = pages.Chunk(2).ToArray();
        var sign = descending == Value.Of(true) ? -1 : 1;
        var order = Comparer<string>.Create((one, other) => sign * string.CompareOrdinal(one, other));

        // A part says nothing about the items behind its page, so the page of all must end there.
        var end = parts.Where(static part => part[^1].Kind == ValueKind.String).Select(static part => part[^1].AsString()).Min(order);
        var items = parts.SelectMany(static part => KeyLists.ReadItems(part[0], Cursor)).OrderBy(static item => item.Key, order);
        var list = new JsonBuilder().BeginList();
        var count = 0;
        string? last = null;
        foreach (var (cursor, item) in items.TakeWhile(item => end is null || order.Compare(item.Key, end) <= 0))
        {
            var text = JsonMarshal.GetRawUtf8Value(item);
            if (KeyLists.IsFull(count, limit, list.Length + text.Length))
            {
                return (list.EndList().ToValue(), Value.Of(last));
            }

            list.Raw(text);
            last = cursor;
            count++;
        }

        return (list.EndList().ToValue(), Value.Of(end));
    }
}
