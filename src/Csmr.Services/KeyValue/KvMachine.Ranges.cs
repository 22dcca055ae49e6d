using Csmr.Changes;

namespace Csmr.Services.KeyValue;

/// <content>The operations on a range of keys.</content>
internal sealed partial class KvMachine
{
    private static Outcome Range(IEnumerable<KvEntry> entries, Value limit, bool withValues)
    {
        var itemsMax = limit.IsNull ? KvOperations.LimitDefault : Math.Clamp(limit.AsLong(), 1, KvOperations.LimitMax);
        var items = new JsonBuilder().BeginList();
        var next = Value.Null;
        var count = 0;
        foreach (var entry in entries)
        {
            var key = entry.Key;
            if (count == itemsMax || (count > 0 && items.Length + (withValues ? entry.Value.Length : 0) > KvOperations.AnswerBytesMax))
            {
                next = Value.Of(key);
                break;
            }

            _ = withValues ? WriteItem(items, key, entry) : items.Text(key);
            count++;
        }

        return Outcome.Done(items.EndList().ToValue(), next);
    }

    private static Outcome Count(IEnumerable<KvEntry> entries, int? limit)
    {
        var count = 0;
        foreach (var entry in entries)
        {
            if (count == (limit ?? KvOperations.CountMax))
            {
                return limit is null
                    ? Outcome.Refused(KvOperations.TooManyKeys, $"The range has more than {count} keys. Give limit to count a part, and go on with from set to next.")
                    : Outcome.Done(Value.Of(count), Value.Of(entry.Key));
            }

            count++;
        }

        return Outcome.Done(Value.Of(count), Value.Null);
    }

    private Outcome DeleteAll(IEnumerable<KvEntry> entries, int? limit)
    {
        var most = limit ?? KvOperations.DeleteMax;
        string[] found = [.. entries.Select(static entry => entry.Key).Take(most + 1)];
        if (limit is null && found.Length > most)
        {
            return Outcome.Refused(
                KvOperations.TooManyKeys, $"More than {most} keys have the prefix, so nothing was deleted. Give limit to delete a part, and send new calls until isWhole is true.");
        }

        foreach (var key in found.Take(most))
        {
            Remove(key, ChangeKind.Delete, out _);
        }

        return Outcome.Done(Value.Of(Math.Min(found.Length, most)), Value.Of(found.Length <= most));
    }

    /// <summary>Returns the most keys of a part; null if the caller wants all or none.</summary>
    private static int? ReadLimit(Invocation invocation, int maximum) =>
        !ThirdVersion.Is(invocation) ? maximum : invocation["limit"] is { IsNull: false } limit ? (int)Math.Clamp(limit.AsLong(), 1, maximum) : null;
}
