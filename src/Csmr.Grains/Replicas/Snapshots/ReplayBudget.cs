namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>
/// TB15, S11: tells when the log behind a snapshot would take a start too long. The size of a log says little about that: 64 MiB can be 64
/// large values, or 700,000 jobs.
/// </summary>
/// <remarks>The executed time is the sum of the time that the replica has spent on entries since it started.</remarks>
/// <param name="window">The time over which it judges whether the replica is quiet.</param>
/// <param name="clock">The time.</param>
internal sealed class ReplayBudget(TimeSpan window, TimeProvider clock)
{
    private const double QuietShare = 0.02;

    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(2);

    private TimeSpan _executed;
    private TimeSpan _atCapture;
    private TimeSpan _end = Usual;
    private TimeSpan _atWindow;
    private long _windowBegun = clock.GetTimestamp();

    public bool IsSpent => _executed >= _end;

    /// <summary>Whether entries have taken almost none of the last window.</summary>
    public bool IsQuiet { get; private set; }

    public void NoteExecuted(TimeSpan executed)
    {
        _executed = executed;
        var passed = clock.GetElapsedTime(_windowBegun);
        var hasLittleWork = executed - _atWindow <= QuietShare * (passed > window ? passed : window);
        IsQuiet &= hasLittleWork;
        if (passed >= window)
        {
            IsQuiet = hasLittleWork;
            _atWindow = executed;
            _windowBegun = clock.GetTimestamp();
        }
    }

    public void BeginSnapshot() => _atCapture = _executed;

    /// <summary>After a slow snapshot, the budget is larger. So these snapshots take no more time than the entries do.</summary>
    public void EndSnapshot(TimeSpan duration) => _end = _atCapture + (duration > Usual ? duration : Usual);
}
