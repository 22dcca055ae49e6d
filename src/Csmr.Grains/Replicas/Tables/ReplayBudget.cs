namespace Csmr.Grains.Replicas.Tables;

/// <summary>
/// TB15: tells when the log behind the tables would take a start too long. The size of a log says little about that: 64 MiB can be 64
/// large values, or 700,000 jobs.
/// </summary>
/// <remarks>All times are sums of the time that the replica has spent on entries since it started.</remarks>
internal sealed class ReplayBudget
{
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(2);

    private TimeSpan _executed;
    private TimeSpan _atCapture;
    private TimeSpan _end = Usual;

    public bool IsSpent => _executed >= _end;

    public void NoteExecuted(TimeSpan executed) => _executed = executed;

    public void BeginSnapshot() => _atCapture = _executed;

    /// <summary>After a slow snapshot, the budget is larger. So these snapshots take no more time than the entries do.</summary>
    public void EndSnapshot(TimeSpan duration) => _end = _atCapture + (duration > Usual ? duration : Usual);
}
