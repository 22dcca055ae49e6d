namespace Csmr.Replication.Paxos;

/// <summary>A leader's view of one peer: the durable votes in this ballot, and the messages in flight.</summary>
internal sealed class PeerProgress(PeerEntries entries)
{
    private const int QueuedPatience = 8;

    // The ticks without an acknowledgment. A tick in which the entries count as lost weighs QueuedPatience.
    private int _stuck;

    /// <inheritdoc cref="PeerEntries"/>
    public PeerEntries Entries => entries;

    /// <summary>The peer's votes: every slot up to here is durable there in the leader's ballot, or chosen. It never decreases.</summary>
    public Slot Voted { get; private set; }

    /// <summary>The slot that the peer reported last. It may be lower than <see cref="Voted"/> after a restart of the peer.</summary>
    public Slot Reported { get; private set; }

    /// <summary>The next slot to send; none until the peer was heard.</summary>
    public Slot? Next { get; set; }

    /// <summary>The messages with entries that are in flight: the last slot, the bytes of the entries, and the leader's time.</summary>
    public Queue<(Slot End, long Bytes, long SentMs)> InFlight { get; } = [];

    /// <summary>The bytes of all entries in flight.</summary>
    public long InFlightBytes { get; private set; }

    /// <summary>The newest round of read confirmation that the peer has answered.</summary>
    public long Round { get; private set; }

    /// <summary>The newest time of the leader's that the peer has heard.</summary>
    public long HeardMs { get; private set; }

    /// <summary>The newest time that the peer has told of itself (<see cref="Freshness"/>).</summary>
    public long Stamp { get; private set; }

    /// <summary>The peer's stamp when the leader started the open freshness probe.</summary>
    public long ProbedStamp { get; set; }

    /// <summary>The peer's stamp of the last probe that a quorum has confirmed; 0 for none.</summary>
    public long ConfirmedStamp { get; set; }

    /// <summary>Ticks since the last message from the peer in this ballot.</summary>
    public int SilenceTicks { get; set; }

    /// <summary>Ticks since the last message to the peer.</summary>
    public int QuietTicks { get; set; }

    /// <summary>After a loss, one message at a time until the peer moves again.</summary>
    public bool IsProbing { get; set; }

    /// <summary>Compares how far two peers have answered: by votes, then by rounds.</summary>
    /// <param name="other">The other one.</param>
    /// <returns>Above 0 if this peer is ahead, 0 if both are equal.</returns>
    public int CompareTo(PeerProgress other) => Voted == other.Voted ? Round.CompareTo(other.Round) : Voted.CompareTo(other.Voted);

    /// <summary>Entries from <see cref="Next"/> on are sent.</summary>
    /// <param name="count">How many.</param>
    /// <param name="bytes">Their bytes.</param>
    /// <param name="sentMs">The leader's time in the message.</param>
    public void Sent(int count, long bytes, long sentMs)
    {
        Next = new Slot(Next!.Value.Number + count);
        InFlight.Enqueue((new Slot(Next.Value.Number - 1), bytes, sentMs));
        InFlightBytes += bytes;
    }

    /// <summary>The peer has answered.</summary>
    /// <returns>Whether its report has moved forward.</returns>
    public bool OnAccepted(Accepted accepted)
    {
        SilenceTicks = 0;
        Round = Math.Max(Round, accepted.Round);
        HeardMs = Math.Max(HeardMs, accepted.HeardMs);
        Stamp = accepted.Stamp;
        Voted = accepted.UpTo > Voted ? accepted.UpTo : Voted;
        var moved = accepted.UpTo > Reported || Next is null;
        Reported = accepted.UpTo;
        if (moved)
        {
            _stuck = 0;
            IsProbing = false;
        }

        while (InFlight.TryPeek(out var sent) && sent.End <= Reported)
        {
            InFlightBytes -= InFlight.Dequeue().Bytes;
        }

        if (Next is not { } next || next <= Reported)
        {
            SendFrom(Reported.Next);
        }

        return moved;
    }

    /// <summary>Starts after the slot that the peer reported as chosen in its promise.</summary>
    public void Start(Slot chosenUpTo)
    {
        Reported = chosenUpTo;
        SendFrom(chosenUpTo.Next);
    }

    /// <summary>
    /// Counts a tick without an acknowledgment. Entries count as lost once the peer has heard a later message. Until then they may wait in
    /// a full link, where copies would take the room of new entries. So they get 8 times as long.
    /// </summary>
    /// <param name="ticksMax">The ticks after which lost entries are sent again.</param>
    /// <returns>Whether it is time to send them again.</returns>
    public bool CountStuckTick(int ticksMax)
    {
        _stuck += InFlight.TryPeek(out var oldest) && HeardMs <= oldest.SentMs ? 1 : QueuedPatience;
        return _stuck >= (long)QueuedPatience * ticksMax;
    }

    /// <summary>The peer has not acknowledged the messages in flight: sends them again, one at a time.</summary>
    public void Resend()
    {
        _stuck = 0;
        IsProbing = true;
        SendFrom(Reported.Next);
    }

    private void SendFrom(Slot slot)
    {
        Next = slot;
        InFlight.Clear();
        InFlightBytes = 0;
    }
}
