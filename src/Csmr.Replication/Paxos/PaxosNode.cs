using Csmr.Replication.Ports;

namespace Csmr.Replication.Paxos;

/// <summary>
/// One replica of a Multi-Paxos group (acceptor, learner, and proposer when it leads) as pure code: each method is one
/// step, and the resulting work appears in <see cref="Effects"/>. No clock, thread, task, file or network. Not thread-safe:
/// one step at a time. The host handles the effects of a step before it starts the next one.
/// </summary>
public sealed partial class PaxosNode : ILogNode
{
    private readonly Recorder _recorder;
    private readonly Acceptor _acceptor;
    private readonly Formation _formation;
    private readonly Election _election;
    private readonly SnapshotFetcher _snapshotFetcher;
    private readonly CatchUpPause _catchUp = new();
    private Leadership? _leadership;
    private ReplicaId? _leader;
    private readonly GroupClock _clock = new();
    private Slot _delivered;
    private bool _isRemoved;

    /// <summary>Reads which replica a disk belongs to.</summary>
    /// <param name="recovered">The disk's records.</param>
    /// <returns>The replica, and whether it is a witness; null for a new disk.</returns>
    public static (ReplicaId Id, bool IsWitness)? ReadOwner(IReadOnlyList<JournalRecord> recovered) => Formation.ReadOwner(recovered);

    /// <summary>Makes a node from the records of its disk.</summary>
    /// <param name="options">The node's options.</param>
    /// <param name="recovered">All durable records, in order; empty for a new disk.</param>
    /// <exception cref="InvalidOperationException">The disk is another replica's.</exception>
    public PaxosNode(NodeOptions options, IReadOnlyList<JournalRecord> recovered)
    {
        Options = options;
        _recorder = new Recorder(Effects);
        _acceptor = new Acceptor(options, _recorder, _clock, Send);
        _formation = new Formation(options, _recorder, Send);
        _snapshotFetcher = new SnapshotFetcher(options, _acceptor.Configurations, Effects, Send, FindFirstUsefulSlot);
        _election = new Election(options, _acceptor, Send, NeedSnapshot);
        foreach (var record in recovered)
        {
            _formation.Recover(record);
            _acceptor.Recover(record);
        }

        _acceptor.FinishRecovery();
        if (_formation.MustJoin)
        {
            _formation.Join();
            Compact(_acceptor.Base, _acceptor.Configurations.GetAfter(_acceptor.Base));
        }

        _formation.FinishRecovery();
        if (options.Snapshot is { } snapshot && _formation.IsMember)
        {
            StartFromSnapshot(snapshot);
        }

        _election.CanLead = CanLead;
    }

    /// <summary>The node's options.</summary>
    public NodeOptions Options { get; }

    /// <summary>The work that the host has to do. The host clears it.</summary>
    public Effects Effects { get; } = new();

    /// <summary>The node's role, leader and progress.</summary>
    public NodeStatus Status => new(
        Role,
        _acceptor.Promised,
        _leadership is not null ? Options.Self : _leader,
        _leadership is { IsServing: true, IsHandingOver: false } && _executed >= _leadership.FirstOwnSlot,
        _acceptor.Log.Last,
        _acceptor.ChosenUpTo,
        _acceptor.Freshness.AsOfMs);

    /// <summary>The newest configuration that this node knows as chosen.</summary>
    public GroupConfiguration Configuration => _acceptor.Configurations.Current;

    /// <summary>The data with which a new replica joins; null while the group is not formed.</summary>
    public JoinTicket? Ticket => _formation.IsMember ? _formation.Ticket : null;

    /// <summary>The members that have not answered yet. The group is formed when all have.</summary>
    public IReadOnlyList<ReplicaId> MissingMembers => _formation.MissingMembers;

    /// <summary>This node's estimate of the group's time, in milliseconds; 0 while it knows none.</summary>
    public long TimeMs => _clock.EstimateMs;

    private bool CanLead => !Options.IsWitness && !LacksState && IsVoter;

    private bool IsVoter => !_isRemoved && Configuration.IsVoter(Options.Self);

    private NodeRole Role => _formation.HasLostDisk ? NodeRole.DiskLost
        : !_formation.IsMember ? NodeRole.Forming
        : _isRemoved ? NodeRole.Removed
        : IsVoter ? _election.Role : NodeRole.Learner;

    /// <summary>One tick has passed. After a restart, the first tick also delivers the entries that are already known as chosen.</summary>
    /// <param name="now">The host's clocks: used for stamps only, never for safety.</param>
    public void Tick(HostTime now)
    {
        _clock.SetHostTime(now);
        _formation.OnTick();
        if (_formation.IsMember)
        {
            if (HasLostSnapshot)
            {
                NeedSnapshot(_acceptor.Log.Base);
            }

            _snapshotFetcher.OnTick();
            _election.OnTick(isBusy: IsFarBehind);
            if (_leadership is not null && !_leadership.OnTick())
            {
                _election.BecomeFollower();
            }
        }

        Advance();
        Trim();
    }

    /// <summary>A message has arrived.</summary>
    /// <param name="from">The sender.</param>
    /// <param name="message">The message.</param>
    public void Receive(ReplicaId from, Message message)
    {
        if (from.Ordinal < 0 || from == Options.Self)
        {
            return;
        }

        switch (message)
        {
            case Hello hello:
                _formation.OnHello(from, hello);
                break;
            case AgreedTo agreed:
                _formation.OnAgreedTo(from, agreed);
                break;
            case FormedBy formed:
                _formation.OnFormedBy(formed);
                break;
            default:
                if (_formation.IsMember)
                {
                    Dispatch(from, message);
                }

                break;
        }

        Advance();
    }

    /// <summary>Proposes a batch of commands. It ends in <see cref="Effects.Deliveries"/> or in <see cref="Effects.GivenUp"/>.</summary>
    /// <param name="token">The host's name for it, unique while it is open, over reads too.</param>
    /// <param name="proposal">A packed batch of commands; not to be changed afterwards.</param>
    /// <param name="now">The host's clocks.</param>
    public void Propose(long token, ReadOnlyMemory<byte> proposal, HostTime now)
    {
        _clock.SetHostTime(now);
        if (_leadership is null)
        {
            Effects.GivenUp.Add(new GivenUp(token, GivenUpReason.NotLeader));
            return;
        }

        _leadership.Propose(token, proposal);
        Advance();
    }

    /// <summary>
    /// Proposes another configuration. It ends in <see cref="Effects.Deliveries"/>, with its token, when it holds, or in
    /// <see cref="Effects.GivenUp"/>.
    /// </summary>
    /// <param name="token">The host's name for it, unique while it is open.</param>
    /// <param name="next">The next configuration, made from <see cref="Configuration"/>.</param>
    /// <param name="now">The host's clocks.</param>
    /// <returns>The reason why the change is refused; null if it is proposed.</returns>
    public string? Change(long token, GroupConfiguration next, HostTime now)
    {
        _clock.SetHostTime(now);
        var reason = _leadership is null ? "this replica does not lead" : _leadership.Change(token, next);
        Advance();
        return reason;
    }

    /// <summary>Starts a linearizable read. It ends in <see cref="Effects.ReadyReads"/> or in <see cref="Effects.GivenUp"/>.</summary>
    /// <param name="token">The host's name for it.</param>
    public void Read(long token)
    {
        if (_leadership is null)
        {
            Effects.GivenUp.Add(new GivenUp(token, GivenUpReason.NotLeader));
            return;
        }

        _leadership.Read(token);
        Advance();
    }

    /// <summary>All records up to a number are durable.</summary>
    /// <param name="recordsUpTo">The number, from <see cref="Effects.RecordsUpTo"/>. Calls may come late and out of order.</param>
    public void Persisted(long recordsUpTo)
    {
        _recorder.Persisted(recordsUpTo);
        _formation.OnDurable();
        _acceptor.OnDurable();
        _election.OnDurable();
        Advance();
        _leadership?.OnDurable();
        Advance();
    }

    /// <summary>
    /// The host has noticed that a replica's process may have ended, for example by a refused connection. If that replica leads, this node does not wait for the
    /// whole election time. This is a hint that only makes failover faster. A wrong hint costs one election at most (L2).
    /// </summary>
    /// <param name="replica">The replica.</param>
    public void Suspect(ReplicaId replica)
    {
        if (_leadership is null && _leader == replica)
        {
            _election.OnLeaderSuspected();
        }
    }

    private void Dispatch(ReplicaId from, Message message)
    {
        switch (message)
        {
            case PreVote preVote:
                _election.OnPreVote(from, preVote, isBusy: IsFarBehind);
                break;
            case PreVoteReply reply:
                _election.OnPreVoteReply(from, reply);
                break;
            case Prepare prepare when prepare.Ballot.Leader == from:
                OnPrepare(from, prepare);
                break;
            case Promise promise:
                _election.OnPromise(from, promise);
                break;
            case Accept accept when accept.Ballot.Leader == from:
                OnAccept(from, accept);
                break;
            case Accepted accepted when accepted.Ballot == _leadership?.Ballot:
                _leadership.OnAccepted(from, accepted);
                break;
            case Reject reject:
                OnReject(reject);
                break;
            case Truncated truncated when truncated.Ballot == _acceptor.Promised && truncated.Ballot.Leader == from:
                if (truncated.Base > _acceptor.ChosenUpTo)
                {
                    NeedSnapshot(truncated.Base);
                }

                break;
            case Removed removed when _election.HasAskedForVotes && (removed.Number > Configuration.Number || Configuration.Find(Options.Self) is null):
                // Ids are never reused, so a removed member never becomes a member again. If this replica has not asked for votes yet, or joined later, the message was meant for
                // an earlier replica on this node.
                _isRemoved = true;
                break;
            case SnapshotAsk ask:
                Effects.SnapshotReads.Add(new SnapshotRead(from, ask));
                break;
            case SnapshotPart part:
                _snapshotFetcher.OnPart(from, part);
                break;
            case TakeOver takeOver when takeOver.Ballot == _acceptor.Promised && takeOver.Ballot.Leader == from && !IsFarBehind:
                _election.Campaign();
                break;
            default:
                // The message is late: its ballot is over.
                break;
        }
    }

    private void OnPrepare(ReplicaId from, Prepare prepare)
    {
        _election.OnBallotSeen(prepare.Ballot);
        if (prepare.Ballot >= _acceptor.Promised)
        {
            // L2: this includes requests for a further part of the promise.
            _leader = prepare.Ballot == _acceptor.Promised ? _leader : null;
            _election.OnLeaderHeard();
        }

        _acceptor.OnPrepare(from, prepare);
    }

    private void OnAccept(ReplicaId from, Accept accept)
    {
        _election.OnBallotSeen(accept.Ballot);
        if (accept.Ballot >= _acceptor.Promised)
        {
            // No other replica uses this leader's ballot, so the message can only depose a lower one.
            Invariant.Require(accept.Ballot != _leadership?.Ballot, "A1");
            _leader = from;
            _election.OnLeaderHeard(accept.Bytes);
            _clock.OnLeaderTime(accept.Ballot, accept.TimeMs);
        }

        _acceptor.OnAccept(from, _catchUp.Filter(accept, _acceptor.ChosenUpTo));
    }

    private void OnReject(Reject reject)
    {
        _election.OnBallotSeen(reject.Promised);
        if (reject.Ballot == _election.Ballot && reject.Promised > reject.Ballot && _election.Role is NodeRole.Candidate or NodeRole.Leader)
        {
            _election.BecomeFollower();
        }
    }

    /// <summary>Starts or ends the leadership after a change of role, then delivers newly chosen entries.</summary>
    private void Advance()
    {
        _election.CanLead = CanLead;
        var isOver = _leadership is { IsOver: true };
        if (isOver || (!_election.CanLead && _election.Role != NodeRole.Follower))
        {
            _election.BecomeFollower();
        }

        if (_leadership is not null && _election.Role != NodeRole.Leader)
        {
            _leadership.End();
            _leadership = null;
            _leader = null;
        }
        else if (_leadership is null && _election.Role == NodeRole.Leader)
        {
            _clock.BeginLeading(_election.PromisedTimeMs, FindNewestTimeMs());
            _leadership = new Leadership(Options, _acceptor, _election, _clock, Effects, Send);
        }

        for (; !LacksState && _delivered < _acceptor.ChosenUpTo; _delivered = _delivered.Next)
        {
            Deliver(_delivered.Next);
        }

        _acceptor.Freshness.Reach(Options.IsWitness ? Slot.None : _delivered);
        if (_snapshotFetcher.IsActive && !LacksState)
        {
            // A witness executes nothing. It needs the snapshot itself.
            _snapshotFetcher.OnReached(Options.IsWitness ? _acceptor.Base : _delivered);
        }

        if (isOver)
        {
            // A7: the voters of the new configuration are asked in a new ballot.
            _election.Campaign();
        }
    }

    /// <summary>Finds the newest entry time in the log, in the promises of the quorum, and in the snapshot that this replica started from.</summary>
    private long FindNewestTimeMs()
    {
        var newest = Options.Snapshot?.TimeMs ?? 0;
        if (_acceptor.Log.Last > _acceptor.Log.Base)
        {
            newest = Math.Max(newest, Entry.Read(_acceptor.Log.GetEntry(_acceptor.Log.Last)).TimeMs);
        }

        return _election.AdoptedEntries.Count == 0 ? newest : Math.Max(newest, Entry.Read(_election.AdoptedEntries[_election.AdoptedEntries.Keys.Max()].Entry).TimeMs);
    }

    private void Deliver(Slot slot)
    {
        var tokens = _leadership?.TakeTokens(slot) ?? [];
        if (!Options.IsWitness)
        {
            Effects.Deliveries.Add(new Delivery(slot, Entry.Read(_acceptor.Log.GetEntry(slot)), tokens));
        }
    }

    private void Send(ReplicaId to, Message message)
    {
        if (message is Promise promise)
        {
            // L2: the candidate sends nothing else while it receives this message.
            _election.ExtendTimeout(promise.Bytes);
        }

        Effects.Messages.Add(new Envelope(to, message));
    }
}
