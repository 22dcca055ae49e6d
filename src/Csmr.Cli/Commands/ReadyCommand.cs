using System.CommandLine;
using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;

namespace Csmr.Cli.Commands;

/// <summary><c>csmr ready</c>: waits until all groups of a running cluster can answer calls.</summary>
internal static class ReadyCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(10);

    public static Command Create(Screen screen)
    {
        var url = GatewayAddress.Option();
        var seconds = TypedArguments.Seconds("--seconds", minimum: 0, $"The maximum wait in seconds, at most {TypedArguments.SecondsMax}; 0 to check once.");
        seconds.DefaultValueFactory = static _ => 0;
        var command = new Command("ready", "Checks whether a running cluster is ready. The exit code is 1 if it is not ready in time.") { url, seconds };
        command.SetAction((result, cancellation) => RunAsync(screen, result.GetRequiredValue(url), TimeSpan.FromSeconds(result.GetValue(seconds) ?? 0), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(Screen screen, string url, TimeSpan limit, CancellationToken cancellation)
    {
        using var http = Gateway.Connect(screen, url, AnswerLimit, Environment.GetEnvironmentVariable);
        if (http is null)
        {
            return ExitCode.Usage;
        }

        var watch = Stopwatch.StartNew();
        while (true)
        {
            var reason = await AskAsync(http, cancellation);
            if (reason is null)
            {
                screen.Print($"{http.BaseAddress}: ready");
                return ExitCode.Good;
            }

            if (watch.Elapsed >= limit || cancellation.IsCancellationRequested)
            {
                screen.Tell($"csmr: {GatewayAddress.Format(http.BaseAddress!.AbsoluteUri)} is not ready: {reason}");
                return ExitCode.Bad;
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Asks the gateway. Returns the reason if it is not ready; null if it is.</summary>
    private static async Task<string?> AskAsync(HttpClient http, CancellationToken cancellation)
    {
        try
        {
            using var answer = await http.GetAsync("health/ready", cancellation);
            var text = await answer.Content.ReadAsStringAsync(cancellation);
            return answer.Headers.Location is { } place ? $"it redirects to {place}. Use the gateway's own address."
                : !answer.IsSuccessStatusCode ? GetMember(text, "detail") ?? $"it answers {(int)answer.StatusCode}"
                : GetMember(text, "status") == "ready" ? null : "the server is no gateway of a cluster";
        }
        catch (Exception cause) when (cause is HttpRequestException or SocketException or TaskCanceledException)
        {
            var reason = cause.InnerException is AuthenticationException ? cause.GetBaseException() : cause;
            return reason.Message + Gateway.SuggestTls(http, cause);
        }
    }

    private static string? GetMember(string text, string name)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return Gateway.Text(document.RootElement, name) is { Length: > 0 } member ? member : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
