using Csmr.Machines;
using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>Which instances a list has.</summary>
internal sealed record InstanceFilter(IReadOnlyList<WorkflowStatus> Statuses, string Prefix, long CreatedFromMs, long CreatedToMs);

/// <summary>The reads of the machine. A list is a page: its items have a <c>key</c> that sorts them, and the next key follows.</summary>
internal static class Queries
{
    // A list that finds little must not hold up the group.
    private const int LookedAtMax = 10_000;

    public static byte[] Describe(this WorkflowState state, string key, bool hasData)
    {
        var (row, start) = (state.FindInstance(key)!, state.GetStart(key));
        var last = (EventRow?)state.Find(new RowKey(key, Table.History, row.HistoryCount - 1));
        var end = row.Status.HasEnded() ? WorkflowEvent.Read(last!.Json) : null;
        var json = new JsonBuilder().BeginObject()
            .Add("key", key)
            .Add("name", row.Name)
            .Add("version", start.Version)
            .Add("status", row.Status.ToName())
            .Add("execution", row.Execution)
            .Add("createdAtMs", row.CreatedAtMs)
            .Add("updatedAtMs", row.UpdatedAtMs)
            .Add("startAtMs", start.DueMs)
            .Add("endedAtMs", end?.AtMs)
            .Add("parent", start.Instance)
            .Add("tags", start.Tags);
        if (hasData)
        {
            json.Add("input", start.Data).Add("output", end?.Data).Add("customStatus", row.CustomStatus).Add("failure", end?.Failure);
        }

        return json.EndObject().ToUtf8();
    }

    public static Outcome List(this WorkflowState state, InstanceFilter filter, string from, Value limit, bool hasData)
    {
        from = string.CompareOrdinal(from, filter.Prefix) > 0 ? from : filter.Prefix;
        var keys = filter.Statuses.Distinct().Select(status => state.Indexes.ListKeys(status, from)).Aggregate(Merge);
        var (page, count, lookedAt) = (new JsonBuilder().BeginList(), 0, 0);
        foreach (var key in keys.TakeWhile(key => key.StartsWith(filter.Prefix, StringComparison.Ordinal)))
        {
            if (KeyLists.IsFull(count, limit, page.Length) || lookedAt++ == LookedAtMax)
            {
                return Outcome.Done(page.EndList().ToValue(), Value.Of(key));
            }

            if (state.FindInstance(key)!.CreatedAtMs is var createdAtMs && createdAtMs >= filter.CreatedFromMs
                && createdAtMs <= filter.CreatedToMs)
            {
                page.Raw(state.Describe(key, hasData));
                count++;
            }
        }

        return Outcome.Done(page.EndList().ToValue(), Value.Null);
    }

    /// <summary>Answers events of the history, the number of the next one if there are more, and the execution.</summary>
    public static Outcome ReadHistory(this WorkflowState state, string key, long from)
    {
        if (state.FindInstance(key) is not { } row)
        {
            return Refusals.Lacks(key);
        }

        var (page, next) = (new JsonBuilder().BeginList(), from);
        foreach (var (number, stored) in state.List<EventRow>(key, Table.History, from).TakeWhile(_ => page.Length < KeyLists.PageBytesMax))
        {
            page.Raw(stored.Json);
            next = number + 1;
        }

        return Outcome.Done(page.EndList().ToValue(), next < row.HistoryCount ? Value.Of(next) : Value.Null, Value.Of(row.Execution));
    }

    private static IEnumerable<string> Merge(IEnumerable<string> sorted, IEnumerable<string> others)
    {
        using var other = others.GetEnumerator();
        var hasOther = other.MoveNext();
        foreach (var key in sorted)
        {
            for (; hasOther && string.CompareOrdinal(other.Current, key) < 0; hasOther = other.MoveNext())
            {
                yield return other.Current;
            }

            yield return key;
        }

        for (; hasOther; hasOther = other.MoveNext())
        {
            yield return other.Current;
        }
    }
}
