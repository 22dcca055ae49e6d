using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json;
using Csmr.Cli.Commands;

namespace Csmr.Cli.Calls;

/// <summary>
/// Calls operations. If a gateway or a leader fails, the call is tried again. Each call that changes something has an idempotency key, so it is executed only once.
/// </summary>
/// <param name="screen">Receives messages.</param>
/// <param name="settings">How calls are made.</param>
internal sealed class OperationCaller(Screen screen, CallSettings settings)
{
    /// <summary>The tag of all answers that say that there is nothing.</summary>
    public const string Nothing = "none";

    // The longest wait that a gateway accepts.
    private static readonly TimeSpan TryLimit = TimeSpan.FromSeconds(60);

    // A gateway answers before its limit. This time is for the way back.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    // If no gateway was ever reached, the address is probably wrong. Otherwise, the gateway may restart.
    private bool _wasReached;

    /// <summary>Loads the operations of the cluster, and prints the error if that fails.</summary>
    /// <param name="cancellation">Cancels the request.</param>
    /// <returns>The operations; null if they cannot be loaded, with the exit code.</returns>
    public async Task<(OperationCatalog? Catalog, int ExitCode)> LoadAsync(CancellationToken cancellation)
    {
        var (answer, catalog) = await OperationCatalog.LoadAsync(screen, settings.Url, CallSettings.DefaultLimit, cancellation);
        _wasReached = catalog is not null;
        return (catalog, answer.Tell(screen));
    }

    /// <summary>Calls an operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="values">The JSON text of each argument.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public Task<GatewayAnswer> CallAsync(CallableOperation operation, IReadOnlyDictionary<string, string> values, CancellationToken cancellation) => SendAsync(
        new GatewayRequest(HttpMethod.Post, operation.Path) { Json = WriteObject(values), IsRead = operation.IsRead },
        settings.IsWaiting ? Nothing : null,
        settings.IsWaiting ? operation.IsNothing : static _ => false,
        cancellation);

    /// <summary>Sends a call until it has its answer.</summary>
    /// <param name="request">The request, without the headers for time and keys.</param>
    /// <param name="waitWhile">The tag of the answer that the caller does not want; null if the call does not wait.</param>
    /// <param name="isUnwanted">Whether to call again because of the answer.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async Task<GatewayAnswer> SendAsync(GatewayRequest request, string? waitWhile, Func<JsonElement, bool> isUnwanted, CancellationToken cancellation)
    {
        var key = settings.Key ?? (request.IsRead ? null : Guid.NewGuid().ToString());
        var (watch, isTold) = (Stopwatch.StartNew(), false);
        GatewayAnswer? unsettled = null;
        while (true)
        {
            var answer = await TryAsync(request, key, waitWhile, GetRest(watch), cancellation);
            _wasReached |= answer.ExitCode == ExitCode.Good || answer.Status is not null;
            var isUnknown = answer.ExitCode == ExitCode.Unknown;
            var isUnsettled = answer.ExitCode == ExitCode.Good ? isUnwanted(answer.Json)
                : answer.IsNotMet ? waitWhile is not null
                : CanRepeat(answer) && !(isUnknown && key is null);
            if (!isUnsettled || cancellation.IsCancellationRequested || GetRest(watch) <= Pause)
            {
                // A user who ends a read needs no message.
                return cancellation.IsCancellationRequested && request.IsRead ? answer with { Problem = "" } : Complete(answer, key, unsettled);
            }

            if (answer.ExitCode != ExitCode.Good && !answer.IsNotMet && !isTold && settings.Limit == Timeout.InfiniteTimeSpan)
            {
                screen.Tell($"csmr: trying again: {answer.Problem}");
            }

            isTold = answer.ExitCode != ExitCode.Good;
            unsettled = isUnknown ? answer : unsettled;
            if (settings.Key is null && key is not null && (answer.ExitCode == ExitCode.Good || answer.IsNotMet))
            {
                // The wait has changed nothing. The next one is a new request.
                (key, unsettled) = (Guid.NewGuid().ToString(), null);
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Writes a JSON object.</summary>
    /// <param name="values">The JSON text of each member.</param>
    /// <returns>The object as UTF-8 text.</returns>
    public static byte[] WriteObject(IReadOnlyDictionary<string, string> values)
    {
        using var output = new MemoryStream();
        using (var json = new Utf8JsonWriter(output))
        {
            json.WriteStartObject();
            foreach (var (name, value) in values)
            {
                json.WritePropertyName(name);
                json.WriteRawValue(value);
            }

            json.WriteEndObject();
        }

        return output.ToArray();
    }

    private Task<GatewayAnswer> TryAsync(GatewayRequest request, string? key, string? waitWhile, TimeSpan rest, CancellationToken cancellation)
    {
        var limit = TimeSpan.FromMilliseconds(Math.Clamp(rest.TotalMilliseconds, 1, TryLimit.TotalMilliseconds));
        var headers = new List<(string, string)>(request.Headers) { ("Csmr-Timeout-Ms", ((int)limit.TotalMilliseconds).ToString(CultureInfo.InvariantCulture)) };
        if (key is not null)
        {
            headers.Add(("Idempotency-Key", RequestKey.FormatHeader(key)));
        }

        if (waitWhile is not null)
        {
            headers.Add(("Csmr-Wait-While", waitWhile));
        }

        return Gateway.CallAsync(screen, settings.Url, request with { Headers = headers, Limit = limit + Grace }, cancellation);
    }

    private TimeSpan GetRest(Stopwatch watch) => settings.Limit == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : settings.Limit - watch.Elapsed;

    private bool CanRepeat(GatewayAnswer answer) => answer.Status switch
    {
        null => _wasReached || answer.ExitCode == ExitCode.Unknown,
        HttpStatusCode.TooManyRequests or HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout => true,
        _ => false,
    };

    /// <summary>Completes the last answer.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="key">The idempotency key; null for none.</param>
    /// <param name="unsettled">The answer of an earlier try that may have been executed; null if there is none.</param>
    private GatewayAnswer Complete(GatewayAnswer answer, string? key, GatewayAnswer? unsettled)
    {
        // A refusal is the outcome of all tries. Other failures say nothing about an earlier try.
        var unknown = answer.ExitCode == ExitCode.Unknown ? answer : answer.ExitCode == ExitCode.Good || answer.Status == HttpStatusCode.Conflict ? null : unsettled;
        if (unknown is not null)
        {
            return key is null ? unknown : unknown with { Problem = $"{unknown.Problem.TrimEnd('.')}. To retry the command safely, add --key {key}" };
        }

        // The remark only concerns callers who have sent the key before.
        var end = settings.Key is null ? answer.Problem.IndexOf($" {Client.GatewayRemarks.EarlierAttempt}", StringComparison.Ordinal) : -1;
        return end < 0 ? answer : answer with { Problem = answer.Problem[..end] };
    }
}
