using Csmr.Calls;
using Csmr.Replication.Changes;

namespace Csmr.Grains.Replicas;

/// <summary>The wish of a caller to be notified when the state that its call has touched is written (<see cref="FootprintWatches"/>).</summary>
/// <param name="nowMs">The monotonic time when the watch came.</param>
/// <param name="waitedMs">The time that the caller had waited by then, if it wants to change the state; else null.</param>
internal sealed class StateWatch(long token, Footprint touched, long nowMs, long? waitedMs, Deadline end)
{
    // The call counts as a read here: other reads do not concern it.
    private readonly Footprint _read = touched.IsEverything ? touched : Footprint.Of([.. touched.Items.ToArray().Select(static item => item with { IsWrite = false })]);

    public long Token => token;

    public Deadline End => end;

    /// <summary>Whether its caller was notified or has gone.</summary>
    public bool IsDone { get; set; }

    /// <summary>The keys that the call has touched; empty if it has touched ranges of keys, or everything.</summary>
    public string[] Keys { get; } = GetKeys(touched);

    /// <summary>The queue of all callers that want to change the same state; null if this caller only wants to read it.</summary>
    public string? Queue { get; } = waitedMs is null ? null : string.Join('\0', touched.Items.ToArray().Select(static item => $"{item.From}\0{item.To}"));

    /// <summary>The keys; empty if the footprint has ranges of keys, or everything.</summary>
    public static string[] GetKeys(Footprint footprint)
    {
        var items = footprint.Items.ToArray();
        return Array.Exists(items, static item => item.To is not null) ? [] : [.. items.Select(static item => item.From ?? "").Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Tells whether a write concerns the caller. A write that takes all of the state, such as a lock, does not concern callers in a queue.</summary>
    public bool IsTouchedBy(in StateWrite written) => (Queue is null || !written.TakesAll) && _read.ConflictsWith(written.Footprint);

    /// <summary>Tells whether the caller has waited longer than that of another watch.</summary>
    public bool IsAheadOf(StateWatch other) => BegunAtMs < other.BegunAtMs;

    private long BegunAtMs => nowMs - (waitedMs ?? 0);
}
