using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles the key <c>expose</c> of a manifest.</summary>
internal static class ExposedOperations
{
    private const int NamesShownMax = 5;

    // The gateway serves POST /v1/changes and POST /v1/transactions itself.
    private static readonly string[] GatewayNames = ["changes", "transactions"];

    /// <summary>Returns the operations that clients can call, sorted by name and service.</summary>
    public static IReadOnlyList<OperationPlan> Collect(
        IEnumerable<(Located<string> Name, CompiledService? Service)> exposed, CompilationContext context)
    {
        var services = new List<(Position Position, CompiledService Service)>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (name, service) in exposed)
        {
            if (!seen.Add(name.Value))
            {
                context.Findings.Add(FindingCodes.DefinedTwice, name.Position, $"'{name.Value}' is exposed twice", "list it once");
            }
            else if (service is not null)
            {
                services.Add((name.Position, service));
            }
        }

        var operations = context.Version.Has(Levels.ServicesShareNames)
            ? services.SelectMany(static one => one.Service.Operations).GroupBy(static operation => operation.Name).SelectMany(ShareName)
            : WithUniqueNames(services, context.Findings);
        return [.. operations.OrderBy(static one => one.Name, StringComparer.Ordinal)
            .ThenBy(static one => one.Service, StringComparer.Ordinal)];
    }

    /// <summary>
    /// The name alone calls the operation that an older <c>apiVersion</c> would offer (<see cref="SharedNames"/>). So callers of a manifest
    /// stay right if a built-in machine gains a name.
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

    private static IEnumerable<OperationPlan> WithUniqueNames(
        List<(Position Position, CompiledService Service)> services, FindingList findings)
    {
        var visible = new Dictionary<string, OperationPlan>(StringComparer.Ordinal);
        foreach (var (position, service) in services)
        {
            var clashing = new List<OperationPlan>();
            foreach (var operation in service.Operations)
            {
                var present = visible.GetValueOrDefault(operation.Name);
                if (SharedNames.Choose(present, operation, position, findings) is { } chosen)
                {
                    visible[operation.Name] = chosen;
                }
                else
                {
                    clashing.Add(present!);
                }
            }

            var later = ApiVersion.FirstWith(Levels.ServicesShareNames);
            foreach (var other in clashing.GroupBy(static operation => operation.Service, static operation => operation.Name))
            {
                findings.Add(
                    FindingCodes.NameClash,
                    position,
                    $"'{other.Key}' and '{service.Name}' have operations of the same name: {List([.. other])}",
                    $"{later.Name} allows that: {later.Advice}. Or expose one composition that adds both and renames the operations");
            }
        }

        return visible.Values;
    }

    private static string List(string[] names) => string.Join(", ", names.Order(StringComparer.Ordinal).Take(NamesShownMax))
        + (names.Length > NamesShownMax ? $" and {names.Length - NamesShownMax} more" : "");
}
