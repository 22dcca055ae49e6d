namespace Csmr.Replication.Seeds;

/// <summary>
/// Y5 and Y6, for each kind of membership table. In each round, a server writes its sign of life and reads those of the others. It votes
/// against a server only if that server's sign has stood still. Signs are only compared for equality, so no wall clock matters.
/// Times are milliseconds of this server's monotonic clock. Thread-safe.
/// </summary>
/// <param name="deadAfterMs">How long a sign must stand still.</param>
public sealed class SignsOfLife(long deadAfterMs)
{
    /// <summary>The time between two rounds.</summary>
    public const long RoundMs = 2_000;

    /// <summary>A server that is cut off for so long writes no signs, and the others can declare it dead.</summary>
    public const long CutOffMs = 60_000;

    // After a longer gap between two rounds, the table was away or this server stood still.
    private const long OutageMs = 3 * RoundMs;
    private const long CountedGapMs = RoundMs * 5 / 4;

    // Servers of earlier releases write a sign every 5 s.
    private const long FreshMs = 7_000;

    // A joining server compiles most of its code, and no call waits for it.
    private const int JoiningFactor = 3;

    private readonly Lock _lock = new();
    private Dictionary<string, Seen> _seen = [];
    private long _roundAtMs;
    private long? _cutOffAtMs;
    private volatile bool _isWithheld;

    /// <summary>Whether this server must write no sign, because it is cut off.</summary>
    public bool IsWithheld => _isWithheld;

    /// <summary>Tells whether a server is on the smaller side of a cut. One cut link is never enough for that.</summary>
    /// <param name="reached">The other replica servers with a fresh sign that answer it.</param>
    /// <param name="unreached">Those that do not.</param>
    /// <returns>Whether it is cut off.</returns>
    public static bool IsCutOff(int reached, int unreached) => unreached > reached + 1;

    /// <summary>A round has succeeded.</summary>
    /// <param name="signs">The sign of each server that is not dead.</param>
    /// <param name="nowMs">The time.</param>
    public void NoteRound(IEnumerable<(string Silo, long Sign)> signs, long nowMs)
    {
        lock (_lock)
        {
            _seen = signs.ToDictionary(static row => row.Silo, row => Look(row.Silo, row.Sign, nowMs), StringComparer.Ordinal);
            _roundAtMs = nowMs;
        }
    }

    /// <summary>This server has asked the other replica servers that have a fresh sign.</summary>
    /// <param name="reached">Those that have answered.</param>
    /// <param name="unreached">Those that have not.</param>
    /// <param name="nowMs">The time.</param>
    public void NoteReach(int reached, int unreached, long nowMs)
    {
        lock (_lock)
        {
            _cutOffAtMs = IsCutOff(reached, unreached) ? _cutOffAtMs ?? nowMs : null;
            _isWithheld = nowMs - _cutOffAtMs >= CutOffMs;
        }
    }

    /// <summary>Tells whether this server has seen a new sign of another one a moment ago.</summary>
    /// <param name="silo">The other server.</param>
    /// <param name="nowMs">The time.</param>
    /// <returns>Whether it has.</returns>
    public bool IsFresh(string silo, long nowMs)
    {
        lock (_lock)
        {
            return nowMs - _seen.GetValueOrDefault(silo).ChangedAtMs < FreshMs;
        }
    }

    /// <summary>Tells whether this server may vote that another one is dead.</summary>
    /// <param name="silo">The other server.</param>
    /// <param name="sign">Its sign, just read from the table.</param>
    /// <param name="isJoining">Whether it has not joined yet.</param>
    /// <param name="nowMs">The time.</param>
    /// <returns>Whether it may.</returns>
    public bool MayVote(string silo, long sign, bool isJoining, long nowMs)
    {
        lock (_lock)
        {
            return Look(silo, sign, nowMs).StillMs >= Math.Max(deadAfterMs, FreshMs) * (isJoining ? JoiningFactor : 1);
        }
    }

    private Seen Look(string silo, long sign, long nowMs)
    {
        var gapMs = Math.Max(0, nowMs - _roundAtMs);
        return !_seen.TryGetValue(silo, out var last) ? new Seen(sign, 0, ChangedAtMs: null)
            : last.Sign != sign ? new Seen(sign, 0, nowMs)
            : last with { StillMs = gapMs > OutageMs ? 0 : last.StillMs + Math.Min(gapMs, CountedGapMs) };
    }

    private readonly record struct Seen(long Sign, long StillMs, long? ChangedAtMs);
}
