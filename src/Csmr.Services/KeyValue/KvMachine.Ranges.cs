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

    private static Outcome Count(IEnumerable<KvEntry> entries)
    {
        var count = 0;
        foreach (var entry in entries)
        {
            if (count == KvOperations.CountMax)
            {
                return Outcome.Done(Value.Of(count), Value.Of(entry.Key));
            }

            count++;
        }

        return Outcome.Done(Value.Of(count), Value.Null);
    }

    private Outcome DeleteAll(IEnumerable<KvEntry> entries)
    {
        string[] found = [.. entries.Select(static entry => entry.Key).Take(KvOperations.DeleteMax + 1)];
        foreach (var key in found.Take(KvOperations.DeleteMax))
        {
            Remove(key, ChangeKind.Delete, out _);
        }

        return Outcome.Done(Value.Of(Math.Min(found.Length, KvOperations.DeleteMax)), Value.Of(found.Length <= KvOperations.DeleteMax));
    }
}
