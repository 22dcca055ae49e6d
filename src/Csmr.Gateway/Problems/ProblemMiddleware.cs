using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;

namespace Csmr.Gateway.Problems;

/// <summary>Turns every error into a problem document, without details of the implementation.</summary>
/// <param name="next">The next middleware.</param>
/// <param name="served">The plan, for suggesting operations with a similar name.</param>
/// <param name="log">Logs unexpected exceptions.</param>
internal sealed partial class ProblemMiddleware(RequestDelegate next, ServedPlan served, ILogger<ProblemMiddleware> log)
{
    public async Task InvokeAsync(HttpContext context)
    {
        try
        {
            await next(context);
        }
        catch (BadHttpRequestException exception) when (exception.StatusCode == StatusCodes.Status429TooManyRequests)
        {
            await AnswerAsync(context, Problem.NoRoom(exception.Message));
            return;
        }
        catch (BadHttpRequestException exception)
        {
            await AnswerAsync(context, new Problem(
                ProblemTypes.FromStatus(exception.StatusCode),
                exception.StatusCode == StatusCodes.Status408RequestTimeout ? "The body arrived too slowly, or is shorter than Content-Length." : exception.Message));
            return;
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The caller has closed the connection, so no answer is possible.
            return;
        }
        catch (Exception exception)
        {
            UnhandledException(log, exception, context.Request.Method, context.Request.Path, context.TraceIdentifier);
            await AnswerAsync(context, CreateForException(context));
            return;
        }

        var response = context.Response;
        if (response.StatusCode >= 400 && !response.HasStarted && response.ContentType is null && response.ContentLength is null)
        {
            await ProblemWriter.WriteAsync(context, CreateForStatus(context));
        }
    }

    private static Task AnswerAsync(HttpContext context, Problem problem)
    {
        if (context.Response.HasStarted)
        {
            // A part of the answer was sent already. Only a closed connection shows the caller that the rest is missing.
            context.Abort();
            return Task.CompletedTask;
        }

        context.Response.Clear();
        return ProblemWriter.WriteAsync(context, problem);
    }

    private static Problem CreateForException(HttpContext context)
    {
        const string Met = "The gateway has an internal error. Its log contains the details under this request's id.";
        var isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method) || context.GetEndpoint()?.Metadata.GetMetadata<OperationPlan>() is { ChangesNothing: true };
        return isRead
            ? new Problem(ProblemTypes.Fault, $"{Met} The request changes nothing, so you can retry it.") { Outcome = Certainty.NotDone }
            : new Problem(ProblemTypes.Fault, $"{Met} To learn whether a call was executed, retry it with its idempotency key.");
    }

    private Problem CreateForStatus(HttpContext context)
    {
        var path = context.Request.Path.Value ?? "";
        var type = ProblemTypes.FromStatus(context.Response.StatusCode);
        if (type != ProblemTypes.NotFound)
        {
            var allowed = context.Response.Headers.Allow;
            return new Problem(type, type == ProblemTypes.MethodNotAllowed && allowed.Count > 0 ? $"The path accepts {allowed}, not {Problem.Shown(context.Request.Method)}." : type.Meaning);
        }

        return path.Split('/', StringSplitOptions.RemoveEmptyEntries) switch
        {
            _ when path.Contains("//", StringComparison.Ordinal) => new Problem(
                type, $"The path '{Problem.Shown(path)}' contains two slashes in a row. Remove the slash at the end of the server's address, or add the missing name between them."),
            ["v1", var operation] => Problem.OfUnknownOperation(context.Limit(served.Plan), null, operation),
            ["v1", "services", var service, var operation] => Problem.OfUnknownOperation(context.Limit(served.Plan), service, operation),
            _ => new Problem(type, type.Meaning),
        };
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} {Path} (request {RequestId}) caused an internal error of the gateway")]
    private static partial void UnhandledException(ILogger logger, Exception exception, string method, string path, string requestId);
}
