namespace Csmr.Replication.Paxos;

/// <summary>
/// How a replica becomes leader. After a random time without a leader it asks whether a quorum would vote for it (pre-vote, Ongaro
/// 2014, §9.6), then runs phase 1 once over all slots that it does not know as chosen ("Paxos Made Simple", §3).
/// </summary>
internal sealed class Election
{
    /// <summary>The longest random delay before an election if the leader seems to have failed, in ticks.</summary>
    private const int SuspicionTicksMax = 3;

    private const int RetryDoublingsMax = 4;

    /// <summary>A replica that is far ahead refuses its vote to others for so many election time-outs.</summary>
    private const int RivalWaitElections = 3;

    private readonly NodeOptions _options;
    private readonly Acceptor _acceptor;
    private readonly Action<ReplicaId, Message> _send;
    private readonly Dictionary<Slot, AcceptedEntry> _adoptedEntries = [];
    private SplitMix _random;

    /// <summary>A7: the voters whose votes count in this election: those of the configuration that was known as chosen when it started.</summary>
    private VoterRound _round;
    private int _silenceTicks;
    private int _timeoutTicks;
    private bool _isPrepareSent;
    private long _roundSeen;
    private Ballot _ballot;

    /// <summary>S9: the start of a peer's log. A leader may send what is missing, so a snapshot can wait one time-out.</summary>
    private Slot _behind;

    /// <summary>Called if a peer's log starts after the last slot known as chosen here. A replica that lacks dropped entries cannot lead (S4).</summary>
    private readonly Action<Slot> _onBehind;

    public Election(NodeOptions options, Acceptor acceptor, Action<ReplicaId, Message> send, Action<Slot> onBehind)
    {
        _onBehind = onBehind;
        _options = options;
        _acceptor = acceptor;
        _send = send;
        _round = new VoterRound(acceptor.Configurations.Current, Slot.None);
        _random = new SplitMix(options.Seed);
        Backoff = new ElectionBackoff(options, acceptor);
        _timeoutTicks = options.FirstElectionDelayTicks + _random.Next(1, options.FirstElectionTicksMax);

        // This replica has not heard from a leader yet, so its vote deposes none.
        _silenceTicks = options.ElectionTicksMin;
    }

    /// <summary>Follower, pre-candidate, candidate or leader.</summary>
    public NodeRole Role { get; private set; } = NodeRole.Follower;

    /// <summary>Whether this replica may lead: it executes entries, and it has a state that its log continues.</summary>
    public bool CanLead { get; set; }

    /// <summary>The factor by which election time-outs are extended.</summary>
    public ElectionBackoff Backoff { get; }

    /// <summary>The ballot in which this replica is a candidate or the leader.</summary>
    public Ballot Ballot => _ballot;

    /// <summary>Finds the last slot that a peer knew as chosen when it promised.</summary>
    public Slot? GetChosenUpTo(ReplicaId peer) => _round.Find(peer)?.ChosenUpTo;

    /// <summary>The entry to propose again for each slot above the chosen prefix; slots without one get a no-op.</summary>
    public IReadOnlyDictionary<Slot, AcceptedEntry> AdoptedEntries => _adoptedEntries;

    /// <summary>The highest estimate of the group's time in the received promises, in milliseconds; 0 if there is none.</summary>
    public long PromisedTimeMs { get; private set; }

    /// <summary>Whether this replica has asked for votes since its start.</summary>
    public bool HasAskedForVotes { get; private set; }

    /// <summary>A message from the leader or candidate of the current ballot has arrived.</summary>
    /// <param name="bytes">The size of the entries in the message.</param>
    public void OnLeaderHeard(long bytes = 0)
    {
        _silenceTicks = Math.Min(_silenceTicks, 0);
        _behind = Slot.None;
        BecomeFollower();
        _timeoutTicks -= _silenceTicks;
        ExtendTimeout(bytes);
    }

    /// <summary>Entries are being transferred from or to the leader or candidate. The time-out is extended by the time of the transfer.</summary>
    /// <param name="bytes">Their size.</param>
    public void ExtendTimeout(long bytes)
    {
        var more = _options.GetTransferTicks(bytes) + Math.Min(_silenceTicks, 0);
        if (more > 0)
        {
            (_silenceTicks, _timeoutTicks) = (Math.Min(_silenceTicks, 0) - more, _timeoutTicks + more);
        }
    }

    /// <summary>
    /// L2: the leader seems to have failed. This replica may vote for others now and soon starts an election, unless it hears from the leader again.
    /// </summary>
    public void OnLeaderSuspected()
    {
        _silenceTicks = Math.Max(_silenceTicks, _options.ElectionTicksMin);
        if (Role == NodeRole.Follower)
        {
            _timeoutTicks = Math.Min(_timeoutTicks, _random.Next(1, SuspicionTicksMax));
        }
    }

    /// <summary>Becomes a follower.</summary>
    public void BecomeFollower()
    {
        Role = NodeRole.Follower;
        _timeoutTicks = ElectionTicks();
        _adoptedEntries.Clear();
    }

    /// <summary>Another replica uses a round. This replica's next ballot has a higher one.</summary>
    public void OnBallotSeen(Ballot ballot) => _roundSeen = Math.Max(_roundSeen, ballot.Round);

    /// <summary>One tick has passed.</summary>
    /// <param name="isBusy">Whether this replica has so many entries left to execute that another one should lead (L3).</param>
    public void OnTick(bool isBusy)
    {
        _silenceTicks++;
        Backoff.OnTick();
        if (Role == NodeRole.Leader || !CanLead)
        {
            return;
        }

        if (Role == NodeRole.Candidate && !_isPrepareSent)
        {
            // The promise of this ballot is not durable yet. A new ballot would need yet another write.
            return;
        }

        if (--_timeoutTicks <= 0 && !isBusy)
        {
            StartPreVote();
        }
        else if (Role == NodeRole.Candidate)
        {
            foreach (var voter in _round.Voters)
            {
                if (--voter.TicksToRetry <= 0)
                {
                    Prepare(voter);
                }
            }
        }
    }

    /// <summary>Another replica asks whether this one would vote for it.</summary>
    /// <param name="from">The other replica.</param>
    /// <param name="preVote">The question.</param>
    /// <param name="isBusy">As in <see cref="OnTick"/>.</param>
    public void OnPreVote(ReplicaId from, PreVote preVote, bool isBusy)
    {
        var known = _acceptor.Configurations.Current;
        var isRemoved = from.Ordinal < known.NextId && known.Find(from) is null;
        if (isRemoved)
        {
            _send(from, new Removed(known.Number));
        }

        var isGranted = Role != NodeRole.Leader
            && !isRemoved
            && (_silenceTicks >= _options.ElectionTicksMin || from == _acceptor.Promised.Leader)
            && preVote.Ballot > _acceptor.Promised
            && preVote.ChosenUpTo >= _acceptor.Log.Base
            && !ShouldLeadInstead(preVote, isBusy);
        _send(from, new PreVoteReply(preVote.Ballot, isGranted, _acceptor.Promised, _acceptor.Log.Base));
    }

    /// <summary>A peer has answered a pre-vote of this replica.</summary>
    public void OnPreVoteReply(ReplicaId from, PreVoteReply reply)
    {
        OnBallotSeen(reply.Promised);
        if (!_options.ReadsJournal && reply.Base > _acceptor.ChosenUpTo)
        {
            _onBehind(reply.Base);
        }
        else if (Role == NodeRole.PreCandidate && reply.Base > _behind)
        {
            _behind = reply.Base;
        }

        if (Role != NodeRole.PreCandidate || reply.Ballot != _ballot || !reply.IsGranted)
        {
            return;
        }

        _round.Grant(from);
        if (_round.IsGranted)
        {
            Campaign();
        }
    }

    /// <summary>Starts phase 1 in a new ballot, without a pre-vote.</summary>
    public void Campaign()
    {
        if (!CanLead)
        {
            return;
        }

        Role = NodeRole.Candidate;
        _ballot = NextBallot();
        _timeoutTicks = ElectionTicks();
        _isPrepareSent = false;
        PromisedTimeMs = 0;
        _adoptedEntries.Clear();
        _round = new VoterRound(_acceptor.Configurations.Current, _acceptor.ChosenUpTo.Next);
        _acceptor.Promise(_ballot);
        OnDurable();
    }

    /// <summary>More records are durable. A ballot is used only when its promise is on disk, so it is never used twice.</summary>
    public void OnDurable()
    {
        if (Role != NodeRole.Candidate || _isPrepareSent || !_acceptor.IsPromiseDurable)
        {
            return;
        }

        Invariant.Require(_acceptor.Promised == _ballot, "A2");
        _isPrepareSent = true;
        for (var slot = _acceptor.ChosenUpTo.Next; slot <= _acceptor.Log.Last; slot = slot.Next)
        {
            if (_acceptor.Log.HasEntry(slot))
            {
                Adopt(new AcceptedEntry(slot, _acceptor.Log.GetBallot(slot), _acceptor.Log.GetEntry(slot)));
            }
        }

        _round.Find(_options.Self)!.HasPromised = true;
        foreach (var voter in _round.Voters)
        {
            Prepare(voter);
        }

        BecomeLeaderIfPromised();
    }

    /// <summary>A part of a peer's promise has arrived.</summary>
    public void OnPromise(ReplicaId from, Promise promise)
    {
        if (Role != NodeRole.Candidate || !_isPrepareSent || promise.Ballot != _ballot
            || _round.Find(from) is not { HasPromised: false } voter || promise.From > voter.Next)
        {
            return;
        }

        if (promise.Base > _acceptor.ChosenUpTo)
        {
            // This peer has dropped chosen entries that this replica lacks, so its promise does not count. Promises of other peers may still make a quorum.
            _onBehind(promise.Base);
            return;
        }

        foreach (var entry in promise.Entries)
        {
            if (entry.Slot > _acceptor.ChosenUpTo)
            {
                Adopt(entry);
            }
        }

        PromisedTimeMs = Math.Max(PromisedTimeMs, promise.TimeMs);
        voter.ChosenUpTo = promise.ChosenUpTo;
        if (promise.CoveredUpTo >= voter.Next)
        {
            // A long promise arrives in several parts. The election time-out is extended while parts arrive.
            (voter.Next, voter.Tries) = (promise.CoveredUpTo.Next, 0);
            _timeoutTicks = Math.Max(_timeoutTicks, _options.ElectionTicksMin);
        }
        else if (promise.Last > promise.CoveredUpTo)
        {
            // This part was sent twice. The next part is already on its way.
            return;
        }

        if (promise.CoveredUpTo < promise.Last)
        {
            Prepare(voter);
            return;
        }

        voter.HasPromised = true;
        BecomeLeaderIfPromised();
    }

    private void StartPreVote()
    {
        if (_behind > _acceptor.ChosenUpTo)
        {
            _onBehind(_behind);
        }

        HasAskedForVotes = true;
        Role = NodeRole.PreCandidate;
        _timeoutTicks = ElectionTicks();
        _ballot = NextBallot();
        _round = new VoterRound(_acceptor.Configurations.Current, Slot.None);
        _round.Grant(_options.Self);
        foreach (var voter in _round.Voters)
        {
            if (voter.Id != _options.Self)
            {
                _send(voter.Id, new PreVote(_ballot, _acceptor.ChosenUpTo));
            }
        }

        if (_round.IsGranted)
        {
            Campaign();
        }
    }

    /// <summary>
    /// L3: whether this replica should lead instead, because the other one is far behind and would first have to execute many entries. This holds for a limited time, because the
    /// other replica may be the only one that can win.
    /// </summary>
    private bool ShouldLeadInstead(PreVote preVote, bool isBusy) =>
        CanLead && !isBusy && preVote.ChosenUpTo.Number + _options.ExecutionLagSlotsMax < _acceptor.ChosenUpTo.Number
        && _silenceTicks < _options.ElectionTicksMin + (RivalWaitElections * _options.ElectionTicksMax);

    private Ballot NextBallot() => new(Math.Max(_roundSeen, _acceptor.Promised.Round) + 1, _options.Self);

    private int ElectionTicks() => Backoff.Factor * _random.Next(_options.ElectionTicksMin, _options.ElectionTicksMax);

    /// <summary>
    /// Asks a voter for the next part of its promise. A voter that has sent everything is asked too: while it hears from the candidate it starts no election.
    /// </summary>
    private void Prepare(VoterRound.Voter voter)
    {
        if (voter.Id == _options.Self)
        {
            return;
        }

        // A large part takes time, and a second request would send it twice. This replica estimates the size from its own log. If the estimate is too low, the wait doubles each time.
        var ticks = _options.GetTransferTicks(_acceptor.CountPromiseBytes(voter.Next));
        _timeoutTicks = Math.Max(_timeoutTicks, _options.ElectionTicksMin + ticks);
        voter.TicksToRetry = (_options.ResendTicks + ticks) << voter.Tries;
        voter.Tries = voter.HasPromised ? 0 : Math.Min(voter.Tries + 1, RetryDoublingsMax);
        _send(voter.Id, new Prepare(_ballot, voter.Next));
    }

    /// <summary>Keeps the entry of the highest ballot for each slot. No other one can have been chosen.</summary>
    private void Adopt(in AcceptedEntry entry)
    {
        if (!_adoptedEntries.TryGetValue(entry.Slot, out var known) || known.Ballot < entry.Ballot)
        {
            _adoptedEntries[entry.Slot] = entry;
        }
    }

    private void BecomeLeaderIfPromised()
    {
        if (!_round.IsPromised)
        {
            return;
        }

        if (_round.Configuration == _acceptor.Configurations.Current)
        {
            Role = NodeRole.Leader;
        }
        else
        {
            // A7: a snapshot has brought another configuration, so these voters no longer decide.
            BecomeFollower();
        }
    }
}
