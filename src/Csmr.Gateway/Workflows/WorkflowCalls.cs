using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Gateway.Problems;

namespace Csmr.Gateway.Workflows;

/// <summary>Makes the calls of the routes for workflows, and answers their failures.</summary>
internal static class WorkflowCalls
{
    public static RequestDelegate Guard(this IWorkflowHost host, RequestDelegate serve) => async context =>
    {
        if (host.Workflows is null)
        {
            const string Detail = "The manifest has no workflows. Add a service for them: 'workflows: {machine: workflow}'.";
            await ProblemWriter.WriteAsync(context, new Problem(ProblemTypes.NotFound, Detail));
            return;
        }

        try
        {
            await serve(context);
        }
        catch (CsmrException failure)
        {
            await ProblemWriter.WriteAsync(context, Describe(failure));
        }
    };

    public static Task<CallResult> CallAsync(this IWorkflowHost host, string operation, byte[] arguments) =>
        host.CallAsync(operation, arguments, waits: false, CancellationToken.None);

    private static Problem Describe(CsmrException failure)
    {
        var type = failure.Code switch
        {
            "workflow.missing" => ProblemTypes.UnknownWorkflow,
            "workflow.invalid" => ProblemTypes.InvalidArgument,
            _ => ProblemTypes.Of(failure.Status),
        };
        return new Problem(type, failure.Message)
        {
            Code = failure.Code,
            Outcome = failure.Certainty,
            RetryAfterMs = failure is CsmrUnavailableException ? 1 : 0,
        };
    }
}
