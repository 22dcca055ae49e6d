namespace Csmr.Composition.Manifests;

/// <summary>The allowed keys of each map in a manifest. The JSON Schema lists the same keys, and a test compares them.</summary>
public static class ManifestKeys
{
    /// <summary>The first version of manifests, and the only one of access files. <see cref="Manifests.ApiVersion"/> lists all versions of manifests.</summary>
    public const string ApiVersion = "csmr/v1";
    public const string Kind = "Composition";

    public static readonly MapKeys Root = new(
        "manifest", ["apiVersion", "kind", "metadata", "nodes", "include", "assemblies", "defaults", "services", "compose", "expose"])
    {
        SecondVersion = ["transactions", "changes"],
        ThirdVersion = ["verify", "balance"],
    };

    public static readonly MapKeys Verify = new("verify", ["minutes", "repair"]);
    public static readonly MapKeys Balance = new(
        "balance", ["replicas", "leaders", "deadMinutes", "splitMib", "hotCalls", "hotMinutes", "drain", "zones"]);

    public static readonly MapKeys Metadata = new("metadata", ["name", "version"]);
    public static readonly MapKeys Defaults = new("defaults", ["f", "durability", "consistency"]) { SecondVersion = ["onRefusal"] };

    public static readonly MapKeys Service = new(
        "service", ["machine", "f", "replicas", "witnesses", "placement", "durability", "settings", "partitions"])
    {
        ThirdVersion = ["spares", "threads", "lanes", "sendsTo", "calls"],
    };

    public static readonly MapKeys Placement = new("placement", ["nodes"]);

    /// <summary>The partitions of a service with several groups.</summary>
    public static readonly MapKeys Partitions = new("partitions", ["by", "ranges", "prefixes", "default", "hash"]);
    public static readonly MapKeys GroupRange = new("groupRange", ["from", "to"]);
    public static readonly MapKeys GroupPrefix = new("groupPrefix", ["prefix"]);
    public static readonly MapKeys GroupHash = new("groupHash", ["buckets", "groups"]);

    public static readonly MapKeys Composition = new("composition", ["partition", "extend", "operations", "add", "remove"]);
    public static readonly MapKeys Partition = new("partition", ["by", "ranges", "prefixes", "default", "hash"]);
    public static readonly MapKeys Range = new("range", ["from", "to", "service"]);
    public static readonly MapKeys Prefix = new("prefix", ["prefix", "service"]);
    public static readonly MapKeys Hash = new("hash", ["buckets", "services"]);
    public static readonly MapKeys Operation = new("operation", ["in", "steps", "return", "summary", "consistency", "remove"]) { SecondVersion = ["onRefusal"] };
    public static readonly MapKeys Argument = new(
        "argument", ["type", "of", "itemsMax", "optional", "minimum", "maximum", "bytesMin", "bytesMax", "summary", "example"]);

    public static readonly MapKeys Step = new("step", ["id", "forEach", "call", "with", "when", "onRefusal"])
    {
        SecondVersion = ["require"],
        ThirdVersion = ["refuseAs"],
    };
    public static readonly MapKeys Added = new("added", ["from", "only", "except", "rename"]);
    public static readonly MapKeys Removed = new("removed", ["from", "operations"]);

    /// <summary>The operators in conditions. A condition is a map with exactly one of them.</summary>
    public static readonly MapKeys Condition = new("condition", ["not", "equals", "less", "atMost", "more", "atLeast", "all", "any"]);

    /// <summary>The further operators in values. There, each operator starts with <c>$</c>.</summary>
    /// <param name="version">The version of the manifest.</param>
    /// <returns>Their names.</returns>
    public static IReadOnlyList<string> GetValueOperators(Manifests.ApiVersion version) =>
        ["plus", "minus", "negative", "first", .. version.Has(Levels.StepsMultiply) ? ["times"] : Array.Empty<string>()];

    /// <summary>All maps, with the schema's names.</summary>
    public static IReadOnlyList<MapKeys> All { get; } =
    [
        Root, Metadata, Defaults, Service, Placement, Partitions, GroupRange, GroupPrefix, GroupHash, Composition, Partition, Range, Prefix,
        Hash, Operation, Argument, Step, Added, Removed, Condition, Verify, Balance,
    ];
}

/// <summary>The allowed keys of a map.</summary>
/// <param name="Name">The map's name in the schema.</param>
/// <param name="Keys">The keys of every version.</param>
public sealed record MapKeys(string Name, IReadOnlyList<string> Keys)
{
    /// <summary>The further keys since <c>csmr/v2</c>.</summary>
    public IReadOnlyList<string> SecondVersion { get; init; } = [];

    /// <summary>The further keys since <c>csmr/v3</c>.</summary>
    public IReadOnlyList<string> ThirdVersion { get; init; } = [];

    /// <summary>The keys in a version of the manifest.</summary>
    /// <param name="version">The version.</param>
    /// <returns>The keys.</returns>
    public IReadOnlyList<string> In(ApiVersion version) =>
        version.Has(Levels.ThirdManifestVersion) ? [.. Keys, .. SecondVersion, .. ThirdVersion]
        : version.Has(Levels.SecondManifestVersion) ? [.. Keys, .. SecondVersion]
        : Keys;
}
