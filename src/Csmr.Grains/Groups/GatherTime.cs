namespace Csmr.Grains.Groups;

/// <summary>After a batch was sent, requests gather for twice as long as the last batch took. Not thread-safe.</summary>
/// <param name="longest">They gather no longer than this.</param>
internal sealed class GatherTime(TimeProvider clock, TimeSpan longest)
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(5);

    private TimeSpan _length = Shortest;
    private long _begunAt;

    public bool IsOver => clock.GetElapsedTime(_begunAt) >= _length;

    /// <summary>Notes that a batch is sent, and returns the timestamp.</summary>
    public long Begin() => _begunAt = clock.GetTimestamp();

    public void NoteReturned(long sentAt) =>
        _length = TimeSpan.FromTicks(Math.Clamp(2 * clock.GetElapsedTime(sentAt).Ticks, Shortest.Ticks, longest.Ticks));
}
