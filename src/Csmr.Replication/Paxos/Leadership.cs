namespace Csmr.Replication.Paxos;

/// <summary>
/// One leadership: phase 2 for every slot, from taking over in a ballot until a higher one is seen or the quorum is lost.
/// Proposals gather into entries while enough slots are in flight; each peer is fed from its own position.
/// </summary>
internal sealed partial class Leadership
{
    private readonly NodeOptions _options;
    private readonly Acceptor _acceptor;
    private readonly GroupClock _clock;
    private readonly Effects _effects;
    private readonly Action<ReplicaId, Message> _send;
    private readonly Dictionary<ReplicaId, PeerProgress> _peers = [];
    private readonly ProposalQueue _proposals;
    private readonly ReadRounds _reads;
    private readonly ElectionBackoff _backoff;

    /// <summary>The first slot with a new entry of this ballot. No read is answered before it is chosen (A6).</summary>
    public Slot FirstOwnSlot { get; } = new(long.MaxValue);

    /// <summary>A7: the slot of the last proposed configuration. Nothing is proposed after it until it is chosen.</summary>
    private Slot _changeSlot;
    private long _changeToken;

    /// <summary>Whether the configuration in <see cref="_changeSlot"/> comes from a lower ballot.</summary>
    private bool _isAdopted;
    private GroupConfiguration _configuration;

    /// <summary>The other members, ordered by node name. The order is the same for all groups on these nodes.</summary>
    private ReplicaId[] _peerIds;
    private int _ticks;
    private readonly Queue<(Slot Slot, int Bytes)> _unflushedSlots = [];
    private long _unflushedBytes;
    private int _stalledTicks;
    private Slot _durableAtTick;
    private bool _sendsToAll;

    /// <summary>Starts a leadership: proposes the entries that phase 1 found again, fills gaps with no-ops, and adds an entry of its own.</summary>
    public Leadership(
        NodeOptions options, Acceptor acceptor, Election election, GroupClock clock, Effects effects, Action<ReplicaId, Message> send)
    {
        _options = options;
        _acceptor = acceptor;
        _clock = clock;
        _effects = effects;
        _send = send;
        _configuration = acceptor.Configurations.Current;
        _peerIds = ListPeers();
        _proposals = new ProposalQueue(options);
        _reads = new ReadRounds(options);
        _backoff = election.Backoff;
        Ballot = election.Ballot;
        var noOp = Entry.Pack(clock.ReadMs(), []);
        var last = election.AdoptedEntries.Count == 0 ? acceptor.ChosenUpTo : election.AdoptedEntries.Keys.Max();
        for (var slot = acceptor.ChosenUpTo.Next; slot <= last && !_isAdopted; slot = slot.Next)
        {
            var entry = election.AdoptedEntries.TryGetValue(slot, out var found) ? found.Entry : noOp;
            acceptor.Accept(slot, entry);
            (_isAdopted, _changeSlot) = acceptor.Configurations.IsNext(entry, out _) ? (true, slot) : (false, Slot.None);
        }

        if (!_isAdopted)
        {
            FirstOwnSlot = last.Next;
            acceptor.Accept(FirstOwnSlot, noOp);
        }

        foreach (var peer in _peerIds)
        {
            if (election.GetChosenUpTo(peer) is { } chosen)
            {
                _peers[peer].Start(chosen);
            }

            Replicate(peer, always: true);
        }
    }

    /// <summary>The leader's ballot.</summary>
    public Ballot Ballot { get; }

    /// <summary>Whether reads are answered: an entry of this ballot is chosen.</summary>
    public bool IsServing => _acceptor.ChosenUpTo >= FirstOwnSlot;

    /// <summary>The last slot proposed in this ballot. After a configuration that is proposed again, the log may hold votes of lower ballots.</summary>
    private Slot Last => _isAdopted ? _changeSlot : _acceptor.Log.Last;

    /// <summary>The last slot that every member has reported.</summary>
    public Slot HeldByAll => _peerIds.Length == 0 ? _acceptor.ChosenUpTo : _peerIds.Min(id => _peers[id].Reported);

    /// <summary>
    /// Whether this replica's own disk is not far behind the quorum. The group can choose entries without it, but unflushed entries use memory.
    /// </summary>
    private bool IsDiskKeepingUp()
    {
        while (_unflushedSlots.TryPeek(out var first) && first.Slot <= _acceptor.DurablePrefix)
        {
            _unflushedBytes -= _unflushedSlots.Dequeue().Bytes;
        }

        return _unflushedSlots.Count < _options.UnflushedSlotsMax && _unflushedBytes < _options.UnflushedBytesMax;
    }

    /// <summary>
    /// A7: a configuration is chosen that this ballot only proposed again, or that came with a snapshot. Its voters decide the next slots, and
    /// no quorum of them has promised this ballot, so this leadership is over. (A configuration that this ballot proposed first was chosen in no lower
    /// ballot, so its voters cannot have accepted anything earlier.)
    /// </summary>
    public bool IsOver => _acceptor.Configurations.Current != _configuration;

    /// <summary>One tick has passed.</summary>
    /// <returns>False if the leadership must end: no quorum answered within the election time-out, or this replica's disk holds up the group.</returns>
    public bool OnTick()
    {
        UpdateFreshness();
        foreach (var id in _peerIds)
        {
            var peer = _peers[id];
            peer.SilenceTicks++;
            peer.QuietTicks++;
            if (peer.Next > peer.Reported.Next && peer.CountStuckTick(_options.ResendTicks + _options.GetTransferTicks(peer.InFlightBytes)))
            {
                peer.Resend();
            }

            Replicate(id, always: peer.QuietTicks >= _options.HeartbeatTicks || peer.Round < _reads.Round);
        }

        _sendsToAll |= ++_ticks % _options.AskAllTicks == 0 && !UsesPreferredPeers();

        // If this replica's disk hangs, another one can lead.
        _stalledTicks = IsDiskKeepingUp() || _acceptor.DurablePrefix != _durableAtTick ? 0 : _stalledTicks + 1;
        _durableAtTick = _acceptor.DurablePrefix;
        return _stalledTicks < _options.ElectionTicksMin && CountResponsive(_configuration, _options.ElectionTicksMin * _backoff.Factor, addsTransferTime: true) >= _configuration.Quorum;
    }

    /// <summary>Queues a proposal.</summary>
    public void Propose(long token, ReadOnlyMemory<byte> proposal)
    {
        if (IsHandingOver)
        {
            _effects.GivenUp.Add(new GivenUp(token, GivenUpReason.NotLeader));
        }
        else if (!_proposals.TryAdd(token, proposal))
        {
            _effects.GivenUp.Add(new GivenUp(token, GivenUpReason.Overloaded));
        }
        else
        {
            ProposeWaiting();
        }
    }

    /// <summary>Queues a read.</summary>
    public void Read(long token)
    {
        _reads.Add(token);
        ConfirmReads();
    }

    /// <summary>A peer has voted, or confirmed a round.</summary>
    public void OnAccepted(ReplicaId from, Accepted accepted)
    {
        if (!_peers.TryGetValue(from, out var peer))
        {
            return;
        }

        peer.OnAccepted(accepted);
        CountVotes();
        if (_peers.ContainsKey(from))
        {
            SendNewEntries(from);
        }

        TryHandOver();
    }

    /// <summary>This replica's own votes are durable.</summary>
    public void OnDurable() => CountVotes();

    /// <summary>Takes out the tokens of the proposals in a slot that was just chosen.</summary>
    public IReadOnlyList<long> TakeTokens(Slot slot)
    {
        if (slot != _changeSlot || _isAdopted)
        {
            return _proposals.Take(slot);
        }

        _changeSlot = Slot.None;
        return [_changeToken];
    }

    /// <summary>Ends the leadership and gives up all open proposals and reads.</summary>
    public void End()
    {
        if (_changeSlot > Slot.None && !_isAdopted)
        {
            _effects.GivenUp.Add(new GivenUp(_changeToken, GivenUpReason.LeadershipLost));
        }

        _proposals.GiveUp(_effects.GivenUp);
        _reads.GiveUp(_effects.GivenUp);
    }

    /// <summary>Counts votes: a slot is chosen when a quorum has it durable in this ballot (or knows it as chosen).</summary>
    private void CountVotes()
    {
        var voters = _configuration.Voters;
        Span<long> votes = stackalloc long[voters.Count];
        Span<long> rounds = stackalloc long[voters.Count];
        for (var i = 0; i < voters.Count; i++)
        {
            var isSelf = voters[i] == _options.Self;
            votes[i] = isSelf ? _acceptor.DurablePrefix.Number : _peers[voters[i]].Voted.Number;
            rounds[i] = isSelf ? long.MaxValue : _peers[voters[i]].Round;
        }

        votes.Sort();
        rounds.Sort();
        var decisive = voters.Count - _configuration.Quorum;

        // After a configuration of a lower ballot, peers may know later slots as chosen. This ballot has not proposed those.
        _acceptor.Learn(new Slot(_isAdopted ? Math.Min(votes[decisive], _changeSlot.Number) : votes[decisive]));
        if (_acceptor.Configurations.Current != _configuration)
        {
            if (!_isAdopted && _acceptor.Configurations.CurrentAt == _changeSlot)
            {
                Reconfigure();
            }

            return;
        }

        _reads.OnConfirmed(rounds[decisive], _effects.ReadyReads);
        ProposeWaiting();
        ConfirmReads();
    }

    /// <summary>Puts waiting proposals into slots, as long as few enough are in flight.</summary>
    private void ProposeWaiting()
    {
        var filled = false;
        while (_changeSlot <= _acceptor.ChosenUpTo && _acceptor.Log.Last.Number - _acceptor.ChosenUpTo.Number < _options.SlotsInFlightMax && !_proposals.IsEmpty
            && (IsDiskKeepingUp() || IsHandingOver))
        {
            var slot = _acceptor.Log.Last.Next;
            var entry = _proposals.Pack(slot, _clock.ReadMs());
            _acceptor.Accept(slot, entry);
            _unflushedSlots.Enqueue((slot, entry.Length));
            _unflushedBytes += entry.Length;
            filled = true;
        }

        if (filled)
        {
            foreach (var peer in _peerIds)
            {
                SendNewEntries(peer);
            }

            _sendsToAll = false;
        }
    }

    private void ConfirmReads()
    {
        if (!IsServing || !_reads.TryStart())
        {
            return;
        }

        foreach (var peer in _peerIds)
        {
            if (_options.LagSlotsMax == 0 || IsInNextQuorum(peer))
            {
                Replicate(peer, always: true);
            }
        }

        if (_configuration.Quorum == 1)
        {
            _reads.OnConfirmed(long.MaxValue, _effects.ReadyReads);
        }
    }

    private void SendNewEntries(ReplicaId id)
    {
        if (!CanDefer(id))
        {
            Replicate(id, always: false);
        }
    }

    /// <summary>Whether new entries for a peer can wait for the next tick, to be sent in one message.</summary>
    private bool CanDefer(ReplicaId id) =>
        !_sendsToAll && _peers[id].Next is { } next && Last.Number - next.Number < _options.LagSlotsMax && !IsInNextQuorum(id);

    /// <summary>
    /// Whether the quorum consists of the first peers by node name. The leaders of other groups on these nodes use the same peers, so one flush serves several groups. If not, all
    /// peers get the entries at once now and then, and a preferred peer that is as fast joins the quorum again.
    /// </summary>
    private bool UsesPreferredPeers()
    {
        var asked = 1;
        foreach (var id in _peerIds)
        {
            if (_configuration.IsVoter(id) && asked++ < _configuration.Quorum && !IsInNextQuorum(id))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Whether the next quorum includes a peer. The leader uses the peers that have acknowledged the most (as the thrifty
    /// leaders of Moraru et al. 2013 do), and the first ones by node name if they are equal. If one of them stops answering, the next tick sends to the others, which are
    /// ahead of it from then on.
    /// </summary>
    private bool IsInNextQuorum(ReplicaId id)
    {
        var peer = _peers[id];
        var ahead = 1;
        var isBefore = true;
        foreach (var other in _peerIds)
        {
            if (other == id)
            {
                isBefore = false;
            }
            else if (_configuration.IsVoter(other))
            {
                var order = _peers[other].CompareTo(peer);
                ahead += order > 0 || (order == 0 && isBefore) ? 1 : 0;
            }
        }

        return ahead < _configuration.Quorum;
    }

    private void Replicate(ReplicaId id, bool always)
    {
        var peer = _peers[id];
        if (always && peer.Next is { } lacked && peer.Entries.FindNeededSnapshot(lacked) is { Number: > 0 } needed)
        {
            _send(id, new Truncated(Ballot, needed));
        }

        var window = peer.IsProbing ? 1 : _options.PeerMessagesInFlightMax;
        var sent = false;
        while (peer.Next is { } next && peer.Entries.Has(next) && next <= Last && peer.InFlight.Count < window)
        {
            var entries = peer.Entries.List(next, Last, out var bytes);
            SendAccept(id, next, entries);
            peer.Sent(entries.Length, bytes, _sentMs);
            sent = true;
        }

        // A silent peer gets the same entries again, so these must stay at hand.
        if (peer.Next is { } unsent && !(peer.IsProbing && peer.InFlight.Count > 0))
        {
            peer.Entries.Prepare(unsent);
        }

        if (always && !sent)
        {
            SendAccept(id, peer.Next ?? Slot.None.Next, []);
        }
    }

    private void SendAccept(ReplicaId id, Slot first, ReadOnlyMemory<byte>[] entries)
    {
        var peer = _peers[id];
        peer.QuietTicks = 0;
        _sentMs = _clock.ReadMs();
        _send(id, new Accept(Ballot, first, entries, _acceptor.ChosenUpTo, _reads.Round, _sentMs, peer.ConfirmedStamp));
    }
}
