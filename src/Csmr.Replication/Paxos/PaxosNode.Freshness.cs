namespace Csmr.Replication.Paxos;

/// <content>The age of the state.</content>
public sealed partial class PaxosNode
{
    /// <summary>
    /// An upper bound for the age of the delivered state: it contains every call that was answered before then (A8). The age grows while the node hears from no leader.
    /// </summary>
    /// <param name="now">The host's clocks.</param>
    /// <returns>Milliseconds; null if the node does not know, for example after a start until it has heard from a leader.</returns>
    public long? AgeMs(HostTime now)
    {
        _clock.SetHostTime(now);
        return _acceptor.Freshness.AsOfMs is > 0 and var asOfMs ? _clock.MonotonicMs - asOfMs : null;
    }

    /// <summary>Returns <see cref="TimeMs"/> of this moment, and not of the last tick.</summary>
    /// <param name="now">The host's clocks.</param>
    /// <returns>The group's time; 0 if the node does not know it.</returns>
    public long GetTimeMs(HostTime now)
    {
        _clock.SetHostTime(now);
        return TimeMs;
    }
}
