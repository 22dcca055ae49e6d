using System.Text.Json.Nodes;
using Csmr.Composition.Plans;

namespace Csmr.Simulation.Tests.Released;

/// <summary>Today's plan of a manifest, without the operations that it has gained since a release.</summary>
internal sealed class ReleasedPart(IBuiltPlan now, IBuiltPlan then) : IBuiltPlan
{
    private readonly HashSet<string> _gained = [.. ListNames(now).Except(ListNames(then), StringComparer.Ordinal)];

    /// <summary>The first line counts the operations, and each operation has a paragraph that begins with its name.</summary>
    public string Explanation
    {
        get
        {
            var count = ListNames(now).Count;
            var paragraphs = now.Explanation.Split("\n\n").Where(paragraph => !_gained.Contains(paragraph.Split('(')[0])).ToArray();
            paragraphs[0] =
                paragraphs[0].Replace($": {count} operations", $": {count - _gained.Count} operations", StringComparison.Ordinal);
            return string.Join("\n\n", paragraphs);
        }
    }

    public string Operations
    {
        get
        {
            var answer = JsonNode.Parse(now.Operations)!;
            answer["operations"]!.AsArray().RemoveAll(operation => _gained.Contains(NameOf(operation!)));
            return answer.ToJsonString();
        }
    }

    /// <summary>Lists the names under which clients call the operations of a plan.</summary>
    private static HashSet<string> ListNames(IBuiltPlan plan) =>
        [.. JsonNode.Parse(plan.Operations)!["operations"]!.AsArray().Select(static operation => NameOf(operation!))];

    /// <summary>Lists today's operations that a release has too, each with the arguments that the release takes.</summary>
    public static IEnumerable<OperationPlan> ListOperations(Plan plan, IBuiltPlan then)
    {
        var arguments = JsonNode.Parse(then.Operations)!["operations"]!.AsArray().ToDictionary(
            static operation => NameOf(operation!),
            static operation => operation!["arguments"]?.AsArray().Select(static argument => $"{argument!["name"]}").ToArray() ?? []);
        return plan.Operations.Where(operation => arguments.ContainsKey(operation.UniqueName)).Select(operation => operation with
        {
            Parameters = [.. operation.Parameters.Where(parameter => arguments[operation.UniqueName].Contains(parameter.Name))],
        });
    }

    public IBuiltGateway OpenGateway() => now.OpenGateway();

    public IBuiltReplica Start(string group, bool isSmall, byte[]? snapshot) => now.Start(group, isSmall, snapshot);

    private static string NameOf(JsonNode operation) =>
        operation["needsService"] is null ? $"{operation["name"]}" : $"{operation["service"]}.{operation["name"]}";
}
