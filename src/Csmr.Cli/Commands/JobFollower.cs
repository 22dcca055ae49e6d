using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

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
    /// <param name="screen">Receives the output.</param>
    /// <param name="url">The gateway.</param>
    /// <param name="path">The path of the request that starts the job.</param>
    /// <param name="body">The request's body; null for none.</param>
    /// <param name="key">The idempotency key; null for none.</param>
    /// <param name="cancellation">Cancels the wait. The job continues.</param>
    /// <param name="onDone">Prints more about a completed job; null for nothing.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> FollowAsync(
        Screen screen, string url, string path, object? body, string? key, CancellationToken cancellation, Func<JsonElement, Task>? onDone = null)
    {
        var begun = await Gateway.AskAsync(screen, url, HttpMethod.Post, path, body, key, "job", cancellation);
        if (begun.ExitCode != ExitCode.Good)
        {
            return begun.Tell(screen);
        }

        var (job, shown, silence) = (begun.Json, "", Stopwatch.StartNew());
        var place = $"/v1/jobs/{Uri.EscapeDataString(Gateway.Text(job, "job"))}";
        while (Gateway.Text(job, "state") == "running")
        {
            await Task.Delay(Pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellation.IsCancellationRequested)
            {
                screen.Tell($"csmr: the job continues on the gateway. Its state: {new Uri(GatewayAddress.Of(url), place[1..])}");
                return ExitCode.Unknown;
            }

            var answer = await Gateway.AskAsync(screen, url, HttpMethod.Get, place, body: null, key: null, "state", cancellation);
            if (answer.ExitCode == ExitCode.Good)
            {
                (job, silence) = (answer.Json, Stopwatch.StartNew());
            }
            else if (!cancellation.IsCancellationRequested && (!answer.IsTemporary || silence.Elapsed > Patience))
            {
                // The job's gateway may be down, and may have finished the job.
                answer.Tell(screen);
                screen.Tell("csmr: the job may have been executed. Check the current state before you repeat it.");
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

    private static int End(Screen screen, JsonElement job)
    {
        var text = $"{Gateway.Text(job, "kind")} {Gateway.Text(job, "checkpoint")}{Gateway.Text(job, "keys")}: {Gateway.Text(job, "state")}";
        switch (Gateway.Text(job, "state"))
        {
            case "done":
                screen.Print(text);
                if (Gateway.Text(job, "savedAs") is { Length: > 0 } saved)
                {
                    screen.Print($"the state before it is in checkpoint {saved}");
                }

                if (Gateway.Text(job, "note") is { Length: > 0 } note)
                {
                    screen.Tell(note);
                }

                return ExitCode.Good;
            case "failed":
                // Keys move in several steps.
                var left = Gateway.Text(job, "keys").Length > 0 ? "Some keys may have moved. To continue, run the same command again" : "Nothing was changed";
                screen.Tell($"csmr: {text}. {left}: {Gateway.Text(job, "error")}");
                return ExitCode.Bad;
            default:
                screen.Tell($"csmr: {text}: {Gateway.Text(job, "error")}");
                return ExitCode.Unknown;
        }
    }

    private static string Progress(JsonElement job) => string.Create(
        CultureInfo.InvariantCulture,
        $"{Gateway.Text(job, "phase")} {Gateway.Text(job, "bytesDone")}{(Gateway.Text(job, "bytesTotal") is { Length: > 0 } total ? $" of {total}" : "")} bytes");
}
