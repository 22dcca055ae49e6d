using Csmr.Composition.Plans;

namespace Csmr.Administration;

/// <summary>What a grant means, in an access file and in <c>MapCsmr</c>.</summary>
public static class Grants
{
    /// <summary>Stands for <c>service.*</c> of each service.</summary>
    public const string AllServices = "*";

    /// <summary>Whether <c>service.operation</c> or a wildcard grants an operation.</summary>
    public static bool Covers(Plan plan, string grant, OperationPlan operation) =>
        grant == operation.FullName || ((grant == AllServices || grant == $"{operation.Service}.*") && !ShowsStates(plan, operation));

    /// <summary>Returns the name of the entity that a step calls; null for another machine.</summary>
    public static string? FindEntity(Plan plan, StepPlan step) =>
        step.Router.Groups is [var first, ..] && plan.Shard(first)?.Definition is { IsEntity: true } entity ? entity.Name : null;

    /// <summary>Whether it is a read that each entity gets. It shows private members, so only its own name grants it.</summary>
    private static bool ShowsStates(Plan plan, OperationPlan operation) => operation.Steps.Any(step =>
        (operation.Name == step.Operation.Name || operation.IsSpread || IsPassedOn(operation))
        && FindEntity(plan, step) is { } entity && IsGeneratedRead(entity, step.Operation));

    // Another name for a read does not change what it shows.
    private static bool IsPassedOn(OperationPlan operation) =>
        operation is { Return: null, Steps: [var only] } && only.Arguments.All(static argument => argument is ArgumentExpression);

    // A method may be named like the read of an index, but it has a key.
    private static bool IsGeneratedRead(string entity, OperationDefinition read) =>
        read.Name == $"read-{entity}" || read.Name == $"list-{entity}" || read.Name.StartsWith($"read-{entity}--", StringComparison.Ordinal)
        || (read.KeyParameters is [] && (IsOfIndex("find", entity, read) || IsOfIndex("count", entity, read)));

    private static bool IsOfIndex(string verb, string entity, OperationDefinition read) =>
        read.Name.StartsWith($"{verb}-{entity}-by-", StringComparison.Ordinal);
}
