using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Composition.Compiling;

/// <summary>A service as the manifest gives it.</summary>
/// <param name="Machine">Null if it is unknown.</param>
internal sealed record GivenService(ServiceNode Node, IStateMachineType? Machine, DefaultsNode Defaults)
{
    public string Name => Node.Name.Value;

    public Durability Durability => Node.Durability ?? Defaults.Durability ?? Durability.Fsync;

    /// <summary>The name of its groups. A default group takes only services that can share one.</summary>
    public Located<string> Family => Destination is not null
        ? Node.Name
        : Node.Group ?? (Machine is not null && Obstacle is null ? DefaultGroup : null) ?? Node.Name;

    /// <summary>The shared group of a service that moves. Its other keys describe its own groups. Null if it does not move.</summary>
    public Located<string>? Destination => Node.MovesTo ?? Node.MovedTo;

    /// <summary>Why it cannot share a group; null if it can.</summary>
    public string? Obstacle => Machine is { Definition.IsEntity: false } ? $"its machine '{Machine.Definition.Name}' is no entity"
        : Durability == Durability.Memory ? "it has 'durability: memory'"
        : Node.Lanes is { Value: > 1 } ? "it has lanes"
        : null;

    private Located<string>? DefaultGroup =>
        Machine is IEntityStoreType { Group: { } wanted } ? Node.Name with { Value = wanted } : Defaults.Group;
}

/// <summary>The keys that describe a group may stand at any of its services. This gives them to all, and reports contradictions.</summary>
internal sealed class GroupSharing(FindingList findings)
{
    /// <summary>Returns the services in their order, each with the keys of its group.</summary>
    public GivenService[] Apply(IReadOnlyList<GivenService> services)
    {
        var families = services.ToLookup(static service => service.Family.Value, StringComparer.Ordinal);
        foreach (var service in services)
        {
            Check(service, families);
        }

        var merged = families.ToDictionary(static family => family.Key, family => Merge([.. family]));
        GivenService[] completed = [.. services.Select(service => Complete(service, merged[service.Family.Value]))];
        return Array.ConvertAll(completed, service => CheckMove(service, completed));
    }

    // Only the service that has 'by' knows the operations that it names.
    private static GivenService Complete(GivenService service, GivenService group) => service with
    {
        Defaults = service.Defaults with { F = group.Defaults.F },
        Node = service.Node with
        {
            F = group.Node.F,
            Replicas = group.Node.Replicas,
            Witnesses = group.Node.Witnesses,
            Placement = group.Node.Placement,
            Spares = group.Node.Spares,
            Threads = group.Node.Threads,
            Separator = group.Node.Separator,
            Partitions = service.Node.Partitions ?? (group.Node.Partitions is { } shared ? shared with { By = null } : null),
        },
    };

    private void Check(GivenService service, ILookup<string, GivenService> families)
    {
        var family = service.Family;
        if (service.Obstacle is { } obstacle && (family.Value != service.Name || families[family.Value].Count() > 1))
        {
            var message = $"service '{service.Name}' cannot be in the shared group '{family.Value}', because {obstacle}";
            var remedy = family.Value == service.Name ? "give the shared group another name" : "remove 'group'";
            findings.Add(FindingCodes.BadSharing, family.Position, message, remedy);
        }

        // The shard of that name and the group of that name would be taken for each other.
        if (family.Value != service.Name && families[service.Name].FirstOrDefault() is { } other)
        {
            findings.Add(
                FindingCodes.BadSharing,
                other.Family.Position,
                $"group '{service.Name}' has the name of a service that is in group '{family.Value}'",
                $"give the group another name, or write 'group: {service.Name}' at that service too");
        }

        if (service.Node.Separator is { Value: "" } empty)
        {
            findings.Add(FindingCodes.NothingGiven, empty.Position, "'separator' is empty",
                "write the text that ends a partition key: 'separator: /'");
        }
    }

    /// <summary>Returns the service, without its move if that is impossible.</summary>
    private GivenService CheckMove(GivenService service, GivenService[] all)
    {
        if (service.Destination is not { } destination || FindFlawOfMove(service, destination.Value, all) is not var (flaw, remedy))
        {
            return service;
        }

        var message = $"'{service.Name}' cannot move to '{destination.Value}': {flaw}";
        findings.Add(FindingCodes.BadSharing, destination.Position, message, remedy);
        return service with { Node = service.Node with { MovesTo = null, MovedTo = null, Group = service.Node.Name } };
    }

    private static (string Flaw, string Remedy)? FindFlawOfMove(GivenService service, string destination, GivenService[] all)
    {
        const string Copy = "copy its data instead (docs/operate/manifest-changes.md)";
        var staying = Array.FindAll(all, static one => one is { Destination: null, Obstacle: null });
        var host = Array.Find(staying, one => one.Family.Value == destination);
        if (service.Node is { MovesTo: not null, MovedTo: not null } || (service.Node.Group ?? service.Node.Name).Value != service.Name)
        {
            return ("it has more than one of 'group', 'movesTo' and 'movedTo'", $"keep one. If it is in a shared group now, {Copy}");
        }

        if (service.Obstacle is { } obstacle)
        {
            return (obstacle, "remove this key");
        }

        if (all.Count(one => one.Family.Value == service.Name) > 1)
        {
            return ("other services share its group", $"move the services of '{destination}' here, or {Copy}");
        }

        if (host is null)
        {
            var groups = staying.Select(static one => one.Family.Value).Distinct();
            return ("no entities stay in such a group", Suggestion.Among(destination, "the groups of entities are", groups));
        }

        return DescribeKeys(service.Node) == DescribeKeys(host.Node)
            ? null
            : ("the two differ in 'partitions' or 'separator'", $"choose a group with the same partitions, or {Copy}");
    }

    // The draft of each service reports the errors of its partitions.
    private static string DescribeKeys(ServiceNode node) =>
        node.Partitions is { } partitions ? Describe(partitions, new FindingList(), node.Separator?.Value) : "";

    private GivenService Merge(GivenService[] family) => family[0] with
    {
        Node = family[0].Node with
        {
            F = Agree(family, "f", static node => node.F),
            Replicas = Agree(family, "replicas", static node => node.Replicas),
            Witnesses = Agree(family, "witnesses", static node => node.Witnesses),
            Spares = Agree(family, "spares", static node => node.Spares),
            Threads = Agree(family, "threads", static node => node.Threads),
            Separator = Agree(family, "separator", static node => node.Separator),
            Placement = Agree(
                family,
                "placement",
                static node => node.Placement,
                static nodes => (string.Join(' ', nodes.Value.Select(static one => one.Value)), nodes.Position)),
            Partitions = Agree(family, "partitions", static node => node.Partitions, one => (Describe(one, findings), one.Position)),
        },
    };

    private static string Describe(PartitionNode partitions, FindingList findings, string? separator = null) =>
        PartitionFunctions.Make(partitions, findings, separator) is { } function
            ? string.Join('\n', Enumerable.Range(0, PartitionFunctions.Count(partitions)).Select(function.DescribeExactly))
            : "";

    private Located<T>? Agree<T>(GivenService[] family, string key, Func<ServiceNode, Located<T>?> read) =>
        Agree(family, key, read, static one => ($"{one.Value}", one.Position));

    private T? Agree<T>(GivenService[] family, string key, Func<ServiceNode, T?> read, Func<T, (string Text, Position Position)> describe)
        where T : class
    {
        var giving = Array.FindAll(family, service => read(service.Node) is not null);
        var first = giving is [var one, ..] ? read(one.Node) : null;
        foreach (var other in giving.Skip(1))
        {
            if (describe(read(other.Node)!) is var (text, position) && text != describe(first!).Text)
            {
                var message = $"'{other.Name}' and '{giving[0].Name}' share the group '{other.Family.Value}', but differ in '{key}'";
                findings.Add(FindingCodes.BadSharing, position, message, $"write '{key}' at one of them, or give one another 'group'");
            }
        }

        return first;
    }
}
