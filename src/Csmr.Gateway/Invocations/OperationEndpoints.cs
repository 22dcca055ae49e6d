using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Csmr.Grains.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.Primitives;

namespace Csmr.Gateway.Invocations;

/// <summary>
/// The endpoints of the current plan: a route <c>POST /v1/{operation}</c> and a route <c>POST /v1/services/{service}/{operation}</c> for each operation, and
/// <c>POST /v1/transactions</c>.
/// A plan is fixed while the server runs, so the change token never fires.
/// </summary>
internal sealed class OperationEndpoints(Plan plan, RestOptions options, IInvoker invoker, ILogger<InvocationEndpoint> log, AuditLog? audit) : EndpointDataSource
{
    /// <summary>The path for transactions.</summary>
    public const string TransactionsPath = "/v1/transactions";

    private readonly IChangeToken _changes = new CancellationChangeToken(CancellationToken.None);

    public override IReadOnlyList<Endpoint> Endpoints { get; } =
    [
        .. plan.Operations.SelectMany(operation => Make(plan, operation, options, invoker, log)),
        .. plan.AllowsTransactions ? [MakeTransactions(plan, options, invoker, log, audit)] : Array.Empty<Endpoint>(),
    ];

    public override IChangeToken GetChangeToken() => _changes;

    private static IEnumerable<Endpoint> Make(
        Plan plan, OperationPlan operation, RestOptions options, IInvoker invoker, ILogger<InvocationEndpoint> log)
    {
        foreach (var name in OperationIndex.GetNames(operation))
        {
            var service = operation.NeedsService ? operation.Service : null;
            yield return Make($"/v1/{name}", operation, Handler(operation, service, options, invoker, log));
        }

        yield return Make($"/v1/services/{operation.Service}/{operation.Name}", operation, Handler(operation, operation.Service, options, invoker, log));
    }

    // This route takes precedence over an operation with the same name, which callers can still reach by its service.
    private static Endpoint MakeTransactions(Plan plan, RestOptions options, IInvoker invoker, ILogger<InvocationEndpoint> log, AuditLog? audit)
    {
        var compiler = new TransactionCompiler(plan);
        var endpoint = new InvocationEndpoint(invoker, options, TransactionCompiler.Entry, null, log)
        {
            TryRefuseAsync = TryRefuseAsync,
        };
        return Make(TransactionsPath, new RouteAccess(RoutePermission.Principal, ""), endpoint.HandleAsync, order: -1);

        async Task<bool> TryRefuseAsync(HttpContext context, byte[] body)
        {
            var called = context.Features.Get<CallerIdentity>() is null ? [] : compiler.FindCalls(body);
            if (await AccessMiddleware.TryRefuseAsync(context, called.OfType<OperationPlan>(), audit))
            {
                return true;
            }

            // The error of an unknown name suggests other operations. They must be the caller's own.
            if (context.FindLimitedCaller() is null || called.All(static operation => operation is not null)
                || new TransactionCompiler(context.Limit(plan)).TryCompile(body, out _, out var problem))
            {
                return false;
            }

            await ProblemWriter.WriteAsync(context, Problem.Of(problem));
            return true;
        }
    }

    private static RequestDelegate Handler(OperationPlan operation, string? service, RestOptions options, IInvoker invoker, ILogger<InvocationEndpoint> log) =>
        operation.RemovedReason is { } reason
            ? new RemovedEndpoint(operation.UniqueName, reason).HandleAsync
            : new InvocationEndpoint(invoker, options, operation, service, log).HandleAsync;

    private static Endpoint Make(string path, object metadata, RequestDelegate handler, int order = 0)
    {
        var builder = new RouteEndpointBuilder(handler, RoutePatternFactory.Parse(path), order) { DisplayName = $"POST {path}" };
        builder.Metadata.Add(new HttpMethodMetadata([HttpMethods.Post]));
        builder.Metadata.Add(metadata);
        return builder.Build();
    }
}
