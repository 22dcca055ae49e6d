using Csmr.Composition.Findings;

namespace Csmr.Composition.Plans;

/// <summary>Tells the caller of an unknown operation what it may have meant, in the same words for each client.</summary>
public static class UnknownOperations
{
    /// <summary>The code for a name that several exposed services have.</summary>
    public const string ServiceNeeded = "service-needed";

    /// <summary>Explains why a call finds no operation.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="service">The exposed service that the call names; null if it names none.</param>
    /// <param name="operation">The name of the operation.</param>
    /// <returns>The stable code, and two sentences.</returns>
    public static (string Code, string Message) Explain(Plan plan, string? service, string operation)
    {
        var owners = FindServices(plan, operation);
        if (service is null && owners.Length > 1)
        {
            return (ServiceNeeded, $"Several services have an operation '{operation}': {string.Join(", ", owners)}. "
                + $"Name the service: '{owners[0]}.{operation}', or POST /v1/services/{owners[0]}/{operation}.");
        }

        var names = plan.Operations.Where(static known => known.RemovedReason is null)
            .Select(known => operation.Contains('.', StringComparison.Ordinal) ? known.UniqueName : known.Name);
        var advice = owners.Length > 1 ? $"These services have it: {string.Join(", ", owners)}."
            : owners is [var owner] ? $"Service '{owner}' has it."
            : Suggestion.Nearest(operation, names) is { } name ? $"Did you mean '{name}'?"
            : "GET /v1/operations lists its operations.";
        var shown = Suggestion.Shown(operation);
        return ("unknown-operation", service is null
            ? $"The composition has no operation '{shown}'. {advice}"
            : $"The composition exposes no service '{Suggestion.Shown(service)}' with an operation '{shown}'. {advice}");
    }

    /// <summary>Finds the exposed services that offer an operation.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="operation">The name of the operation.</param>
    /// <returns>Their names, sorted.</returns>
    public static string[] FindServices(Plan plan, string operation) =>
        [.. plan.Operations.Where(known => known.Name == operation && known.RemovedReason is null).Select(static known => known.Service)];
}
