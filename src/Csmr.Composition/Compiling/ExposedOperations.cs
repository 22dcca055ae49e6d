using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles the key <c>expose</c> of a manifest.</summary>
internal static class ExposedOperations
{
    // The gateway serves POST /v1/changes and POST /v1/transactions itself.
    private static readonly string[] GatewayNames = ["changes", "transactions"];

    /// <summary>Returns the operations that clients can call, sorted by name and service.</summary>
    public static IReadOnlyList<OperationPlan> Collect(
        IEnumerable<(Located<string> Name, CompiledService? Service)> exposed, CompilationContext context)
    {
        var services = new List<CompiledService>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (name, service) in exposed)
        {
            if (!seen.Add(name.Value))
            {
                context.Findings.Add(FindingCodes.DefinedTwice, name.Position, $"'{name.Value}' is exposed twice", "list it once");
            }
            else if (service is not null)
            {
                services.Add(service);
            }
        }

        var operations = services.SelectMany(static service => service.Operations)
            .GroupBy(static operation => operation.Name).SelectMany(ShareName);
        return [.. operations.OrderBy(static one => one.Name, StringComparer.Ordinal)
            .ThenBy(static one => one.Service, StringComparer.Ordinal)];
    }

    /// <summary>
    /// The name alone calls the oldest operation (<see cref="OperationPlan.NameSince"/>). So callers of a manifest stay right if a built-in
    /// machine gains a name.
    /// </summary>
    private static IEnumerable<OperationPlan> ShareName(IEnumerable<OperationPlan> namesakes)
    {
        var oldest = namesakes.Where(static one => one.RemovedReason is null)
            .GroupBy(static one => one.NameSince).MinBy(static same => same.Key)?.ToArray() ?? [namesakes.First()];
        return namesakes.Select(one => one with
        {
            NeedsService = oldest is not [var only] || only.Service != one.Service || GatewayNames.Contains(one.Name),
        });
    }
}
