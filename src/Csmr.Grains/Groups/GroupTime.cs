namespace Csmr.Grains.Groups;

/// <summary>
/// A group's time as this silo computes it. Calls without an expiry of their own get one by this time, so that the group agrees with it even if this machine's wall clock is
/// wrong. The silo learns the time from the replies to commands, whose entries are stamped when they are proposed. Thread-safe.
/// </summary>
/// <param name="clock">Measures the time since the last reply. Its wall clock counts until there is one.</param>
internal sealed class GroupTime(TimeProvider clock)
{
    private Reading? _learned;

    /// <summary>Whether the group has told its time.</summary>
    public bool IsKnown => Volatile.Read(ref _learned) is not null;

    /// <summary>The group's time now, in milliseconds.</summary>
    public long NowMs => Volatile.Read(ref _learned) is { } learned
        ? learned.TimeMs + (long)clock.GetElapsedTime(learned.At).TotalMilliseconds
        : clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>A command was answered.</summary>
    /// <param name="timeMs">The time of its entry.</param>
    public void Learn(long timeMs)
    {
        if (timeMs != Volatile.Read(ref _learned)?.TimeMs)
        {
            Volatile.Write(ref _learned, new Reading(timeMs, clock.GetTimestamp()));
        }
    }

    /// <summary>
    /// A leader has just told the group's time. It counts until a command is answered, because this machine's clock may be wrong by any time.
    /// </summary>
    /// <param name="timeMs">The time; 0 if the leader has not told it.</param>
    public void LearnFirst(long timeMs)
    {
        if (timeMs > 0 && Volatile.Read(ref _learned) is null)
        {
            Learn(timeMs);
        }
    }

    private sealed record Reading(long TimeMs, long At);
}
