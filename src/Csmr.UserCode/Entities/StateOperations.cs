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
        Level = Levels.ShowsLaterCalls,
        Parameters = [Key],
        Fields = [new FieldDefinition("calls", ValueType.Json, "The method, arguments, time and failed attempts of each call.")],
        KeyParameters = [EntityMethod.Key],
    });

    public static IEnumerable<OperationDefinition> All => [RunLaterCall, ListLaterCalls];

    public static OperationDefinition Named(OperationDefinition operation) =>
        operation with { Signature = NamedCalls.MakeSignature(operation, hasResult: true) };
}
