namespace Csmr.Calls;

/// <summary>
/// The number of messages or later calls that a leader sends at once. It keeps them well below the steps of one log entry (MS6), like a
/// congestion window: it shrinks after an entry has used them up, and doubles while batches are quick. Only progress depends on it.
/// </summary>
internal sealed class WorkWindow(int sizeMax)
{
    private const int Shrinking = 8;
    private const long QuickMs = 100;

    // On a slow network no batch is quick.
    private const long RecoveryMs = 60_000;

    private readonly int _sizeMax = sizeMax;
    private long _shrunkAtMs;

    public int Size { get; private set; } = sizeMax;

    /// <summary>A batch has had too much work.</summary>
    public void Shrink(int count, long nowMs)
    {
        Size = Math.Max(1, Math.Min(Size, count) / Shrinking);
        _shrunkAtMs = nowMs;
    }

    /// <summary>A batch has ended within the steps of its entry.</summary>
    public void Grow(long tookMs, long nowMs)
    {
        if (tookMs < QuickMs || nowMs - _shrunkAtMs > RecoveryMs)
        {
            Size = Math.Min(_sizeMax, 2 * Size);
        }
    }
}
