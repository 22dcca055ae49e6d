using Csmr.Cli.Commands;
using Csmr.Composition.Findings;
using Csmr.Composition.Status;

namespace Csmr.Cli.Calls;

/// <summary>The operations of a running cluster, sorted by name.</summary>
internal sealed record OperationCatalog(IReadOnlyList<CallableOperation> Operations)
{
    /// <summary>Asks a gateway. The catalog is null if the request failed.</summary>
    public static async Task<(GatewayAnswer Answer, OperationCatalog? Catalog)> LoadAsync(
        Screen screen, string url, TimeSpan limit, CancellationToken cancellation)
    {
        var request = GatewayRequest.Get("/v1/operations") with { Limit = limit };
        var (answer, all) = await Gateway.AskAsync<OperationsAnswer>(screen, url, request, cancellation);
        return (answer, all is null ? null : new([.. all.Operations.Select(static operation => new CallableOperation(operation))]));
    }

    /// <summary>Finds an operation.</summary>
    /// <param name="typedService">The typed name of its service; null if none is given.</param>
    /// <param name="problem">The error message; empty if there is none.</param>
    /// <returns>The operation; null if there is none.</returns>
    public CallableOperation? Find(string typed, string? typedService, out string problem)
    {
        var (name, service) = (TypedArguments.NormaliseName(typed), typedService is null ? null : TypedArguments.NormaliseName(typedService));
        var found = Operations.FirstOrDefault(operation => operation.Name == name);
        var services = Operations.Select(static operation => operation.Service).Distinct(StringComparer.Ordinal);
        var offered = Operations.Where(operation => !operation.IsRemoved && (service is null || operation.Service == service)).Select(static operation => operation.Name);
        problem = service is not null && !services.Contains(service, StringComparer.Ordinal) ? $"the cluster has no service '{service}'; {Suggestion.Among(service, "there are", services)}"
            : found is null ? $"the cluster has no operation '{name}'; {Suggestion.Among(name, "there are", offered)}. 'csmr operations' explains them."
            : found.IsRemoved ? $"the cluster no longer offers the operation '{name}': {found.Described.Removed}"
            : service is not null && found.Service != service ? $"service '{service}' has no operation '{name}'; service '{found.Service}' has it"
            : "";
        return problem.Length == 0 ? found : null;
    }
}
