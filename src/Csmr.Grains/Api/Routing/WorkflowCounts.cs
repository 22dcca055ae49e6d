using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Client.Hosting;
using Csmr.Machines;

namespace Csmr.Grains.Routing;

/// <summary>The instances of one group by their statuses, and its work that waits for a worker.</summary>
public sealed record WorkflowCounts(IReadOnlyDictionary<string, long> Statuses, IReadOnlyList<ReadyWork> Ready)
{
    private static readonly string[] Kinds = ["workflow", "activity", "operation"];
    private static readonly byte[] Arguments = """{"limit":1000}"""u8.ToArray();

    /// <summary>Null if no work is stuck.</summary>
    public StuckWork? Stuck { get; init; }

    /// <summary>Joins the stuck work of several groups; null if they have none.</summary>
    public static StuckWork? Join(IEnumerable<StuckWork?> groups, int listedMax)
    {
        var all = groups.OfType<StuckWork>().ToList();
        var oldest = all.SelectMany(static one => one.Oldest).OrderBy(static one => one.SinceMs).Take(listedMax);
        return all.Count == 0 ? null : new StuckWork(all.Sum(static one => one.Count), [.. oldest]);
    }

    /// <summary>Reads an item of the machine.</summary>
    public static OpenWork ReadOpenWork(JsonElement item) => new(
        GetText(item, "instance"),
        Kinds[GetNumber(item, "kind")],
        GetText(item, "name"),
        GetText(item, "version"),
        item.TryGetProperty("id", out var id) ? id.GetInt64() : null,
        GetText(item, "state"),
        GetNumber(item, "sinceMs"),
        item.TryGetProperty("nextAtMs", out var nextAtMs) ? nextAtMs.GetInt64() : null,
        GetNumber(item, "takes"),
        GetNumber(item, "failedTakes"),
        item.TryGetProperty("reason", out var reason) ? reason.GetString() : null);

    /// <summary>Joins the work of the same type in several groups. The oldest comes first.</summary>
    public static IEnumerable<ReadyWork> Join(IEnumerable<ReadyWork> ready) => ready
        .GroupBy(static one => (one.Kind, one.Name, one.Version))
        .Select(static same => same.MinBy(static one => one.SinceMs)! with { Count = same.Sum(static one => one.Count) })
        .OrderBy(static one => one.SinceMs);

    /// <summary>Asks a group. It reads only its indexes.</summary>
    /// <param name="call">Calls an operation of the machine, as <see cref="IWorkflowHost"/> does.</param>
    /// <param name="group">The group.</param>
    public static async Task<WorkflowCounts> ReadAsync(Func<string, byte[], Task<Client.CallResult>> call, GroupId group)
    {
        var answer = await call(WorkflowSteps.NameHint("count-workflows", group), Arguments);
        var items = answer.Result.EnumerateArray().ToLookup(static item => GetText(item, "key"));
        var statuses = items["status"].GroupBy(static item => GetText(item, "status"), static item => GetNumber(item, "count"));
        var stuck = items["stuck"].Sum(static item => GetNumber(item, "count"));
        var counts = statuses.ToDictionary(static same => same.Key, static same => same.Sum());
        return new WorkflowCounts(counts, [.. items["work"].Select(ReadWork)])
        {
            Stuck = stuck == 0 ? null : new StuckWork(stuck, [.. items["stuck-work"].Select(ReadOpenWork)]),
        };
    }

    private static ReadyWork ReadWork(JsonElement item) => new(
        Kinds[GetNumber(item, "kind")],
        GetText(item, "name"),
        GetText(item, "version"),
        GetNumber(item, "count"),
        GetNumber(item, "sinceMs"));

    private static string GetText(JsonElement item, string name) => item.GetProperty(name).GetString()!;

    private static long GetNumber(JsonElement item, string name) => item.GetProperty(name).GetInt64();
}
