using Csmr.Composition.Findings;

namespace Csmr.Composition.Plans;

/// <summary>Tells the caller of an unknown operation what it may have meant, in the same words for each client.</summary>
public static class UnknownOperations
{
    /// <summary>Explains why a call finds no operation.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="service">The exposed service that the call names; null if it names none.</param>
    /// <param name="operation">The name of the operation.</param>
    /// <returns>Two sentences.</returns>
    public static string Explain(Plan plan, string? service, string operation)
    {
        OperationPlan[] offered = [.. plan.Operations.Where(static known => known.RemovedReason is null)];
        var advice = Array.Find(offered, known => known.Name == operation) is { } found ? $"Service '{found.Service}' has it."
            : Suggestion.Nearest(operation, offered.Select(static known => known.Name)) is { } name ? $"Did you mean '{name}'?"
            : "GET /v1/operations lists its operations.";
        return service is null
            ? $"The composition has no operation '{Suggestion.Shown(operation)}'. {advice}"
            : $"The composition exposes no service '{Suggestion.Shown(service)}' with an operation '{Suggestion.Shown(operation)}'. {advice}";
    }
}
