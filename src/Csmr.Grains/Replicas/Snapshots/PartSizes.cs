namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>
/// Chooses the size of the next part of a snapshot. One part is on its way at a time, so small ones leave a quick link idle. On a slow
/// link, a large one would hold up the heartbeats behind it. So parts grow only while the peer asks for the next one soon.
/// </summary>
internal sealed class PartSizes(TimeProvider clock)
{
    public const int BytesMin = 256 << 10;
    public const int BytesMax = 2 << 20;

    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(25);

    private int _bytes = BytesMin;
    private long _nextOffset = -1;
    private long _askedAt;

    /// <summary>A peer asks for the part at an offset. Returns its size.</summary>
    public int Choose(long offset)
    {
        _bytes = offset != _nextOffset ? BytesMin
            : clock.GetElapsedTime(_askedAt) < Soon ? Math.Min(BytesMax, 2 * _bytes)
            : Math.Max(BytesMin, _bytes / 2);
        _nextOffset = offset + _bytes;
        _askedAt = clock.GetTimestamp();
        return _bytes;
    }
}
