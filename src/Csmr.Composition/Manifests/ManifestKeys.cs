namespace Csmr.Composition.Manifests;

/// <summary>The allowed keys of each map in a manifest. The JSON Schema lists the same keys, and a test compares them.</summary>
public static class ManifestKeys
{
    /// <summary>The header of a manifest.</summary>
    public const string ApiVersion = "csmr/v3";
    public const string Kind = "Composition";

    /// <summary>The headers that a manifest may have. All mean the same.</summary>
    public static readonly IReadOnlyList<string> ApiVersions = [ApiVersion, "csmr/v2", "csmr/v1"];

    public static readonly MapKeys Root = new(
        "manifest",
        [
            "apiVersion", "kind", "metadata", "nodes", "include", "assemblies", "defaults", "services", "compose", "expose", "transactions",
            "changes", "verify", "balance",
        ]);

    public static readonly MapKeys Verify = new("verify", ["minutes", "repair"]);
    public static readonly MapKeys Balance = new(
        "balance", ["replicas", "leaders", "deadMinutes", "splitMib", "hotCalls", "hotMinutes", "drain", "zones"]);

    public static readonly MapKeys Metadata = new("metadata", ["name", "version"]);
    public static readonly MapKeys Defaults = new("defaults", ["f", "durability", "group", "consistency", "onRefusal"]);

    public static readonly MapKeys Service = new(
        "service",
        [
            "machine", "f", "replicas", "witnesses", "placement", "durability", "settings", "partitions", "spares", "threads", "lanes",
            "group", "separator", "movesTo", "movedTo", "sendsTo", "calls",
        ]);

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
    public static readonly MapKeys Operation = new("operation", ["in", "steps", "return", "summary", "consistency", "remove", "onRefusal"]);
    public static readonly MapKeys Argument = new(
        "argument", ["type", "of", "itemsMax", "optional", "minimum", "maximum", "bytesMin", "bytesMax", "summary", "example"]);

    public static readonly MapKeys Step = new("step", ["id", "forEach", "call", "with", "when", "onRefusal", "require", "refuseAs"]);
    public static readonly MapKeys Added = new("added", ["from", "only", "except", "rename"]);
    public static readonly MapKeys Removed = new("removed", ["from", "operations"]);

    /// <summary>The operators in conditions. A condition is a map with exactly one of them.</summary>
    public static readonly MapKeys Condition = new("condition", ["not", "equals", "less", "atMost", "more", "atLeast", "all", "any"]);

    /// <summary>The further operators in values. There, each operator starts with <c>$</c>.</summary>
    public static IReadOnlyList<string> ValueOperators { get; } = ["plus", "minus", "negative", "first", "times"];

    /// <summary>All maps, with the schema's names.</summary>
    public static IReadOnlyList<MapKeys> All { get; } =
    [
        Root, Metadata, Defaults, Service, Placement, Partitions, GroupRange, GroupPrefix, GroupHash, Composition, Partition, Range, Prefix,
        Hash, Operation, Argument, Step, Added, Removed, Condition, Verify, Balance,
    ];
}

/// <summary>The allowed keys of a map.</summary>
/// <param name="Name">The map's name in the schema.</param>
/// <param name="Keys">The keys.</param>
public sealed record MapKeys(string Name, IReadOnlyList<string> Keys);
