using Csmr.Gateway.Access;
using Csmr.Gateway.Problems;

namespace Csmr.Gateway.Workflows;

/// <summary>WF7: decides about each call at the port for workflows, before its body is read.</summary>
/// <param name="hosts">Checks the host name.</param>
/// <param name="control">Identifies callers; null if there is no access file.</param>
/// <param name="audit">Records administration and refusals; null if it is disabled.</param>
internal sealed class WorkflowGuard(HostNames hosts, AccessControl? control, AuditLog? audit)
{
    private static readonly Problem NoCredential = new(
        ProblemTypes.Unauthenticated,
        "The call has no key and no token. Give the SDK the metadata 'authorization: Bearer KEY', in .NET with UseCsmr(address, apiKey).");

    /// <summary>Refuses foreign host names and web pages, and identifies the caller.</summary>
    public Task IdentifyAsync(HttpContext context, RequestDelegate next)
    {
        context.Features.Set(WorkflowMethod.Of(context.GetEndpoint()));
        if (hosts.IsForeign(context))
        {
            return AccessMiddleware.RefuseAsync(context, hosts.CreateRefusal(context), "a name of this server", audit);
        }

        if (control is not null)
        {
            return AccessMiddleware.IdentifyAsync(context, control, next);
        }

        return CrossOriginCalls.IsFrom(context.Request)
            ? AccessMiddleware.RefuseAsync(context, CrossOriginCalls.Refusal, "a page of this server", audit)
            : next(context);
    }

    /// <summary>Serves a call that has its permission.</summary>
    public async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        var method = context.Features.Get<WorkflowMethod>()!;
        if (control is not null && FindRefusal(context, method) is { } refusal)
        {
            await AccessMiddleware.RefuseAsync(context, refusal, DescribeNeed(method), audit);
            return;
        }

        if (method.Audit == AuditMoment.Begin)
        {
            audit?.Administered(context, DescribeNeed(method));
        }

        await (control is not null && method.CheckPause is not null ? ServeWhileAllowedAsync(context, method, next) : next(context));
        if (method.Audit == AuditMoment.End)
        {
            audit?.Administered(context, DescribeNeed(method), GrpcStatus.ToHttp(context.Response));
        }
    }

    private static string DescribeNeed(WorkflowMethod method) => AccessMiddleware.DescribePermission(operation: null, method.Access);

    private static Problem? FindRefusal(HttpContext context, WorkflowMethod method)
    {
        if (context.Request.Headers.Authorization.Count == 0)
        {
            return NoCredential;
        }

        var refusal = AccessMiddleware.CheckPermission(context, operation: null, method.Access);
        return refusal is { } found && found.Type == ProblemTypes.Forbidden
            ? found with { Detail = $"{found.Detail} Give it a role with 'administer: [{method.Access.Area}]' in the access file." }
            : refusal;
    }

    // Keys and tokens expire, and roles are withdrawn, while a stream is open. The service then sees a caller that has left.
    private async Task ServeWhileAllowedAsync(HttpContext context, WorkflowMethod method, RequestDelegate next)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        context.RequestAborted = ended.Token;
        var call = next(context);
        Problem? refusal;
        try
        {
            refusal = await WatchAsync(context, method, call);
        }
        finally
        {
            if (!call.IsCompleted)
            {
                await ended.CancelAsync();
            }

            await call;
        }

        if (refusal is { } found)
        {
            audit?.Refused(context, DescribeNeed(method), found.Type.Status, found.Detail);
            RestMeter.Refused(found.Type.Slug);
            GrpcStatus.Write(context.Response, found);
        }
    }

    /// <summary>Returns the refusal as soon as a call has lost its permission; null if the call ends first.</summary>
    private async Task<Problem?> WatchAsync(HttpContext context, WorkflowMethod method, Task call)
    {
        while (true)
        {
            await call.WaitAsync(method.CheckPause!.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (call.IsCompleted)
            {
                return null;
            }

            context.Features.Set(await control!.IdentifyAsync(context.Request));
            if (FindRefusal(context, method) is { } refusal)
            {
                return refusal;
            }
        }
    }
}
