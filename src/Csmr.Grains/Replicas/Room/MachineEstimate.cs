namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// Estimates the memory of a user's own state machine from its last snapshot and the commands since. Used within the log grain's turns only.
/// </summary>
internal sealed class MachineEstimate(ReplicaMemory replica, ServerMemory server, ExecutionQueue execution)
{
    // A snapshot has no objects, and no references between them.
    private const int BytesPerSnapshotByte = 2;

    private (long Executed, long Allocated) _atSnapshot;

    /// <summary>
    /// Whether only a snapshot can tell that the machine has not filled the server. Its code may make much state of small commands.
    /// </summary>
    public bool NeedsSnapshot => replica.AllocatedBytes - _atSnapshot.Allocated >= server.LogBytesMax
        && GC.GetTotalMemory(forceFullCollection: false) >= server.BudgetBytes;

    /// <summary>The counters for <see cref="NoteSnapshot"/>. Take them before the state is captured.</summary>
    public (long Executed, long Allocated) Mark => (execution.ExecutedBytes, replica.AllocatedBytes);

    public void NoteSnapshot((long Executed, long Allocated) mark) => _atSnapshot = mark;

    public void Update(long snapshotBytes) =>
        replica.Estimate(BytesPerSnapshotByte * (snapshotBytes + execution.ExecutedBytes - _atSnapshot.Executed));
}
