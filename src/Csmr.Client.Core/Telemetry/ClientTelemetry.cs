using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Csmr.Client;

/// <summary>The traces and metrics of the client's calls. They cost nothing without a listener.</summary>
internal static class ClientTelemetry
{
    /// <summary>The name of the source and of the meter.</summary>
    public const string Name = "Csmr.Client";

    private static readonly ActivitySource Source = new(Name);
    private static readonly Meter Meter = new(Name);

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "csmr.client.operation.duration",
        "s",
        "The time of a call, with all its attempts.",
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30] });

    private static readonly UpDownCounter<int> Connections = Meter.CreateUpDownCounter<int>("csmr.client.connections", "{connection}", "The open connections to gateways.");

    /// <summary>Whether there is a listener.</summary>
    public static bool IsOn => Source.HasListeners() || Duration.Enabled;

    /// <summary>Whether spans have a listener.</summary>
    public static bool IsTraced => Source.HasListeners();

    /// <summary>The caller's place in its trace, as in the HTTP header <c>traceparent</c>; null if no trace is recorded.</summary>
    public static string? Parent => Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } current ? current.Id : null;

    /// <summary>Whether a worker makes the call to get a job. It begins no trace, or an idle program would flood its collector.</summary>
    public static bool IsRoutine(string operation, string? waitWhile, string? worker) =>
        worker is not null && (waitWhile is not null || operation is "extend" or "queue-settings" or StoredTraces.Operation);

    /// <summary>Counts the open connections.</summary>
    /// <param name="change">How many were opened, or closed if below 0.</param>
    public static void CountConnections(int change) => Connections.Add(change);

    /// <summary>Starts the span of a handler, with the tags of OpenTelemetry for messaging.</summary>
    public static Activity? StartWork(string queue, string id, long attempt, string? parent)
    {
        var context = ActivityContext.TryParse(parent, null, isRemote: true, out var known) ? known : default;
        var span = Source.StartActivity("csmr.client.process", ActivityKind.Consumer, context);
        span?.DisplayName = $"process {queue}";
        return span?.SetTag("messaging.system", "csmr").SetTag("messaging.destination.name", queue).SetTag("messaging.message.id", id)
            .SetTag("csmr.attempt", attempt);
    }

    /// <summary>Traces and measures a call.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="options">The call's options.</param>
    /// <param name="call">Makes the call.</param>
    /// <returns>The answer.</returns>
    public static async Task<CallResult> MeasureAsync(string operation, CallOptions? options, Func<Task<CallResult>> call)
    {
        var isUntraced = Activity.Current is null && IsRoutine(operation, options?.WaitWhile, options?.Worker);
        using var span = isUntraced ? null : Source.StartActivity("csmr.client.call", ActivityKind.Client);
        span?.DisplayName = $"csmr {operation}";
        span?.SetTag("csmr.operation", operation).SetTag("csmr.service", options?.Service);
        var (begun, outcome) = (Stopwatch.GetTimestamp(), nameof(CallStatus.Done));
        try
        {
            var answer = await call().ConfigureAwait(false);
            span?.SetTag("csmr.request_id", answer.RequestId);
            return answer;
        }
        catch (Exception problem)
        {
            outcome = problem switch
            {
                CsmrException failure => failure.Status.ToString(),
                OperationCanceledException => "Canceled",
                _ => nameof(CallStatus.InvalidArgument),
            };
            span?.SetStatus(ActivityStatusCode.Error, problem.Message).SetTag("error.type", problem is CsmrException { Code.Length: > 0 } coded ? coded.Code : problem.GetType().FullName);
            throw;
        }
        finally
        {
            span?.SetTag("csmr.outcome", outcome);

            // The time of a call that waits for a change says nothing about the cluster.
            if (options?.WaitWhile is null)
            {
                Duration.Record(Stopwatch.GetElapsedTime(begun).TotalSeconds, new("operation", operation), new("outcome", outcome));
            }
        }
    }
}
