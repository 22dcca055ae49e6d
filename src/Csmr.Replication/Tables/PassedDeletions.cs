namespace Csmr.Replication.Tables;

/// <summary>
/// Counts the tombstones that scans have stepped over. A list that is emptied from its front has many of them there, and each scan
/// passes them all. They are removed when the scans have cost about as much as the removal does. Thread-safe.
/// </summary>
public sealed class PassedDeletions
{
    private const long CountMax = 1_000_000;

    // Deletions that lie scattered among the rows cost little, and their removal would write all rows again.
    private const int RunMin = 64;
    private const int DeletedPerRowMin = 4;

    private long _count;

    public bool AreTooMany => Interlocked.Read(ref _count) >= CountMax;

    /// <summary>Takes a piece of a scan. Returns whether it had many deleted rows, and they are too many now.</summary>
    public bool Note(long deleted, int rows) =>
        deleted >= RunMin + ((long)DeletedPerRowMin * rows) && Interlocked.Add(ref _count, deleted) >= CountMax;

    public void Reset() => Interlocked.Exchange(ref _count, 0);
}
