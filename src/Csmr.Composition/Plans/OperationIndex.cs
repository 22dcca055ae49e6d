using System.Collections.Frozen;

namespace Csmr.Composition.Plans;

/// <summary>Finds the exposed operations of a plan by the names that callers give. Thread-safe.</summary>
/// <param name="plan">The plan.</param>
public sealed class OperationIndex(Plan plan)
{
    private readonly FrozenDictionary<string, OperationPlan> _byName = plan.Operations
        .SelectMany(static operation => GetNames(operation).Select(name => KeyValuePair.Create(name, operation)))
        .ToFrozenDictionary(StringComparer.Ordinal);

    private readonly FrozenDictionary<(string Service, string Name), OperationPlan> _byService =
        plan.Operations.ToFrozenDictionary(static operation => (operation.Service, operation.Name));

    /// <summary>The plan.</summary>
    public Plan Plan { get; } = plan;

    /// <summary>Returns the names that find an operation without a separate service.</summary>
    /// <param name="operation">The operation.</param>
    /// <returns>The names.</returns>
    public static IEnumerable<string> GetNames(OperationPlan operation) =>
        operation.NeedsService ? [operation.FullName] : [operation.Name, operation.FullName];

    /// <summary>Finds an operation. <see cref="UnknownOperations"/> explains why there is none.</summary>
    /// <param name="name">Its name. Without a service, it may be <c>service.operation</c>.</param>
    /// <param name="service">The exposed service; null if the caller names none.</param>
    /// <returns>The operation, possibly a removed one; null if there is none, or if the name alone is not enough.</returns>
    public OperationPlan? Find(string name, string? service = null) =>
        service is null ? _byName.GetValueOrDefault(name) : _byService.GetValueOrDefault((service, name));
}
