using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>The keys of a group that are in all of some partitions.</summary>
internal sealed record KeyPath(GroupId Group, (PartitionFunction Function, int Partition)[] Partitions);

/// <summary>The keys that some steps can reach. A partition sends only a part of all keys to each of its groups.</summary>
internal sealed class KeyReach(IEnumerable<StepPlan> steps)
{
    private readonly Lazy<ILookup<GroupId, KeyPath>> _paths = new(() => ListPaths(steps).ToLookup(static path => path.Group));

    /// <summary>Lists the ways by which steps come to their groups.</summary>
    public static IEnumerable<KeyPath> ListPaths(IEnumerable<StepPlan> steps) => steps
        .Select(static step => (step.Router, Guards: ListGuards(step)))
        .DistinctBy(static way => way.Guards.Length == 0 ? way.Router : new object())
        .SelectMany(static way => ListPaths(way.Router, way.Guards));

    /// <summary>Whether a plan with one unchanged step takes each argument that its machine takes.</summary>
    public static bool HasBoundsOfMachine(OperationPlan plain) => HaveEqualBounds(plain.Parameters, plain.Steps[0].Operation.Parameters);

    /// <summary>Whether the steps reach each key of a path.</summary>
    public bool Includes(KeyPath path) => _paths.Value[path.Group].Any(own => own.Partitions.All(path.Partitions.Contains));

    private static IEnumerable<KeyPath> ListPaths(Router router, (PartitionFunction, int)[] above) => router is PartitionRouter split
        ? split.Partitions.SelectMany((part, index) => ListPaths(part, [.. above, (split.Function, index)]))
        : router.Groups.Select(group => new KeyPath(group, above));

    // A partition of operations with several steps has conditions in the place of a router.
    private static (PartitionFunction, int)[] ListGuards(StepPlan step) =>
    [
        .. (step.When is AllExpression all ? all.Operands : [step.When!]).OfType<PartitionExpression>()
            .Where(guard => step.Arguments.Contains(guard.Key))
            .Select(static guard => (guard.Function, guard.Partition)),
    ];

    private static bool HaveEqualBounds(IReadOnlyList<ParameterDefinition> offered, IReadOnlyList<ParameterDefinition> own) =>
        offered.Count == own.Count && offered.Zip(own).All(static pair =>
            GetBounds(pair.First) == GetBounds(pair.Second) && HaveEqualBounds(pair.First.Items, pair.Second.Items));

    private static (string, bool, long?, long?, int?, int?, int?, bool) GetBounds(ParameterDefinition one) =>
        ($"{one.Type}", one.IsOptional, one.Minimum, one.Maximum, one.BytesMin, one.BytesMax, one.ItemsMax, one.CheckValue is null);
}
