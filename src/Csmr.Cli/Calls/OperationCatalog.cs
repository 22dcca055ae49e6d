using Csmr.Administration.Status;
using Csmr.Cli.Commands;
using Csmr.Composition.Findings;

namespace Csmr.Cli.Calls;

/// <summary>The operations of a running cluster, sorted by name.</summary>
internal sealed record OperationCatalog(IReadOnlyList<CallableOperation> Operations)
{
    /// <summary>Whether the cluster has further operations, which the caller may not call.</summary>
    private bool IsPartial { get; init; }

    /// <summary>Asks a gateway. The catalog is null if the request failed.</summary>
    public static async Task<(GatewayAnswer Answer, OperationCatalog? Catalog)> LoadAsync(
        Screen screen, string url, TimeSpan limit, CancellationToken cancellation)
    {
        var request = GatewayRequest.Get("/v1/operations") with { Limit = limit };
        var (answer, all) = await Gateway.AskAsync<OperationsAnswer>(screen, url, request, cancellation);
        CallableOperation[] operations = [.. all?.Operations.Select(static operation => new CallableOperation(operation)) ?? []];
        return (answer, all is null ? null : new(operations) { IsPartial = all.Partial == true });
    }

    /// <summary>Finds an operation.</summary>
    /// <param name="typed">Its typed name, or <c>service.operation</c>.</param>
    /// <param name="typedService">The typed name of its service; null if none is given.</param>
    /// <param name="problem">The error message; empty if there is none.</param>
    /// <returns>The operation; null if there is none.</returns>
    public CallableOperation? Find(string typed, string? typedService, out string problem)
    {
        var (name, service) = (TypedArguments.NormaliseName(typed), typedService is null ? null : TypedArguments.NormaliseName(typedService));
        if (name.Split('.') is [var prefix, var own] && (service ?? prefix) == prefix)
        {
            (service, name) = (prefix, own);
        }

        var found = Operations.FirstOrDefault(one => service is null ? one.UniqueName == name : one.Name == name && one.Service == service);
        problem = found is null ? Explain(name, service)
            : found.IsRemoved ? $"the cluster no longer offers the operation '{found.UniqueName}': {found.Described.Removed}"
            : "";
        return problem.Length == 0 ? found : null;
    }

    private string Explain(string name, string? service)
    {
        if (IsPartial && !Operations.Any(operation => operation.Name == name))
        {
            var granted = Operations.Select(static operation => operation.Name).Distinct(StringComparer.Ordinal);
            return $"the cluster has no operation '{name}' that this key or token may call; {Suggestion.Among(name, "there are", granted)}";
        }

        var services = Operations.Select(static operation => operation.Service).Distinct(StringComparer.Ordinal);
        if (service is not null && !services.Contains(service, StringComparer.Ordinal))
        {
            return $"the cluster has no service '{service}'; {Suggestion.Among(service, "there are", services)}";
        }

        var offered = Operations.Where(static operation => !operation.IsRemoved);
        string[] owners = [.. offered.Where(operation => operation.Name == name).Select(static operation => operation.Service)];
        var names = offered.Where(operation => service is null || operation.Service == service).Select(static operation => operation.Name);
        return owners switch
        {
            [] => $"the cluster has no operation '{name}'; {Suggestion.Among(name, "there are", names.Distinct(StringComparer.Ordinal))}. "
                + "'csmr operations' explains them.",
            _ when service is null => $"several services have an operation '{name}': {string.Join(", ", owners)}. "
                + $"Name the service: --service {owners[0]}, or {owners[0]}.{name} in place of {name}",
            [var owner] => $"service '{service}' has no operation '{name}'; service '{owner}' has it",
            _ => $"service '{service}' has no operation '{name}'; these services have it: {string.Join(", ", owners)}",
        };
    }
}
