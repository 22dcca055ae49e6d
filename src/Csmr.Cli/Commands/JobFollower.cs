using System.Diagnostics;
using System.Globalization;
using Csmr.Administration.Status;
using Csmr.Composition.Plans;

namespace Csmr.Cli.Commands;

/// <summary>Starts a job on a gateway and shows its progress until it ends.</summary>
internal static class JobFollower
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The maximum time without news of a job. An address may stand for several gateways, and some of them do not know the job. A gateway may also be
    /// unreachable for a moment.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Starts a job and waits for its end.</summary>
    /// <param name="cancellation">Cancels the wait. The job continues.</param>
    /// <param name="onDone">Prints more about a completed job; null for nothing.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> FollowAsync(
        Screen screen, string url, GatewayRequest start, CancellationToken cancellation, Func<JobAnswer, Task>? onDone = null)
    {
        var (begun, job) = await Gateway.AskAsync<JobAnswer>(screen, url, start, cancellation);
        if (job is null)
        {
            return begun.Tell(screen);
        }

        var (shown, silence) = ("", Stopwatch.StartNew());
        var place = $"/v1/jobs/{Uri.EscapeDataString(job.Job)}";
        while (job.State == "running")
        {
            await Task.Delay(Pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellation.IsCancellationRequested)
            {
                screen.Tell($"csmr: the job continues on the gateway. Its state: {new Uri(GatewayAddress.Of(url), place[1..])}");
                return ExitCode.Unknown;
            }

            var (answer, now) = await Gateway.AskAsync<JobAnswer>(screen, url, GatewayRequest.Get(place), cancellation);
            if (now is not null)
            {
                (job, silence) = (now, Stopwatch.StartNew());
            }
            else if (!cancellation.IsCancellationRequested && (!answer.IsTemporary || silence.Elapsed > Patience))
            {
                // The job's gateway may be down, and may have finished the job.
                answer.Tell(screen);
                screen.Tell("csmr: the job may have been executed. Check the current state before you retry it.");
                return ExitCode.Unknown;
            }

            var progress = Progress(job);
            if (progress != shown && screen.IsTerminal)
            {
                screen.Tell(progress);
                shown = progress;
            }
        }

        var exitCode = End(screen, job);
        if (exitCode == ExitCode.Good && onDone is not null)
        {
            await onDone(job);
        }

        return exitCode;
    }

    private static int End(Screen screen, JobAnswer job)
    {
        var text = $"{$"{job.Kind} {job.Checkpoint}{job.Keys}".TrimEnd()}: {job.State}";
        switch (job.State)
        {
            case "done":
                screen.Print(text);
                if (job.SavedAs is { Length: > 0 } saved)
                {
                    screen.Print($"the state before it is in checkpoint {saved}");
                }

                foreach (var service in job.Skipped ?? [])
                {
                    screen.Print(SkippedServices.Describe(service));
                }

                if (job.Note is { Length: > 0 } note)
                {
                    screen.Tell(note);
                }

                return ExitCode.Good;
            case "failed":
                // Keys move in several steps.
                var left = job.Kind == "erase" ? "All else is erased. Mend this, and run the same command again"
                    : job.Keys is null or "" ? "Nothing was changed"
                    : "Some keys may have moved. To continue, run the same command again";
                screen.Tell($"csmr: {text}. {left}: {job.Error}");
                return ExitCode.Bad;
            default:
                screen.Tell($"csmr: {text}: {job.Error}");
                return ExitCode.Unknown;
        }
    }

    private static string Progress(JobAnswer job) => string.Create(
        CultureInfo.InvariantCulture,
        $"{job.Phase} {job.BytesDone}{(job.BytesTotal is { } total ? $" of {total}" : "")} bytes");
}
