using System.Globalization;
using Orleans.Runtime;

namespace Csmr.Client;

/// <summary>
/// Sends the traces of batched calls beside their message (<see cref="CallBundle"/>), because older silos refuse a message with more members. They ignore this text.
/// The name of a worker travels in the same way.
/// </summary>
public static class BatchTraces
{
    private const string Key = "csmr.calls.traceparent";
    private const string WorkerKey = "csmr.calls.worker";

    /// <summary>Sends the traces with the next message of the running method.</summary>
    /// <param name="requests">The calls of the message.</param>
    public static void Attach(IReadOnlyList<InvocationRequest> requests)
    {
        var traces = requests.Index()
            .Where(static call => call.Item.TraceParent is not null)
            .Select(static call => string.Create(CultureInfo.InvariantCulture, $"{call.Index} {call.Item.TraceParent}"));
        if (string.Join(',', traces) is { Length: > 0 } text)
        {
            RequestContext.Set(Key, text);
        }

        if (requests.FirstOrDefault(static request => request.Worker is not null) is { Worker: { } worker })
        {
            RequestContext.Set(WorkerKey, worker);
        }
    }

    /// <summary>Adds the received traces to the calls of a message.</summary>
    /// <param name="requests">The calls of the message.</param>
    public static void Apply(InvocationRequest[] requests)
    {
        ArgumentNullException.ThrowIfNull(requests);
        if (RequestContext.Get(WorkerKey) is string worker)
        {
            // All calls of a message come from one process.
            RequestContext.Remove(WorkerKey);
            for (var position = 0; position < requests.Length; position++)
            {
                requests[position] = requests[position] with { Worker = worker };
            }
        }

        if (RequestContext.Get(Key) is not string text)
        {
            return;
        }

        // The messages that these calls cause must not have it.
        RequestContext.Remove(Key);
        foreach (var trace in text.Split(','))
        {
            var space = trace.IndexOf(' ', StringComparison.Ordinal);
            if (space > 0 && int.TryParse(trace.AsSpan(0, space), NumberStyles.None, CultureInfo.InvariantCulture, out var position) && position < requests.Length)
            {
                requests[position] = requests[position] with { TraceParent = trace[(space + 1)..] };
            }
        }
    }
}
