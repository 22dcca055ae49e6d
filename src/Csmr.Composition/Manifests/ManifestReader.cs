using Csmr.Composition.Findings;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Manifests;

/// <summary>Reads one file of a manifest and reports errors in its structure.</summary>
internal sealed class ManifestReader
{
    private const int FMax = 10;
    private const int ReplicasMax = (2 * FMax) + 1;
    private const int SparesMax = 256;
    private const int ThreadsMax = 64;
    private const int LanesMax = 9;

    private static readonly Dictionary<string, Durability> Durabilities =
        new(StringComparer.OrdinalIgnoreCase) { ["fsync"] = Durability.Fsync, ["memory"] = Durability.Memory };

    // An empty value of these keys is an error. The partitioning of keys and the interface of an operation must not depend on a missing line.
    private static readonly string[] RequiredValues = ["partitions", "in", "steps", "return", "remove"];

    private readonly FindingList _findings;
    private readonly PartitionReader _partitions;
    private readonly OperationReader _operations;

    public ManifestReader(FindingList findings)
    {
        _findings = findings;
        _partitions = new PartitionReader();
        _operations = new OperationReader(findings);
    }

    /// <summary>The names of the consistency levels.</summary>
    public static IReadOnlyDictionary<string, Consistency> Consistencies { get; } =
        new Dictionary<string, Consistency>(StringComparer.OrdinalIgnoreCase) { ["atomic"] = Consistency.Atomic, ["independent"] = Consistency.Independent };

    /// <summary>Reads a file.</summary>
    /// <param name="file">Its name.</param>
    /// <param name="text">Its text.</param>
    /// <param name="isRoot">Whether it is the root file, which must have a name and expose a service.</param>
    /// <returns>The readable parts; null if there are none.</returns>
    public ManifestFile? Read(string file, string text, bool isRoot)
    {
        var node = YamlText.Read(file, text, _findings);
        if (node is not YamlMap map)
        {
            if (node is not null)
            {
                var message = $"a manifest is a map, but this is {node.Kind}";
                _findings.Add(FindingCodes.WrongKind, node.Position, message, "start with 'apiVersion: csmr/v3'");
            }

            return null;
        }

        var root = new MapReader(RemoveEmpty(map, ManifestKeys.Root.Keys), ManifestKeys.Root, _findings);
        CheckApiVersion(root);
        Header(root, "kind", ManifestKeys.Kind);
        var metadata = OpenFilled(root, "metadata", ManifestKeys.Metadata, isRequired: isRoot);
        return new ManifestFile
        {
            Position = map.Position,
            Name = metadata?.Name("name", isRequired: isRoot),
            Version = metadata?.Long("version", 0, long.MaxValue)?.Value ?? 1,
            Nodes = Nodes(root, "nodes"),
            Includes = root.TextList("include") ?? [],
            Assemblies = root.TextList("assemblies") ?? [],
            Defaults = Defaults(OpenFilled(root, "defaults", ManifestKeys.Defaults)),
            Services = Named(root, "services").Select(entry => Service(root, entry)).OfType<ServiceNode>().ToList(),
            Compositions = Named(root, "compose").Select(entry => Composition(root, entry)).OfType<CompositionNode>().ToList(),
            Expose = Expose(root, isRoot),
            Transactions = root.Bool("transactions"),
            Changes = root.NameList("changes") ?? [],
            Verify = UpkeepReader.ReadVerify(OpenFilled(root, "verify", ManifestKeys.Verify)),
            Balance = UpkeepReader.ReadBalance(OpenFilled(root, "balance", ManifestKeys.Balance)),
            IsPartial = root.Node("services") is not null and not YamlMap || root.Node("compose") is not null and not YamlMap,
        };
    }

    /// <summary>Removes keys without a value, for example because their content is commented out.</summary>
    internal static YamlMap RemoveEmpty(YamlMap map, IReadOnlyList<string> keys) => map with
    {
        Entries = [.. map.Entries.Where(entry => entry.Value is not YamlScalar { IsNull: true } || !keys.Contains(entry.Key) || RequiredValues.Contains(entry.Key))],
    };

    /// <summary>Opens a map inside another one, without its empty keys.</summary>
    private static MapReader? OpenFilled(MapReader reader, string key, MapKeys keys, bool isRequired = false) =>
        reader.Map(key, isRequired) is { } map ? reader.Open(RemoveEmpty(map, keys.Keys), keys) : null;

    private static void CheckApiVersion(MapReader root)
    {
        const string Key = "apiVersion";
        var text = root.Node(Key) is YamlScalar { IsNull: false } scalar
            ? new Located<string>(scalar.Text, scalar.Position)
            : root.Text(Key, isRequired: true);
        if (text is not null && !ManifestKeys.ApiVersions.Contains(text.Value.Trim(), StringComparer.OrdinalIgnoreCase))
        {
            var message = $"'{Key}' cannot be '{Suggestion.Shown(text.Value)}'";
            root.Wrong(FindingCodes.WrongChoice, text.Position, message, $"write '{Key}: {ManifestKeys.ApiVersion}'");
        }
    }

    private static void Header(MapReader root, string key, string expected)
    {
        var text = root.Text(key, isRequired: true);
        if (text is not null && !text.Value.Equals(expected, StringComparison.OrdinalIgnoreCase))
        {
            root.Wrong(FindingCodes.WrongChoice, text.Position, $"'{key}' cannot be '{Suggestion.Shown(text.Value)}'", $"write '{key}: {expected}'");
        }
    }

    private static Located<IReadOnlyList<Located<string>>>? Nodes(MapReader reader, string key) =>
        reader.NameList(key) is { Count: > 0 } nodes ? new Located<IReadOnlyList<Located<string>>>(nodes, reader.GetPosition(key)) : null;

    private static DefaultsNode Defaults(MapReader? defaults) => new(
        defaults?.Integer("f", 0, FMax),
        defaults?.Choice("durability", Durabilities)?.Value,
        defaults?.Choice("consistency", Consistencies)?.Value,
        defaults?.Choice("onRefusal", OperationReader.UndoRules)?.Value)
    {
        Group = defaults?.Name("group"),
    };

    private static IReadOnlyList<Located<string>> Expose(MapReader root, bool isRoot)
    {
        if (isRoot && !root.Has("expose"))
        {
            root.Wrong(FindingCodes.MissingKey, root.Position, "the key 'expose' is missing here", "list the services that clients can call: 'expose: [api]'");
        }

        return root.NameList("expose") ?? [];
    }

    private static IEnumerable<YamlEntry> Named(MapReader root, string key)
    {
        var map = root.Map(key);
        if (map is { Entries.Count: 0 })
        {
            root.Wrong(FindingCodes.NothingGiven, map.Position, $"'{key}' is empty", "define something or remove the key");
        }

        return map?.Entries ?? [];
    }

    private ServiceNode? Service(MapReader root, YamlEntry entry)
    {
        var name = root.CheckName(new Located<string>(entry.Key, entry.KeyPosition));
        var filled = entry.Value is YamlMap map ? RemoveEmpty(map, ManifestKeys.Service.Keys) : entry.Value;
        var service = root.Open(filled, ManifestKeys.Service);
        if (name is null || service is null)
        {
            return name is null ? null : new ServiceNode { Name = name, IsBroken = true };
        }

        var partitions = service.Open("partitions", ManifestKeys.Partitions);
        var node = new ServiceNode
        {
            Name = name,
            Machine = service.Text("machine", isRequired: true),
            F = service.Integer("f", 0, FMax),
            Replicas = service.Integer("replicas", 1, ReplicasMax),
            Witnesses = service.Integer("witnesses", 0, FMax),
            Placement = OpenFilled(service, "placement", ManifestKeys.Placement) is { } placement ? Nodes(placement, "nodes") : null,
            Durability = service.Choice("durability", Durabilities)?.Value,
            Settings = service.Map("settings")?.Entries ?? [],
            Group = service.Name("group"),
            Separator = service.Text("separator"),
            MovesTo = service.Name("movesTo"),
            MovedTo = service.Name("movedTo"),
            Spares = service.Integer("spares", 0, SparesMax),
            Threads = service.Integer("threads", 1, ThreadsMax),
            SendsTo = service.NameList("sendsTo") ?? [],
            Calls = service.TextList("calls") ?? [],
            Lanes = service.Integer("lanes", 1, LanesMax),
            Partitions = partitions is null ? null : _partitions.ReadGroups(partitions),
        };
        return node with { IsBroken = service.IsBroken || partitions is { IsBroken: true } };
    }

    private CompositionNode? Composition(MapReader root, YamlEntry entry)
    {
        var name = root.CheckName(new Located<string>(entry.Key, entry.KeyPosition));
        var composition = root.Open(entry.Value, ManifestKeys.Composition);
        return name is null ? null : new CompositionNode(name, composition is null ? null : Strategy(composition));
    }

    private StrategyNode? Strategy(MapReader composition)
    {
        string[] strategies = ["partition", "extend", "add", "remove"];
        var given = strategies.Where(composition.Has).ToArray();
        if (given.Length != 1)
        {
            composition.Wrong(
                FindingCodes.NotOneStrategy,
                given.Length == 0 ? composition.Position : composition.GetPosition(given[1]),
                given.Length == 0 ? "a composition needs a strategy" : $"a composition has one strategy, but this has {string.Join(" and ", given)}",
                "write one of partition, extend, add, remove; nest compositions to combine them");
            return null;
        }

        if (given[0] != "extend" && composition.Has("operations"))
        {
            composition.Wrong(FindingCodes.UnknownKey, composition.GetPosition("operations"), $"'operations' does not belong to '{given[0]}'", "it belongs to 'extend'");
        }

        return given[0] switch
        {
            "partition" => composition.Open("partition", ManifestKeys.Partition) is { } partition
                && _partitions.ReadServices(partition) is { } node ? new PartitionStrategy(node) : null,
            "extend" => Extend(composition),
            "add" => Add(composition),
            _ => Remove(composition),
        };
    }

    private ExtendStrategy? Extend(MapReader composition)
    {
        var from = composition.Name("extend");
        var operations = composition.Map("operations", isRequired: true);
        if (operations is { Entries.Count: 0 })
        {
            composition.Wrong(FindingCodes.NothingGiven, operations.Position, "'operations' is empty", "add, replace or remove an operation");
        }

        return from is null ? null : new ExtendStrategy(
            from, (operations?.Entries ?? []).Select(entry => _operations.Read(composition, entry)).OfType<OperationNode>().ToList());
    }

    private static AddStrategy? Add(MapReader composition)
    {
        var added = composition.OpenEach("add", ManifestKeys.Added)?.Select(Added).OfType<AddedNode>().ToList();
        return added is null ? null : new AddStrategy(added);
    }

    private static AddedNode? Added(MapReader added)
    {
        var from = added.Name("from", isRequired: true);
        if (added.Has("only") && added.Has("except"))
        {
            added.Wrong(FindingCodes.NotOneStrategy, added.GetPosition("except"), "'only' and 'except' exclude each other", "keep one of them");
        }

        var renames = new List<(Located<string>, Located<string>)>();
        foreach (var entry in added.Map("rename")?.Entries ?? [])
        {
            var name = added.ReadText(entry.Value) is { } text ? added.CheckName(text) : null;
            if (name is not null)
            {
                renames.Add((new Located<string>(entry.Key, entry.KeyPosition), name));
            }
        }

        return from is null ? null : new AddedNode(added.Position, from, added.NameList("only"), added.NameList("except"), renames);
    }

    private static RemoveStrategy? Remove(MapReader composition)
    {
        var remove = composition.Open("remove", ManifestKeys.Removed);
        var from = remove?.Name("from", isRequired: true);
        var map = remove?.Map("operations", isRequired: true);
        if (from is null || remove is null)
        {
            return null;
        }

        var operations = new List<(Located<string>, Located<string>)>();
        foreach (var entry in map?.Entries ?? [])
        {
            if (Reason(remove, entry.Value) is { } reason)
            {
                operations.Add((new Located<string>(entry.Key, entry.KeyPosition), reason));
            }
        }

        return new RemoveStrategy(from, operations);
    }

    /// <summary>Reads the reason for an operation's removal, which callers receive.</summary>
    internal static Located<string>? Reason(MapReader reader, YamlNode node)
    {
        if (node is YamlScalar { IsNull: false } scalar && !string.IsNullOrWhiteSpace(scalar.Text))
        {
            return reader.ReadText(node);
        }

        reader.Wrong(FindingCodes.NoReason, node.Position, "a removed operation needs a reason for its callers", "write a sentence");
        return null;
    }
}
