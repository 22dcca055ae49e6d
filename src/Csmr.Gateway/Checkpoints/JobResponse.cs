using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Grains.Checkpoints;

namespace Csmr.Gateway.Checkpoints;

/// <summary>Answers requests that start a long job.</summary>
internal static class JobResponse
{
    private const int RetryAfterMs = 1000;

    /// <summary>Starts a job and answers with its address, or with the reason why it cannot start.</summary>
    public static async Task StartAsync(HttpContext context, Func<Task<JobStatus>> start)
    {
        try
        {
            var job = await start();
            context.Response.StatusCode = StatusCodes.Status202Accepted;
            context.Response.Headers.Location = GetLocation(context.Request.Path, job);
            await JsonAnswer.WriteRecordAsync(context, CheckpointAnswers.Of(job));
        }
        catch (JobRefusedException cause)
        {
            await WriteAsync(context, cause);
        }
    }

    // The address is relative, up to the root of the gateway's paths, because a proxy may serve them below a path of its own.
    private static string GetLocation(PathString asked, JobStatus job) =>
        $"{string.Concat(Enumerable.Repeat("../", asked.Value!.Count(static letter => letter == '/') - 1))}v1/jobs/{job.Id}";

    /// <summary>Answers with the reason why a job cannot start.</summary>
    public static Task WriteAsync(HttpContext context, JobRefusedException refused) => ProblemWriter.WriteAsync(context, new Problem(
        refused.Reason switch
        {
            JobRefusal.Unknown => ProblemTypes.UnknownCheckpoint,
            JobRefusal.Invalid => ProblemTypes.InvalidArgument,
            JobRefusal.Unreachable => ProblemTypes.Unavailable,
            JobRefusal.Unclear => ProblemTypes.OutcomeUnknown,
            JobRefusal.Fault => ProblemTypes.Fault,
            _ => ProblemTypes.Refused,
        },
        refused.Message)
    {
        RetryAfterMs = refused.Reason == JobRefusal.Unreachable ? RetryAfterMs : 0,
    });
}
