using System.Globalization;
using Csmr.Machines;
using Csmr.Workflows.Events;
using Csmr.Workflows.State;

namespace Csmr.Workflows.Rules;

/// <summary>The reads of work, for hubs and for operators.</summary>
internal static class WorkQueries
{
    private const int StuckListedMax = 20;
    private const int OpenListedMax = 100;

    /// <summary>Lists the oldest ready work that one of some filters accepts.</summary>
    public static Outcome FindWork(this WorkflowState state, IReadOnlyList<WorkFilter> wanted, int limit)
    {
        var found =
            from type in state.Indexes.ReadyTypes.Select(static ready => ready.Type)
            where wanted.Any(filter => filter.Accepts(type))
            from ready in state.Indexes.ListReady(type).Take(limit)
            orderby ready.Since
            select ready.RowKey;
        return ToPage(found.Take(limit).Select(rowKey => DescribeReady(rowKey, (WorkRow)state.Find(rowKey)!)));
    }

    /// <summary>
    /// Counts the instances of each status, the stuck work, and the ready work of each type with the time since which the oldest one waits.
    /// </summary>
    public static Outcome Count(this WorkflowState state)
    {
        var indexes = state.Indexes;
        var statuses = WorkflowStatuses.All.Select(status => Begin("status").Add("status", status.ToName()).Add("count", indexes.Count(status)));
        JsonBuilder[] stuckCount = indexes.StuckCount > 0 ? [Begin("stuck").Add("count", indexes.StuckCount)] : [];
        var stuck = indexes.Stuck.Take(StuckListedMax)
            .Select(rowKey => AddOpen(Begin("stuck-work"), rowKey.Key, (WorkRow)state.Find(rowKey)!));
        var ready = indexes.ReadyTypes.Take(KeyLists.PageBytesMax / 2048).Select(one => one.Type.AddTo(Begin("work"))
            .Add("count", one.Count)
            .Add("sinceMs", WorkflowState.ToTimeMs(indexes.ListReady(one.Type).First().Since)));
        return ToPage([.. statuses, .. stuckCount, .. stuck, .. ready]);
    }

    /// <summary>Lists the turn and the tasks of an instance. Those with most failed takes come first.</summary>
    public static Value ListOpenWork(this Instance instance) => ToList(instance.Work
        .Where(static one => one.Row.IsTask || one.Row.Type.Kind == WorkKind.Turn)
        .Select(static one => (one.Number, Failed: one.Row.Failed?.Count ?? 0))
        .OrderByDescending(static one => one.Failed)
        .Take(OpenListedMax)
        .Select(one => AddOpen(new JsonBuilder().BeginObject(), instance.Key, instance.FindWork(one.Number)!)));

    /// <summary>Lists the new raised events of a turn; null if the token is not that of the turn.</summary>
    public static Value ListRaisedOfTurn(this Instance instance, long token) =>
        instance.FindWork(WorkRow.TurnNumber) is { } turn && turn.Token == token
            ? Value.OfJson(JsonMembers.ToList(instance.Inbox.TakeWhile(one => one.Number <= turn.LastEvent)
                .Where(static one => one.Row.IsRaised)
                .Select(static one => one.Row.Json)))
            : Value.Null;

    private static JsonBuilder DescribeReady(RowKey rowKey, WorkRow work)
    {
        var json = work.Type.AddTo(Begin(work.Since.ToString("D19", CultureInfo.InvariantCulture)))
            .Add("instance", rowKey.Key)
            .Add("number", rowKey.Number);

        // The next take counts a lease that has ended.
        return work.Failed is { } failed ? json.Add("lost", failed.Lost + (work.Token > 0 ? 1 : 0)).Add("rejected", failed.Rejected) : json;
    }

    private static JsonBuilder AddOpen(JsonBuilder json, string key, WorkRow work)
    {
        var isPaused = work is { IsReady: false, Token: 0 };
        return work.Type.AddTo(json)
            .Add("instance", key)
            .Add("id", work.IsTask ? WorkflowEvent.Read(work.Event).Id : null)
            .Add("state", work.IsReady ? "ready" : isPaused ? "paused" : "running")
            .Add("sinceMs", work.OfferedAtMs)
            .Add("nextAtMs", isPaused ? work.DueAtMs : null)
            .Add("takes", work.Takes)
            .Add("failedTakes", work.Failed?.Count ?? 0)
            .Add("reason", work.Failed is { Count: > 0 } failed ? failed.Reason : null);
    }

    private static JsonBuilder Begin(string key) => new JsonBuilder().BeginObject().Add("key", key);

    private static Value ToList(IEnumerable<JsonBuilder> items) =>
        Value.OfJson(JsonMembers.ToList(items.Select(static item => item.EndObject().ToUtf8())));

    private static Outcome ToPage(IEnumerable<JsonBuilder> items) => Outcome.Done(ToList(items), Value.Null);
}
