using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Client.Hosting;

namespace Csmr.Grains.Routing;

/// <summary>The instances of one group by their statuses, and its work that waits for a worker.</summary>
public sealed record WorkflowCounts(IReadOnlyDictionary<string, long> Statuses, IReadOnlyList<ReadyWork> Ready)
{
    private static readonly string[] Kinds = ["workflow", "activity", "operation"];
    private static readonly byte[] Arguments = """{"limit":1000}"""u8.ToArray();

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
        return new WorkflowCounts(
            items["status"].ToDictionary(static item => GetText(item, "status"), static item => GetNumber(item, "count")),
            [.. items["work"].Select(ReadWork)]);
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
