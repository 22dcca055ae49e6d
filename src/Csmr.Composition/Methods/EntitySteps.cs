using Csmr.Machines;

namespace Csmr.Composition.Methods;

/// <summary>The operations by which a method's entities leave their groups and come back. Each entity has them.</summary>
public static class EntitySteps
{
    /// <summary>The most entities of one call.</summary>
    public const int CountMax = 64;

    /// <summary>The most bytes of their states together, before the call and after it.</summary>
    public const int BytesMax = 4 << 20;

    public const string TooLarge = "entity.too-large";

    /// <summary>No parameter of a method can have this name.</summary>
    public static ParameterDefinition Key { get; } = ParameterDefinition.Key("$key", "The key of the entity.");

    /// <summary>OP2: it is an update, so it blocks its key as a write does.</summary>
    public static OperationDefinition Take { get; } = Define("entity--take", OperationAccess.Update) with { ChangesNothing = true };

    /// <summary>Takes an entity for a method that only reads.</summary>
    public static OperationDefinition Look { get; } = Define("entity--look", OperationAccess.Read);

    /// <summary>It has no refusal, because the step that runs the method has checked all limits. So it runs after the verdict.</summary>
    public static OperationDefinition Store { get; } = Sign(Define("entity--store", OperationAccess.Update) with
    {
        Summary = "Stores what an operation has made of an entity.",
        Parameters = [Key, DefineState(1)],
        Fields = [new FieldDefinition("changed", ValueType.Bool, "Whether the operation has changed it.")],
        PassesStates = false,
    });

    public static IEnumerable<OperationDefinition> All => [Take, Look, Store];

    public static Outcome TooManyBytes { get; } = Outcome.Refused(
        TooLarge, $"The entities and the result of this call have more than {BytesMax} bytes together. Give fewer keys.");

    public static bool IsStore(OperationDefinition operation) => ReferenceEquals(operation, Store);

    public static ParameterDefinition DefineState(int entity) =>
        new($"${entity}", ValueType.Json, "An entity.") { IsOptional = true, IsState = true };

    public static FieldDefinition DefinePassed(int entity) => new($"${entity}", ValueType.Json, "An entity.", IsNullable: true);

    private static OperationDefinition Define(string name, OperationAccess access) => Sign(new OperationDefinition
    {
        Name = name,
        Summary = "Passes an entity to the step that runs an operation.",
        Access = access,
        IsInternal = true,
        Level = Replay.JoinsEntities,
        PassesStates = true,
        Parameters = [Key],
        Fields = [new FieldDefinition("result", ValueType.Json, "Always null.", IsNullable: true), DefinePassed(1)],
        KeyParameters = [Key.Name],
    });

    private static OperationDefinition Sign(OperationDefinition operation) =>
        operation with { Signature = NamedCalls.MakeSignature(operation, hasResult: false) };
}
