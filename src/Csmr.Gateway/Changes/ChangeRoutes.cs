using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Routing;
using Microsoft.Extensions.Primitives;

namespace Csmr.Gateway.Changes;

/// <summary>The routes for the changes of a store: server-sent events for <c>GET</c>, and a page at a time for <c>POST</c>.</summary>
/// <param name="plan">The plan.</param>
/// <param name="invoker">Reads the pages.</param>
/// <param name="view">The state of the groups.</param>
/// <param name="control">Identifies callers; null if there is no access file.</param>
/// <param name="audit">Records refusals; null if it is disabled.</param>
/// <param name="stopping">Cancelled when the server begins to stop.</param>
internal sealed class ChangeRoutes(Plan plan, IInvoker invoker, IClusterView view, AccessControl? control, AuditLog? audit, CancellationToken stopping)
{
    public const string Path = "/v1/changes";
    public const string LastEventId = "Last-Event-ID";
    public const string ContentType = "text/event-stream";

    // Libraries that replace a browser's EventSource cannot send the header to another origin. They add this argument to the address.
    private const string LastEventIdQuery = "lastEventId";

    private static readonly byte[] ComeBackLater = ": this server has no place for another stream\nretry: 5000\n\n"u8.ToArray();

    /// <summary>The arguments in the query string of a stream.</summary>
    public static IReadOnlyList<ParameterDefinition> Parameters { get; } = [.. ChangeRequest.Entry.Parameters.SkipLast(1)];

    /// <summary>Adds the routes. An operation named <c>changes</c> keeps its route, unless the manifest lets clients follow a store.</summary>
    public void Map(IEndpointRouteBuilder routes, RestOptions options, ILogger<InvocationEndpoint> log)
    {
        var pages = new InvocationEndpoint(invoker, options, ChangeRequest.Entry, null, log) { TryRefuseAsync = TryRefuseAsync };
        var order = plan.Followed.Count > 0 ? -1 : 1;
        routes.MapPost(Path, pages.HandleAsync).RequirePrincipal().WithOrder(order);
        routes.MapRead(Path, StreamAsync).RequirePrincipal().WithOrder(order);
        BrowserFollowers.Map(routes);
    }

    private async Task<bool> TryRefuseAsync(HttpContext context, byte[] arguments)
    {
        // The error of an unknown store lists the others. They must be the caller's own.
        if (context.FindLimitedCaller() is not null && plan.Followed.Count > 0
            && !ChangeRequest.TryRead(plan, arguments, out _, out var problem) && problem.Argument == "store")
        {
            var own = context.Limit(plan).Followed.Select(static store => store.Name).DefaultIfEmpty("none");
            var message = $"argument 'store' must name a store that the caller may follow: {string.Join(", ", own)}";
            await ProblemWriter.WriteAsync(context, Problem.Of(problem with { Message = message }));
            return true;
        }

        if (context.Features.Get<CallerIdentity>()?.Principal is not { } principal || FindMissing(principal, arguments) is not { } needed)
        {
            return false;
        }

        await AccessMiddleware.RefuseAsync(context, AccessMiddleware.CreateRefusal(principal, needed), needed, audit);
        return true;
    }

    /// <summary>Names a permission that the caller lacks; null if it may follow the store, or if the request is invalid anyway.</summary>
    private string? FindMissing(Principal principal, byte[] arguments) =>
        ChangeRequest.TryRead(plan, arguments, out var request, out _) ? principal.FindMissing(request.Store) : null;

    private async Task StreamAsync(HttpContext context)
    {
        var query = context.Request.Query.ToDictionary(StringComparer.Ordinal);
        query.Remove(LastEventIdQuery, out var lastInQuery);
        if (!QueryArguments.TryRead(new QueryCollection(query), Parameters, out var given, out var problem))
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        // A browser that connects again sends the first address with the newest id.
        var after = FindId(context.Request.Headers[LastEventId]) ?? FindId(lastInQuery) ?? given[2];
        var arguments = EventStream.CreateRequest(given[0], given[1], after).Arguments;
        if (await TryRefuseAsync(context, arguments))
        {
            return;
        }

        using var pages = invoker.TryFollowChanges();
        if (pages is null)
        {
            await RefuseAsync(context);
            return;
        }

        var stream = new EventStream(context, pages, context.RequestServices.GetRequiredService<UnsentAnswers>(), view, TimeProvider.System);
        await stream.RunAsync(given[0], given[1], after, () => IsStillAllowedAsync(context, arguments), stopping);
    }

    private static Value? FindId(StringValues given) => given is [{ Length: > 0 } id] ? Value.Of(id) : null;

    private static async Task RefuseAsync(HttpContext context)
    {
        RestMeter.Refused(ProblemTypes.Overloaded.Slug);
        var headers = context.Request.Headers;
        if (headers.Accept == ContentType && headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal))
        {
            // The EventSource of a browser never comes back after a 429.
            EventStream.Begin(context.Response);
            await context.Response.BodyWriter.WriteAsync(ComeBackLater, context.RequestAborted);
            return;
        }

        await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.Overloaded, "This server has no place for another stream or waiting call. Try again later, or at another one.")
        {
            RetryAfterMs = 1000,
        });
    }

    // Keys and tokens expire, and roles are withdrawn, while a stream is open.
    private async ValueTask<bool> IsStillAllowedAsync(HttpContext context, byte[] arguments) =>
        control is null
        || ((await control.IdentifyAsync(context.Request)).Principal is { } principal && FindMissing(principal, arguments) is null);
}
