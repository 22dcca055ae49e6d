using Csmr.Machines;

namespace Csmr.UserCode.Entities;

/// <summary>The operations that only the cluster sends to an entity.</summary>
internal static class StateOperations
{
    public static ParameterDefinition Key { get; } = ParameterDefinition.Key(EntityMethod.Key, "The key of the entity.");

    /// <summary>The leader sends it when a later call is due.</summary>
    public static OperationDefinition RunLaterCall { get; } = Named(new OperationDefinition
    {
        Name = "run-later-call",
        Summary = "Runs a later call that is due.",
        Access = OperationAccess.Update,
        IsInternal = true,
        Parameters = [Key, new ParameterDefinition("id", ValueType.Long, "The number of the later call.")],
        Fields = [new FieldDefinition("wasDue", ValueType.Bool, "Whether it was due.")],
        KeyParameters = [EntityMethod.Key],
    });

    /// <summary>The console sends it. No method gets a name with two hyphens in a row.</summary>
    public static OperationDefinition ListLaterCalls { get; } = Named(new OperationDefinition
    {
        Name = "entity--later-calls",
        Summary = "Lists the later calls of an entity, the earliest first.",
        Access = OperationAccess.Read,
        IsInternal = true,
        Level = Replay.ShowsLaterCalls,
        Parameters = [Key],
        Fields = [new FieldDefinition("calls", ValueType.Json, "The method, arguments, time and failed attempts of each call.")],
        KeyParameters = [EntityMethod.Key],
    });

    /// <summary>The leader sends it for each entity that has not passed the last migration.</summary>
    public static OperationDefinition Migrate { get; } = Named(RunLaterCall with
    {
        Name = "entity--migrate",
        Summary = "Stores the migrated state of an entity.",
        Level = Replay.MigratesEntities,
        Parameters = [Key],
    });

    /// <summary>A gateway sends it for each row of an import.</summary>
    public static OperationDefinition Import { get; } = Named(RunLaterCall with
    {
        Name = "entity--import",
        Summary = "Stores a state that a gateway has made of a row.",
        Level = Replay.ImportsEntities,
        Parameters =
        [
            Key,
            new("state", ValueType.Json, "The JSON of the entity."),
            new("stamp", ValueType.String, "Tells whether the gateway's build stores the same members."),
            new("replaces", ValueType.Bool, "Whether it replaces an entity that exists."),
            new("notes", ValueType.Json, "What the JSON cannot say.") { IsOptional = true },
        ],
        Fields = [new FieldDefinition("isStored", ValueType.Bool, "Whether it was stored.")],
    });

    /// <summary>A gateway sends it for an operator.</summary>
    public static OperationDefinition Delete { get; } = Named(RunLaterCall with
    {
        Name = "entity--delete",
        Summary = "Deletes an entity with its later calls, and runs no code of its class.",
        Level = Levels.DeletesAnyKey,
        Parameters = [Key],
        Fields = [new FieldDefinition("deleted", ValueType.Bool, "Whether there was an entity.")],
    });

    public static IEnumerable<OperationDefinition> All => [RunLaterCall, ListLaterCalls, Migrate, Import, Delete];

    public static OperationDefinition Named(OperationDefinition operation) =>
        operation with { Signature = NamedCalls.MakeSignature(operation, hasResult: true) };
}
