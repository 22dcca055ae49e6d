using Csmr.Services.KeyValue;

namespace Csmr.UserCode.Entities;

/// <summary>The operations that each entity has besides its methods. Two read the stored states as those of <c>kv</c> do.</summary>
internal static class StateOperations
{
    public static ParameterDefinition Key { get; } = ParameterDefinition.Key(EntityMethod.Key, "The key of the entity.");

    public static OperationDefinition Get { get; } = KvOperations.Machine.Find("get")!;

    public static OperationDefinition Range { get; } = KvOperations.Machine.Find("range")!;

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

    public static string NameRead(string entity) => $"read-{entity}";

    public static IEnumerable<OperationDefinition> Define(string entity) =>
    [
        Named(
            Get with { Name = NameRead(entity), Summary = $"Reads the stored state of one {entity}.", Parameters = [Key], Example = null }),
        Named(Range with
        {
            Name = $"list-{entity}",
            Summary = $"Lists the keys and stored states of {entity}, sorted by key. An answer has at most about 1 MiB.",
            Parameters = [.. Range.Parameters.Select(static parameter => parameter with { Since = MachineDefinition.FirstVersion })],
            Example = null,
        }),
        RunLaterCall,
        ListLaterCalls,
    ];

    /// <summary>Converts a call that reads or lists states to the call of <c>kv</c>.</summary>
    public static Invocation ToStore(Invocation call) => new(call.Operation.KeyParameters.Count > 0 ? Get : Range, [.. call.Arguments]);

    private static OperationDefinition Named(OperationDefinition operation) =>
        operation with { Signature = NamedCalls.MakeSignature(operation, hasResult: true) };
}
