using Csmr.Calls;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Tables;
using Csmr.Replication.Verifying;

namespace Csmr.Grains.Replicas;

/// <summary>The digest of a state, with its size.</summary>
[GenerateSerializer, Immutable, Alias("csmr.StateDigest")]
internal sealed record StateDigest(
    [property: Id(0)] long Slot, [property: Id(1)] string Hash, [property: Id(2)] bool IsProven, [property: Id(3)] long Bytes)
{
    /// <summary>The replica has loaded a snapshot, so it may never execute the verification.</summary>
    public static StateDigest Skipped { get; } = new(0, "", IsProven: false, 0);
}

/// <summary>
/// The part of this silo in verifications. A verifier announces each one before it enters the log, so a replica that replays its log
/// computes no digests. Thread-safe.
/// </summary>
internal sealed class VerificationStore(TimeProvider clock)
{
    /// <summary>How long a replica may take to reach the slot.</summary>
    public static readonly TimeSpan LagLimit = TimeSpan.FromSeconds(30);

    // The verifier has died by then.
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    // The digests of a large state take long.
    private static readonly TimeSpan LifetimeWithState = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(GroupId Group, string Id), Expected> _expected = [];
    private readonly Dictionary<GroupId, (VerificationEntry Entry, long At)> _last = [];
    private readonly List<(GroupId Group, PastRepair Repair, long At)> _repairs = [];

    /// <summary>Announces a verification.</summary>
    /// <returns>The repairs of the group that this silo remembers (K3).</returns>
    public PastRepair[] Expect(GroupId group, string id)
    {
        lock (_lock)
        {
            foreach (var (key, _) in _expected.Where(static one => one.Value.End.IsOver))
            {
                _expected.Remove(key);
            }

            _expected[(group, id)] = new Expected(Deadline.After(Lifetime, clock));
            _repairs.RemoveAll(one => clock.GetElapsedTime(one.At) >= RepairPlan.Pause);
            return [.. _repairs.Where(one => one.Group == group).Select(one => one.Repair with { Age = clock.GetElapsedTime(one.At) })];
        }
    }

    /// <summary>
    /// Captures the state of a replica that has executed a verification, if that was announced. Another thread hashes it.
    /// </summary>
    public void Capture(GroupId group, string id, ReplicatedMachine machine, ViewLeases views)
    {
        if (Find(group, id) is not { Digest.Task.IsCompleted: false } expected)
        {
            return;
        }

        var isProven = machine.Proof.IsProven;
        expected.Proof = machine.Proof;
        expected.End = Deadline.After(LifetimeWithState, clock);
        try
        {
            var view = machine.Capture();
            var lease = views.Lease("a verification");
            expected.Digest.SetResult(LongWork.RunAsync(() => Hash(view, lease, isProven)));
        }
        catch (Exception cause)
        {
            // A user's machine may throw anything.
            expected.Digest.SetResult(Task.FromException<StateDigest?>(cause));
        }
    }

    /// <summary>A replica has loaded a snapshot. The verifier need not wait for it, and can begin again.</summary>
    public void NoteRestore(GroupId group)
    {
        lock (_lock)
        {
            foreach (var (_, expected) in _expected.Where(one => one.Key.Group == group))
            {
                expected.Digest.TrySetResult(Task.FromResult<StateDigest?>(StateDigest.Skipped));
            }
        }
    }

    /// <summary>Waits for a digest; null if the verification was not announced. It can be asked again.</summary>
    /// <exception cref="InvalidOperationException">The replica does not reach the slot in time, or gives no state.</exception>
    public async Task<StateDigest?> GetAsync(GroupId group, string id)
    {
        if (Find(group, id) is not { } expected)
        {
            return null;
        }

        string failure;
        try
        {
            return expected.Result = await await expected.Digest.Task.WaitAsync(LagLimit, clock);
        }
        catch (Exception cause)
        {
            failure = expected.Digest.Task.IsCompleted
                ? $"the state could not be read ({cause.Message})."
                : $"the replica has not reached the slot within {LagLimit.TotalSeconds:0} seconds.";
        }

        // Only the text travels, because the verifier may lack the type of a user's exception.
        throw new InvalidOperationException(failure);
    }

    public void Conclude(GroupId group, string id, VerdictKind verdict, int[] suspects, IEnumerable<PastRepair> begun)
    {
        lock (_lock)
        {
            _expected.Remove((group, id), out var expected);
            if (verdict == VerdictKind.Equal && expected?.Result is not null)
            {
                expected.Proof!.Prove();
            }

            var digest = expected?.Result;
            var entry = new VerificationEntry(TimeSpan.Zero, suspects, digest?.Slot ?? 0, digest?.Bytes ?? 0);
            _last[group] = (entry, clock.GetTimestamp());
            _repairs.AddRange(begun.Select(repair => (group, repair, clock.GetTimestamp())));
        }
    }

    public VerificationEntry? FindLast(GroupId group)
    {
        lock (_lock)
        {
            return _last.TryGetValue(group, out var last) ? last.Entry with { Age = clock.GetElapsedTime(last.At) } : null;
        }
    }

    /// <summary>The replica is gone. Its repairs are still remembered.</summary>
    public void ForgetLast(GroupId group)
    {
        lock (_lock)
        {
            _last.Remove(group);
        }
    }

    private static StateDigest? Hash(MachineView view, ViewLease lease, bool isProven)
    {
        using var reading = lease;
        var (hash, bytes) = view.ComputeHash();
        return new StateDigest(view.Slot.Number, hash, isProven, bytes);
    }

    private Expected? Find(GroupId group, string id)
    {
        lock (_lock)
        {
            return _expected.GetValueOrDefault((group, id));
        }
    }

    private sealed class Expected(Deadline end)
    {
        public Deadline End { get; set; } = end;

        /// <summary>Completes when the state is captured.</summary>
        public TaskCompletionSource<Task<StateDigest?>> Digest { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>That of the captured state. A snapshot that the replica loads afterwards has another one.</summary>
        public StateProof? Proof { get; set; }

        public StateDigest? Result { get; set; }
    }
}
