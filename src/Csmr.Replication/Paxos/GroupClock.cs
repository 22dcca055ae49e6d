namespace Csmr.Replication.Paxos;

/// <summary>A host's clocks at one moment.</summary>
/// <param name="WallMs">Milliseconds since 1970-01-01 UTC. May be wrong, and may jump.</param>
/// <param name="MonotonicMs">Milliseconds since some moment before the process started. It never goes back or jumps.</param>
public readonly record struct HostTime(long WallMs, long MonotonicMs);

/// <summary>
/// A replica's estimate of the group's time. It follows the leader's monotonic clock and approaches the leader's wall clock by
/// one part in <see cref="Parts"/> at most, so a wall clock that jumps, or a new leader whose wall clock is wrong, does not end
/// leases and sessions too early. A new leader continues from the highest estimate of its quorum. It uses its wall clock only if
/// no replica of the quorum has heard from a leader since its start. It never starts below the newest entry time that it knows, or the
/// time in the replicated state would stop. (The estimate of a machine that was suspended is as old as the suspension.)
/// A message may have waited for seconds while this process stood still. So it lowers the estimate only as far as the leader's time can have fallen behind this host's clock.
/// </summary>
/// <remarks>Only leases and expiry depend on it, never which entry is chosen.</remarks>
internal sealed class GroupClock
{
    /// <summary>The limit for the approach to the wall clock, also the unit of <see cref="_parts"/>, so that no rounding adds up.</summary>
    private const long Parts = 64;

    /// <summary>A leader with a new ballot may really have an earlier time, if its whole quorum has restarted. After so many readings in a row, that time is believed.</summary>
    private const int ReadingsToBelieve = 20;

    private HostTime _now;
    private (Ballot Ballot, long TimeMs) _heard;
    private long _parts;
    private long _atMs;
    private bool _isKnown;

    /// <summary>
    /// Set if <see cref="_parts"/> was learned at an unknown time after the clocks were last read. Time continues from
    /// there when they are read again, so a suspended process does not count that time twice.
    /// </summary>
    private bool _isNew;

    /// <summary>While <see cref="_isNew"/>: the estimate at <see cref="_atMs"/>; 0 if there was none.</summary>
    private long _partsBefore;

    /// <summary>The readings that are left until an earlier time of a new leader is believed; 0 if the estimate comes from the present leader.</summary>
    private int _doubts;

    /// <summary>The host's monotonic clock when the clocks were last read, in milliseconds.</summary>
    public long MonotonicMs => _now.MonotonicMs;

    /// <summary>The estimate, in milliseconds; 0 while there is none.</summary>
    public long EstimateMs => !_isKnown ? 0 : _isNew ? Math.Max(_parts, PartsMin) / Parts : (_parts / Parts) + Elapsed;

    private long Elapsed => _isNew ? 0 : _now.MonotonicMs - _atMs;

    // The leader's time runs at 63 parts at least. The monotonic clocks of two hosts may differ by another thousandth.
    private long PartsMin => _partsBefore == 0 ? 0 : _partsBefore + (((_now.MonotonicMs - _atMs) * ((16 * (Parts - 1)) - 1)) / 16);

    /// <summary>Sets the host's clocks.</summary>
    public void SetHostTime(HostTime now)
    {
        _now = now with { MonotonicMs = Math.Max(now.MonotonicMs, _now.MonotonicMs) };
        if (_isNew)
        {
            var isBelieved = _parts >= PartsMin || _doubts == 1;
            (_parts, _doubts) = isBelieved ? (_parts, 0) : (PartsMin, Math.Max(_doubts - 1, 0));
            (_atMs, _isNew) = (_now.MonotonicMs, false);
        }
    }

    /// <summary>A leader's message carries the group's time. Messages arrive in any order, so an older one is ignored.</summary>
    public void OnLeaderTime(Ballot ballot, long timeMs)
    {
        if (timeMs > 0 && (ballot > _heard.Ballot || (ballot == _heard.Ballot && timeMs > _heard.TimeMs)))
        {
            (_heard, _doubts) = ((ballot, timeMs), ballot > _heard.Ballot ? ReadingsToBelieve : _doubts);
            SetTime(timeMs);
        }
    }

    /// <summary>This replica starts to lead.</summary>
    /// <param name="promisedMs">The highest time in the promises; 0 for none.</param>
    /// <param name="stampedMs">The newest entry time that it knows; 0 for none.</param>
    public void BeginLeading(long promisedMs, long stampedMs)
    {
        _doubts = 0;
        var known = Math.Max(promisedMs, EstimateMs);
        SetTime(Math.Max(known > 0 ? known : _now.WallMs, stampedMs));
    }

    /// <summary>Reads the leader's time for a new message or entry.</summary>
    public long ReadMs()
    {
        var elapsed = Elapsed;
        _parts += Math.Clamp((_now.WallMs * Parts) - _parts, elapsed * (Parts - 1), elapsed * (Parts + 1));
        _atMs = _isNew ? _atMs : _now.MonotonicMs;
        return _parts / Parts;
    }

    private void SetTime(long timeMs)
    {
        if (!_isNew)
        {
            _partsBefore = _parts;
        }

        _parts = timeMs * Parts;
        _isKnown = true;
        _isNew = true;
    }
}
