using Microsoft.OpenApi;

namespace Csmr.Gateway.OpenApi;

/// <summary>The schemas of the cluster routes' answers.</summary>
internal static class StatusSchemas
{
    /// <summary>The description of a group's time. Callers compare it with their own clocks.</summary>
    public const string GroupTime = "The group's clock, in milliseconds since 1970-01-01 UTC. Leases and expiry times depend on it.";

    public static void AddTo(OpenApiDocument document)
    {
        var schemas = document.Components!.Schemas!;
        schemas["Health"] = Object("The answer to a health check.", ("status", Text("`live` or `ready`.")));
        schemas["GroupSummary"] = Object("A group of replicas.", [.. GroupMembers()]);
        schemas["Replica"] = Replica();
        schemas["Pending"] = Pending();
        schemas["Group"] = Group(document);
        schemas["Groups"] = Object("All groups.", ("groups", ListSchema(Reference(document, "Group"), "The groups, sorted by name.")));
        schemas["Cluster"] = Cluster(document);
        schemas["ReplicationSet"] = ReplicationSet();
        AddOperations(document);
    }

    private static OpenApiSchema Cluster(OpenApiDocument document) => Object(
        "The composition and the cluster, as the answering silo sees them.",
        ("composition", Text("The composition's name.")),
        ("version", Integer("The manifest's version.")),
        ("silo", Text("The silo that answers.")),
        ("ready", Truth("Whether every group has a leader that answers commands.")),
        ("nodes", ListSchema(Text("A node."), "The nodes with replicas.")),
        ("silos", ListSchema(
            Object(
                "A silo.",
                ("name", Text("Its name.")),
                ("address", Text("Its address and generation.")),
                ("status", Text("Its membership status. It is a hint only."))),
            "The silos in the membership table.")),
        ("groups", ListSchema(Reference(document, "GroupSummary"), "The groups.")));

    private static IEnumerable<(string, IOpenApiSchema)> GroupMembers()
    {
        yield return ("group", Text("Its name."));
        yield return ("service", Text("The service that the group belongs to."));
        yield return ("machine", Text("The type of its state machine."));
        yield return ("f", Integer("The number of replicas that may fail while the group still serves."));
        yield return ("durability", Text("`fsync` or `memory`."));
        yield return ("promise", Text("The meaning of the durability."));
        yield return ("leader", Schemas.Nullable(Text("The node of the leader; null if none is known.")));
        yield return ("serving", Truth("Whether the leader answers commands."));
    }

    private static OpenApiSchema Group(OpenApiDocument document)
    {
        var schema = Object(
            "A group with its replicas.",
            [.. GroupMembers(), ("trouble", Text("The reason why no leader answers commands, and the remedy. Present only in that case.")), ("configuration", Integer("The number of its configuration; 0 for the initial one.")), ("groupTimeMs", Integer(GroupTime)), ("pending", Reference(document, "Pending")), ("moved", ListSchema(Moved(), "The keys that were moved from or to this group.")), ("replicas", ListSchema(Reference(document, "Replica"), "Its replicas."))]);
        schema.Required!.ExceptWith(["trouble", "groupTimeMs", "pending", "moved"]);
        return schema;
    }

    private static OpenApiSchema Moved() => Object(
        "A range of moved keys.",
        ("home", Text("The group of these keys in the manifest.")),
        ("from", Text("The first key; empty if the range starts with the first of all keys.")),
        ("to", Schemas.Nullable(Text("The end of the range, which is not included; null if the range is open."))),
        ("group", Text("The group that stores the keys.")),
        ("moves", Integer("The number of moves so far.")));

    private static OpenApiSchema Pending() => Object(
        "The unfinished atomic calls over several groups that this group takes part in. Present if a single group is requested and an executing replica answers.",
        ("count", Integer("The number of calls.")),
        ("oldestAgeMs", Integer("The age of the oldest call in this group, in milliseconds; 0 if there is none.")),
        ("calls", ListSchema(
            Object(
                "A call.",
                ("requestId", Text("Its request id.")),
                ("state", Text("`proposed` (another group has not answered yet), `ordered`, or `executed` (in this group).")),
                ("groups", ListSchema(Text("A group."), "All groups of the call."))),
            "The oldest ones.")));

    private static OpenApiSchema Replica()
    {
        var schema = Object(
            "A replica.",
            ("replica", Text("Its id in the group.")),
            ("node", Text("The node with its disk.")),
            ("witness", Truth("Whether the replica only votes.")),
            ("reachable", Truth("Whether the replica answered in time. The members below are present only then.")),
            ("role", Text("`leader`, `follower`, `candidate` or another state of the consensus protocol.")),
            ("promised", Text("The highest ballot that it has promised.")),
            ("lastSlot", Integer("The last slot in its log.")),
            ("chosenUpTo", Integer("The replica knows the chosen values of all slots up to this one.")),
            ("appliedUpTo", Integer("The replica has executed all slots up to this one; 0 for a witness.")),
            ("snapshotSlot", Integer("The slot of its newest snapshot; 0 if there is none.")),
            ("journalBytes", Integer("The part of its silo's journal that cannot be deleted because this replica needs it, in bytes.")),
            ("digest", Text("A digest of the state at `appliedUpTo`. Present if a single group is requested.")),
            ("stopped", Text("The reason why the replica has stopped permanently.")));
        schema.Required = Schemas.ToSet(["replica", "node", "witness", "reachable"]);
        return schema;
    }

    private static OpenApiSchema ReplicationSet() => Object(
        "The groups and replicas that a call may reach: R(x, a) if all arguments that routing depends on are given, otherwise R(x).",
        ("operation", Text("The operation.")),
        ("arguments", Any("The given arguments.")),
        ("steps", ListSchema(
            Object(
                "A step.",
                ("step", Text("Its name.")),
                ("service", Text("The called service.")),
                ("operation", Text("The called operation.")),
                ("groups", ListSchema(Text("A group."), "The groups that it may reach."))),
            "The steps, in the plan's order.")),
        ("groups", ListSchema(
            Object(
                "A group.",
                ("group", Text("Its name.")),
                ("f", Integer("The number of replicas that may fail.")),
                ("replicas", ListSchema(
                    Object("A replica.", ("replica", Text("Its id.")), ("node", Text("Its node.")), ("witness", Truth("Whether the replica only votes."))),
                    "Its replicas."))),
            "The groups of all steps.")),
        ("executing", ListSchema(Text("A replica: `group/replica@node`."), "The executing replicas: the replication set.")));

    private static void AddOperations(OpenApiDocument document)
    {
        var schemas = document.Components!.Schemas!;
        var typed = Object(
            "A declared argument or field.",
            ("name", Text("Its name.")),
            ("type", Text("`string`, `long`, `bool`, `json`, `list` or `record`.")),
            ("summary", Text("Its meaning.")),
            ("element", Any("The type of a list's elements.")),
            ("fields", Any("The fields of a record.")),
            ("optional", Truth("For an argument: whether it may be omitted.")),
            ("nullable", Truth("For a field: whether it may be null.")),
            ("minimum", Integer("The smallest allowed integer.")),
            ("maximum", Integer("The largest allowed integer.")),
            ("bytesMin", Integer("The minimum size in bytes.")),
            ("bytesMax", Integer("The maximum size in bytes.")));
        typed.Required = Schemas.ToSet(["name", "type", "summary"]);
        schemas["Declaration"] = typed;
        var operation = Object(
            "An operation that clients can call.",
            ("name", Text("Its name.")),
            ("service", Text("The exposed service that offers it.")),
            ("summary", Text("A short description.")),
            ("access", Text("`read` or `update`.")),
            ("changesNothing", Truth("Whether the operation changes nothing that other callers can see. Some updates only read, because their answer depends on the time. If there is no answer, you can repeat the call.")),
            ("consistency", Text("`atomic` or `independent`.")),
            ("removed", Text("The reason for its removal. Present only if it was removed.")),
            ("arguments", ListSchema(Reference(document, "Declaration"), "Its arguments.")),
            ("answer", ListSchema(Reference(document, "Declaration"), "The fields of its answer; the first is `result`.")),
            ("refusals", ListSchema(Object("A refusal.", ("code", Text("The stable code.")), ("summary", Text("The reason for this refusal."))), "The possible refusals.")),
            ("steps", ListSchema(
                Object(
                    "A step.",
                    ("step", Text("Its name.")),
                    ("service", Text("The called service.")),
                    ("operation", Text("The called operation.")),
                    ("conditional", Truth("Whether it depends on a condition.")),
                    ("groups", ListSchema(Text("A group."), "The groups that it may reach."))),
                "Its steps, in the plan's order.")));
        operation.Required!.ExceptWith(["removed", "changesNothing"]); // during an upgrade, older gateways do not send the latter
        schemas["Operation"] = operation;
        schemas["Operations"] = Object(
            "The operations of the composition.",
            ("composition", Text("The composition's name.")),
            ("version", Integer("The manifest's version.")),
            ("operations", ListSchema(Reference(document, "Operation"), "The operations, sorted by name.")));
        schemas["Operations"].Properties!["numberedKeys"] = Truth("True if all gateways take an idempotency key with a sequence number; else missing.");
    }

    private static OpenApiSchemaReference Reference(OpenApiDocument document, string name) => new(name, document);

    private static OpenApiSchema Object(string description, params (string Name, IOpenApiSchema Schema)[] members) => new()
    {
        Type = JsonSchemaType.Object,
        Description = description,
        Properties = members.ToDictionary(static member => member.Name, static member => member.Schema, StringComparer.Ordinal),
        Required = Schemas.ToSet(members.Select(static member => member.Name)),
    };

    private static OpenApiSchema ListSchema(IOpenApiSchema item, string description) =>
        new() { Type = JsonSchemaType.Array, Items = item, Description = description };

    private static OpenApiSchema Text(string description) => new() { Type = JsonSchemaType.String, Description = description };

    private static OpenApiSchema Truth(string description) => new() { Type = JsonSchemaType.Boolean, Description = description };

    private static OpenApiSchema Integer(string description) => new() { Type = JsonSchemaType.Integer, Format = "int64", Description = description };

    private static OpenApiSchema Any(string description) => new() { Description = description };
}
