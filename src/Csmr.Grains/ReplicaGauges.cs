using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Csmr.Grains.Routing;

namespace Csmr.Grains;

/// <summary>The state of the replicas of this process at the last check in the background.</summary>
internal static class ReplicaGauges
{
    private static readonly Meter Meter = new(GrainMeter.Name);
    private static readonly ConcurrentDictionary<(string Silo, string Group), Look> Looks = new();

    static ReplicaGauges()
    {
        Gauge("csmr.replica.participating", "{replica}",
            "1 if the replica takes part in its group and has all that was committed a second ago, else 0",
            static look => look.IsAbsent ? 0 : 1);
        Gauge("csmr.replica.leading", "{replica}", "1 if the replica leads and serves, else 0", static look => look.Status is { IsServing: true } ? 1 : 0);
        Gauge("csmr.replica.lag", "{slot}", "Slots that the replica lacks of those that were committed a second ago",
            static look => look.Lag);
        Gauge("csmr.replica.chosen_slot", "{slot}", "All slots up to here are known as committed",
            static look => look.Status?.ChosenUpTo ?? 0);
        Gauge("csmr.replica.applied_slot", "{slot}", "All slots up to here are executed; 0 at a witness", static look => look.Status?.AppliedUpTo ?? 0);
        Gauge("csmr.replica.snapshot_slot", "{slot}", "The slot of the newest snapshot", static look => look.Status?.SnapshotSlot ?? 0);
        Gauge("csmr.replica.time", "s", "The group's time as the replica computes it, in seconds since 1970-01-01 UTC; 0 if it knows none", static look => look.Status?.TimeMs / 1000 ?? 0);
        Gauge("csmr.replica.state", "By", "Size of the state at the newest snapshot or verification; 0 before the first one",
            static look => look.Status?.StateBytes ?? 0);
        Gauge("csmr.replica.on_disk", "{replica}", "1 if the replica has its state on disk, 0 if it is in memory",
            static look => look.Status?.TableBytes is null ? 0 : 1);
        Gauge("csmr.replica.tables", "By", "Files of the state on disk, with its indexes; 0 if it is in memory",
            static look => look.Status?.TableBytes ?? 0);
        Gauge("csmr.replica.differing", "{replica}", "1 while a replica of the group may be wrong, else 0",
            static look => look.Differing);
        Gauge("csmr.replica.hanging", "{replica}", "1 while the replica hangs in a call of its state machine, else 0",
            static look => look.Status?.Hang is null ? 0 : 1);
        Meter.CreateObservableGauge("csmr.replica.stuck", MeasureStuck, "s",
            "At a leader: how long the oldest atomic call has waited for another group; 0 unless it has waited for 3 s");
        Gauge("csmr.replica.journal", "By", "Journal that the replica still needs", static look => look.Status?.JournalBytes ?? 0);
    }

    /// <summary>Notes the result of a check.</summary>
    /// <param name="silo">The replica's silo.</param>
    /// <param name="group">Its group.</param>
    /// <param name="status">Its status; null if it does not answer.</param>
    /// <param name="chosenUpTo">The last chosen slot that its leader knew a second ago; null if no leader is reached.</param>
    /// <param name="isAbsent">Whether it does not take part.</param>
    public static void Note(string silo, string group, ReplicaStatus? status, long? chosenUpTo, bool isAbsent)
    {
        if (status?.Role is "none" or "removed")
        {
            Looks.TryRemove((silo, group), out _);
        }
        else
        {
            Looks[(silo, group)] = new Look(status, isAbsent, Math.Max(0, (chosenUpTo ?? 0) - (status?.ChosenUpTo ?? 0)));
        }
    }

    /// <summary>A silo stops: its replica has no values any more.</summary>
    public static void Forget(string silo, string group)
    {
        Looks.TryRemove((silo, group), out _);
        ServiceGauges.Forget(silo, group);
        WorkflowGauges.Forget(silo, group);
    }

    private static IEnumerable<Measurement<long>> MeasureStuck()
    {
        foreach (var ((silo, group), look) in Looks)
        {
            var call = look.Status?.Stuck;
            KeyValuePair<string, object?>[] tags =
                [new("silo", silo), new("group", group), new("operation", call?.Operation ?? ""), new("waits_for", call?.WaitsFor ?? "")];
            yield return new Measurement<long>(call?.AgeMs / 1000 ?? 0, tags);
        }
    }

    private static void Gauge(string name, string unit, string description, Func<Look, long> value) => Meter.CreateObservableGauge(
        name,
        () => Looks.Select(look => new Measurement<long>(value(look.Value), new("silo", look.Key.Silo), new KeyValuePair<string, object?>("group", look.Key.Group))),
        unit,
        description);

    private sealed record Look(ReplicaStatus? Status, bool IsAbsent, long Lag)
    {
        public long Differing => Status is { Verification.Differs: true } or { Suspicion.Suspects.Count: > 0 } ? 1 : 0;
    }
}
