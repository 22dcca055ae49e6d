using System.Diagnostics;
using Csmr.Composition.Plans;
using Orleans.Runtime;

namespace Csmr.Grains;

/// <summary>
/// The spans of a call, from the gateway to the leader and its replica; <c>docs/operate/metrics.md</c> lists them. Calls travel in batches. So a span behind the gateway belongs to
/// the first traced call of its batch, and links to the others. Without a listener, no trace is sent along.
/// </summary>
public static class CallTrace
{
    /// <summary>The name of the source.</summary>
    public const string Name = "Csmr";

    private const string ParentKey = "csmr.traceparent";

    private static readonly ActivitySource Source = new(Name);

    /// <summary>Whether a listener is there.</summary>
    internal static bool IsOn => Source.HasListeners();

    /// <summary>The place of a call in its trace; default without a listener.</summary>
    internal static ActivityContext Here => Source.HasListeners() && Activity.Current is { } current ? current.Context : default;

    /// <summary>A call at the gateway.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="caller">The place of an Orleans client's call in its trace; null for other calls.</param>
    internal static Activity? StartCall(OperationPlan plan, string? caller) => !IsOn ? null
        : (ActivityContext.TryParse(caller, null, isRemote: true, out var parent)
            ? Source.StartActivity("csmr.call", ActivityKind.Server, parent)
            : Source.StartActivity("csmr.call"))?.SetTag("csmr.operation", plan.UniqueName);

    /// <summary>Returns the trace that the jobs of a call keep; null if it makes no job, or if its trace is not recorded.</summary>
    internal static string? FindKept(OperationPlan plan, string? parent) =>
        parent is not null && plan.Steps.Any(static step => step.Operation.KeepsTrace)
        && ActivityContext.TryParse(parent, null, out var place) && place.TraceFlags.HasFlag(ActivityTraceFlags.Recorded)
            ? $"00-{place.TraceId}-{place.SpanId}-01"
            : null;

    /// <summary>One try of a batch at a leader. The next message to a grain takes the trace along.</summary>
    /// <param name="group">The group.</param>
    /// <param name="calls">The places of the batch's calls in their traces.</param>
    /// <param name="isRead">Whether these are reads.</param>
    internal static Activity? StartTry(string group, IEnumerable<ActivityContext> calls, bool isRead)
    {
        var traced = calls.Where(static call => call != default).ToArray();
        var span = traced.Length == 0 ? null : Source.StartActivity("csmr.try", ActivityKind.Client, traced[0], links: traced.Skip(1).Select(static call => new ActivityLink(call)));
        if (span is not null)
        {
            span.SetTag("csmr.group", group).SetTag("csmr.kind", isRead ? "read" : "command").SetTag("csmr.calls", traced.Length);
            RequestContext.Set(ParentKey, span.Id!);
        }

        return span;
    }

    /// <summary>A batch at the leader, until it is answered.</summary>
    internal static Activity? StartBatch(string group)
    {
        if (!Source.HasListeners() || RequestContext.Get(ParentKey) is not string sent || !ActivityContext.TryParse(sent, null, isRemote: true, out var parent))
        {
            return null;
        }

        // Messages to other replicas in this turn do not belong to this call alone.
        RequestContext.Remove(ParentKey);
        var around = Activity.Current;
        var span = Source.StartActivity("csmr.batch", ActivityKind.Server, parent)?.SetTag("csmr.group", group);
        Activity.Current = around;
        return span;
    }

    /// <summary>The execution of chosen entries by the leader's replica.</summary>
    /// <param name="batch">The place of one of their batches in its trace.</param>
    /// <param name="group">The group.</param>
    /// <param name="slot">The first entry's slot; 0 if there are only reads.</param>
    internal static Activity? StartExecution(ActivityContext batch, string group, long slot) =>
        batch == default ? null : Source.StartActivity("csmr.execute", ActivityKind.Internal, batch)?.SetTag("csmr.group", group).SetTag("csmr.slot", slot);
}
