using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Changes;

/// <summary>
/// The changes of a store: as server-sent events for <c>GET</c>, and a page at a time for <c>POST</c>. The stream asks for the next page when the client has taken the last one. So a slow
/// client costs the memory of one page.
/// </summary>
/// <param name="plan">The plan.</param>
/// <param name="invoker">Reads the pages.</param>
/// <param name="control">Identifies callers; null if there is no access file.</param>
/// <param name="audit">Records refusals; null if it is disabled.</param>
/// <param name="stopping">Cancelled when the server begins to stop.</param>
internal sealed class ChangeRoutes(Plan plan, IInvoker invoker, AccessControl? control, AuditLog? audit, CancellationToken stopping)
{
    public const string Path = "/v1/changes";
    public const string LastEventId = "Last-Event-ID";
    public const string ContentType = "text/event-stream";

    // Proxies close connections that are silent for a minute, and some earlier.
    private const int HeartbeatSeconds = 10;
    private const int TimeoutMs = 15_000;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    /// <summary>The arguments in the query string of a stream.</summary>
    public static IReadOnlyList<ParameterDefinition> Parameters { get; } = [.. ChangeRequest.Entry.Parameters.SkipLast(1)];

    /// <summary>Adds the routes. An operation named <c>changes</c> keeps its route, unless the manifest lets clients follow a store.</summary>
    public void Map(IEndpointRouteBuilder routes, RestOptions options, ILogger<InvocationEndpoint> log)
    {
        var pages = new InvocationEndpoint(invoker, options, ChangeRequest.Entry, null, log) { TryRefuseAsync = TryRefuseAsync };
        var order = plan.Followed.Count > 0 ? -1 : 1;
        routes.MapPost(Path, pages.HandleAsync).RequirePrincipal().WithOrder(order);
        routes.MapRead(Path, StreamAsync).RequirePrincipal().WithOrder(order);
    }

    private Task<bool> TryRefuseAsync(HttpContext context, byte[] arguments) =>
        AccessMiddleware.TryRefuseAsync(context, FindMissing(context.Features.Get<CallerIdentity>()?.Principal, arguments), audit);

    /// <summary>Returns the operations of which the caller would need one; none if it may follow the store, or if the request is invalid anyway.</summary>
    private IReadOnlyList<OperationPlan> FindMissing(Principal? principal, byte[] arguments) =>
        principal is not null && ChangeRequest.TryRead(plan, arguments, out var request, out _) && !request.Store.Readers.Any(get => principal.MayCall(get.Name)) ? request.Store.Readers : [];

    private async Task StreamAsync(HttpContext context)
    {
        if (!QueryArguments.TryRead(context.Request.Query, Parameters, out var given, out var problem))
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        // A browser that connects again sends the first address with the newest id.
        var after = context.Request.Headers[LastEventId] is [{ Length: > 0 } last] ? Value.Of(last) : given[2];
        var request = CreateRequest(given, after, waitSeconds: 0);
        if (await TryRefuseAsync(context, request.Arguments))
        {
            return;
        }

        // A browser gives up after any status but 200. So the stream also begins while a group has no leader.
        var reply = await invoker.InvokeAsync(request, null, context.RequestAborted);
        if (reply.Status is not (CallStatus.Done or CallStatus.Unavailable))
        {
            await ProblemWriter.WriteAsync(context, Problem.Of(request, reply));
            return;
        }

        var response = context.Response;
        (response.ContentType, response.Headers.CacheControl, response.Headers["X-Accel-Buffering"]) = (ContentType, "no-store", "no");
        while (reply.Status is CallStatus.Done or CallStatus.Unavailable && HttpMethods.IsGet(context.Request.Method) && await IsStillAllowedAsync(context, request.Arguments))
        {
            if (reply.Status == CallStatus.Done)
            {
                request = CreateRequest(given, WriteEvents(reply.Body, response.BodyWriter), HeartbeatSeconds);
            }
            else
            {
                response.BodyWriter.Write(": a group of the store is unavailable\n\n"u8);
                await Task.Delay(PauseAfterFailure, context.RequestAborted);
            }

            if ((await response.BodyWriter.FlushAsync(context.RequestAborted)).IsCompleted || stopping.IsCancellationRequested)
            {
                return;
            }

            reply = await invoker.InvokeAsync(request, null, context.RequestAborted);
        }
    }

    // Keys and tokens expire, and roles are withdrawn, while a stream is open.
    private async ValueTask<bool> IsStillAllowedAsync(HttpContext context, byte[] arguments) =>
        control is null || ((await control.IdentifyAsync(context.Request)).Principal is { } principal && FindMissing(principal, arguments).Count == 0);

    private static InvocationRequest CreateRequest(Value[] given, Value after, int waitSeconds) => new()
    {
        Operation = ChangeRequest.OperationName,
        Arguments = new JsonBuilder().BeginObject().Member("store").Value(given[0]).Member("prefix").Value(given[1]).Member("after").Value(after).Member("waitSeconds").Number(waitSeconds).EndObject().ToUtf8(),
        TimeoutMs = TimeoutMs,
    };

    /// <summary>Writes the events of a page. JSON text without white space has no line break, so keys and values cannot end an event.</summary>
    /// <returns>The id to go on with.</returns>
    private static Value WriteEvents(byte[] page, IBufferWriter<byte> output)
    {
        using var json = JsonDocument.Parse(page);
        var (events, next) = (json.RootElement.GetProperty("result"u8), json.RootElement.GetProperty("next"u8));
        foreach (var item in events.EnumerateArray())
        {
            // The id is the first member, and has a line of its own.
            var text = JsonMarshal.GetRawUtf8Value(item);
            WriteId(item.GetProperty("id"u8), output);
            output.Write("data: {"u8);
            output.Write(text[(text.IndexOf((byte)',') + 1)..]);
            output.Write("\n\n"u8);
        }

        if (events.GetArrayLength() == 0)
        {
            // An id without data is no event, but the client's position moves on.
            WriteId(next, output);
            output.Write("\n"u8);
        }

        return Value.Of(next.GetString());
    }

    private static void WriteId(JsonElement id, IBufferWriter<byte> output)
    {
        output.Write("id: "u8);
        output.Write(JsonMarshal.GetRawUtf8Value(id)[1..^1]);
        output.Write("\n"u8);
    }
}
