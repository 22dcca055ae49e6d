using System.Globalization;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Invocations;

/// <summary>
/// The endpoint of one operation. It copies the body into one array, makes one call and sends the answer's bytes, without binding or
/// mapping objects, because all calls pass here.
/// </summary>
/// <param name="invoker">Executes calls.</param>
/// <param name="options">The limits.</param>
/// <param name="operation">The operation.</param>
/// <param name="service">The exposed service; null if the name of the operation is enough.</param>
/// <param name="log">Logs calls that failed.</param>
internal sealed partial class InvocationEndpoint(IInvoker invoker, RestOptions options, OperationPlan operation, string? service, ILogger<InvocationEndpoint> log)
{
    /// <summary>Refuses a body after it was read; null if only the route decides who may call. Returns whether it has refused it, and written the answer.</summary>
    public Func<HttpContext, byte[], Task<bool>>? TryRefuseAsync { get; init; }

    public async Task HandleAsync(HttpContext context)
    {
        if (await ReadAsync(context) is { } invocation)
        {
            if (TryRefuseAsync is not null && await TryRefuseAsync(context, invocation.Arguments))
            {
                return;
            }

            var reply = context.FindLimitedCaller() is { } limited
                ? await invoker.InvokeAsync(invocation, limited.Id, limited.MayCall, context.RequestAborted)
                : await invoker.InvokeAsync(invocation, context.Features.Get<CallerIdentity>()?.Principal?.Id, context.RequestAborted);
            await AnswerAsync(context, invocation, reply);
        }
    }

    // A separate method, so that little memory is in use while the call waits for its answer. Returns null if it has answered with a problem.
    private async ValueTask<InvocationRequest?> ReadAsync(HttpContext context)
    {
        var request = context.Request;
        if (JsonMedia.FindFault(request) is { } fault)
        {
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.UnsupportedMediaType, fault));
            return null;
        }

        if (!CallHeaders.TryRead(request, options, out var headers, out var problem))
        {
            await ProblemWriter.WriteAsync(context, problem);
            return null;
        }

        var body = await BodyReader.ReadAsync(request, options.BodyBytesMax);
        if (body is null)
        {
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.TooLarge, TooLarge(options.BodyBytesMax)));
            return null;
        }

        if (request.QueryString.HasValue && FindMisplaced(request.Query) is { } name)
        {
            await ProblemWriter.WriteAsync(context, new Problem(
                ProblemTypes.InvalidArgument, $"argument '{name}' is in the query string, but belongs in the body: send {{\"{name}\": …}}") { Argument = name });
            return null;
        }

        var session = headers.Session is { } named && context.Features.Get<CallerIdentity>()?.Principal is { } caller
            ? caller.GetOwnSession(named)
            : headers.Session;
        return new InvocationRequest
        {
            Operation = operation.Name,
            Service = service,
            Arguments = body,
            IdempotencyKey = headers.IdempotencyKey,
            Session = session ?? (headers.Sequence > 0 ? InvocationRequest.NumberedKey : null),
            Sequence = headers.Sequence,
            AcknowledgedBelow = headers.AcknowledgedBelow,
            ExpiresAtMs = headers.ExpiresAtMs,
            TimeoutMs = headers.TimeoutMs,
            IsExplained = headers.IsExplained,
            AgeMsMax = headers.AgeMsMax,
            WaitWhile = headers.WaitWhile,
        };
    }

    private void DescribeCall(HttpContext context, InvocationRequest request, InvocationReply reply)
    {
        var response = context.Response;
        if (reply.IsReplayed)
        {
            response.Headers[HeaderNames.IdempotencyReplayed] = "true";
        }

        if (request.WaitWhile is not null)
        {
            response.Headers[HeaderNames.Unwanted] = reply.IsUnwanted ? "true" : "false";
        }

        // A long put-many has hundreds of steps, and a proxy such as nginx refuses an answer with more than 4 KiB of headers.
        var listed = operation.IsSpread ? [.. reply.Steps.DistinctBy(static step => (step.Group, step.Slot))] : reply.Steps;
        if (FormatSlots(listed) is { } slots)
        {
            response.Headers[HeaderNames.Slots] = slots;
        }

        if (request.IsExplained && FormatTimes(reply.Steps) is { Length: > 0 } times)
        {
            response.Headers[HeaderNames.ServerTiming] = times;
        }

        if ((request.AgeMsMax > 0 || context.Request.Headers.ContainsKey(HeaderNames.MaxAgeMs)) && (reply.Status is CallStatus.Done or CallStatus.Refused))
        {
            response.Headers[HeaderNames.AgeMs] = reply.AgeMs.ToString(CultureInfo.InvariantCulture);
        }
    }

    private Task AnswerAsync(HttpContext context, InvocationRequest request, InvocationReply reply)
    {
        var response = context.Response;
        DescribeCall(context, request, reply);
        if (reply.Status != CallStatus.Done)
        {
            var problem = Problem.Of(request, reply);
            Log(problem);
            if (reply is { Status: CallStatus.Overloaded, RequestId.Length: 0 })
            {
                // No call was made, because too many wait already.
                RestMeter.Refused(problem.Type.Slug);
            }

            return ProblemWriter.WriteAsync(context, problem);
        }

        if (operation.Access == OperationAccess.Read && reply.Body.Length > UnsentAnswers.PieceBytes
            && !GetUnsent(context).HasRoom(reply.Body.Length))
        {
            return ProblemWriter.WriteAsync(context, Problem.NoRoom("Answers that clients have not read yet fill their share of the memory."));
        }

        if (reply.RequestId.Length > 0)
        {
            response.Headers[HeaderNames.RequestId] = reply.RequestId;
        }

        if (request.WaitWhile is not null)
        {
            response.Headers[HeaderNames.AnswerTag] = AnswerTag.Of(reply.Body);
        }

        response.ContentType = JsonMedia.Type;
        var body = request.IsExplained ? StepsJson.AddTo(reply.Body, reply.Steps) : reply.Body;
        response.ContentLength = body.Length;
        return body.Length <= UnsentAnswers.PieceBytes
            ? response.BodyWriter.WriteAsync(body, context.RequestAborted).AsTask()
            : GetUnsent(context).WriteAsync(context, body);
    }

    // The web server of an application has no services of the gateway.
    private static UnsentAnswers GetUnsent(HttpContext context) =>
        context.Features.Get<UnsentAnswers>() ?? context.RequestServices.GetRequiredService<UnsentAnswers>();

    /// <summary>Finds an argument in the query string. Without this check, the operation would be called without it.</summary>
    private string? FindMisplaced(IQueryCollection query) => operation.Parameters.Select(static parameter => parameter.Name)
        .FirstOrDefault(name => name != CallHeaders.ExplainQuery && query.ContainsKey(name));

    // The message names both limits, because raising only one of them would not help.
    private static string TooLarge(int bytesMax) =>
        $"The body is larger than {bytesMax} bytes, the maximum of this server. The server's flag --body-kib raises it, up to {GatewayOptions.ArgumentsBytesCeiling >> 10}. "
        + "Services also limit each value. The manifest raises that limit: the setting valueBytesMax, bodyBytesMax of a queue, or entryBytesMax of a log.";

    // Mistakes of callers are not logged. Failures and unknown outcomes are, because they concern the operator too.
    private void Log(in Problem problem)
    {
        if (problem.Type.Status >= 500 && log.IsEnabled(LogLevel.Information))
        {
            var groups = (problem.Steps ?? []).Select(static step => step.Group).Where(static group => group.Length > 0).Distinct(StringComparer.Ordinal);
            var id = string.IsNullOrEmpty(problem.RequestId) ? "-" : problem.RequestId;
            LogNotServed(operation.UniqueName, id, problem.Type.Slug, string.Join(", ", groups.DefaultIfEmpty("-")), problem.Detail);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Operation} (request {RequestId}): {Problem}, group {Group}: {Detail}")]
    private partial void LogNotServed(string operation, string requestId, string problem, string group, string detail);

    // Says when the group of each step has answered: "s1;dur=2.1, s2;dur=2.3".
    private static string FormatTimes(StepReply[] steps) => string.Join(", ", steps.Index()
        .Where(static step => step.Item.AnsweredAfterMs > 0)
        .Select(static step => string.Create(CultureInfo.InvariantCulture, $"s{step.Index + 1};dur={step.Item.AnsweredAfterMs}")));

    // Lists the slot of each executed step: "store.early=17, events=9".
    private static string? FormatSlots(StepReply[] steps)
    {
        string? slots = null;
        foreach (var step in steps)
        {
            if (step.Slot > 0 && step.Group.Length > 0)
            {
                var entry = string.Create(CultureInfo.InvariantCulture, $"{step.Group}={step.Slot}");
                slots = slots is null ? entry : $"{slots}, {entry}";
            }
        }

        return slots;
    }
}
