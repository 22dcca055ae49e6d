using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Lanes;

/// <summary>
/// One replica of a group whose log has several leaders. Each lane is a <see cref="PaxosNode"/>, and slot r of all lanes is round r, as in
/// Mencius (Mao, Junqueira and Marzullo, 2008). The host sees one log with a slot for each round, and the first lane's leader as the
/// leader. The rules are O1 to O5 of docs/inside/invariants.md.
/// </summary>
public sealed partial class LanedNode : ILogNode
{
    private readonly int _count;
    private readonly List<Lane> _lanes = [];
    private readonly Queue<(long Number, Lane Lane, long RecordsUpTo)> _unflushed = [];
    private readonly LaneLeaders _leaders;
    private readonly SharedFetch _fetch;
    private readonly SnapshotStart? _startedFrom;
    private ILookup<byte, JournalRecord>? _recovered;
    private RoundMerger? _merger;
    private Slot _executed = new(long.MaxValue);
    private bool _hasJoined;

    /// <summary>Makes a node from the records of its disk, which name their lanes (<see cref="LaneRecords"/>).</summary>
    public LanedNode(NodeOptions options, int lanes, IReadOnlyList<JournalRecord> recovered)
    {
        (Options, _count, _recovered) = (options, lanes, recovered.ToLookup(static record => record.Lane));
        (_leaders, _fetch) = (new LaneLeaders(_lanes, options), new SharedFetch(options));
        AddLane(options.JoinTicket);
        _startedFrom = First.Ticket is null ? null : options.Snapshot;
        Advance();
    }

    public NodeOptions Options { get; }

    public Effects Effects { get; } = new();

    public NodeStatus Status
    {
        get
        {
            var (status, self) = (First.Status, Options.Self);
            foreach (var lane in _lanes)
            {
                var other = lane.Node.Status;
                var isStillMember = other.Role != NodeRole.Removed && lane.Node.Configuration.Find(self) is not null;
                status = status with
                {
                    Role = status.Role == NodeRole.Removed && isStillMember ? NodeRole.Follower : status.Role,
                    Last = other.Last > status.Last ? other.Last : status.Last,
                    ChosenUpTo = other.ChosenUpTo < status.ChosenUpTo ? other.ChosenUpTo : status.ChosenUpTo,
                };
            }

            return status with
            {
                Role = _hasJoined || status.Role == NodeRole.DiskLost ? status.Role : NodeRole.Forming,
                IsServing = status.IsServing && !_leaders.IsCutOffFrom(_lanes.Count),
                AsOfMs = _merger?.AsOfMs ?? 0,
            };
        }
    }

    public IReadOnlyList<NodeStatus> Lanes => [.. _lanes.Select(static lane => lane.Node.Status)];

    public GroupConfiguration Configuration => First.Configuration;

    public GroupConfiguration InForce => Options.IsWitness || _merger is null ? Configuration : _merger.Configuration;

    public bool IsChanging => !LaneMembers.AreEqual(Configurations);

    public JoinTicket? Ticket => First.Ticket;

    public IReadOnlyList<ReplicaId> MissingMembers => First.MissingMembers;

    public long TimeMs => _lanes.Max(static lane => lane.Node.TimeMs);

    private PaxosNode First => _lanes[0].Node;

    private GroupConfiguration[] Configurations => [.. _lanes.Select(static lane => lane.Node.Configuration)];

    public Member? FindMember(ReplicaId id) => Configurations.Select(lane => lane.Find(id)).FirstOrDefault(static one => one is not null);

    public void Tick(HostTime now)
    {
        foreach (var lane in _lanes)
        {
            lane.Node.TrimLimit = _merger?.Merged ?? Slot.None;
            lane.Tick(GetTime(lane, now));
            if (lane.IsLeading && LaneMembers.FindNext(lane.Node.Configuration, Configuration) is { } next)
            {
                // If the lane refuses, the next tick tries again.
                _ = lane.Node.Change(Lane.NoToken, next, GetTime(lane, now));
            }
        }

        _leaders.Tick();
        _fetch.Tick();
        Advance();
    }

    public void Receive(ReplicaId from, Message message)
    {
        if (message is not LaneMessage ofLane)
        {
            ReceiveSnapshot(from, message);
        }
        else if (ofLane.Lane < _lanes.Count && !(ofLane.Content is PreVoteReply { IsGranted: true } && _leaders.IsCutOffFrom(ofLane.Lane)))
        {
            _leaders.OnMessage(from, ofLane);
            _lanes[ofLane.Lane].Receive(from, ofLane.Content);
        }

        Advance();
    }

    /// <summary>Proposes in the shortest lane that this replica leads.</summary>
    public void Propose(long token, ReadOnlyMemory<byte> proposal, HostTime now)
    {
        var lane = _lanes.Where(static lane => lane.TakesProposals).MinBy(static lane => lane.Node.Status.Last) ?? _lanes[0];
        lane.Node.Propose(token, proposal, GetTime(lane, now));
        Advance();
    }

    public string? Change(long token, GroupConfiguration next, HostTime now)
    {
        var reason = LaneMembers.MayChange(Configurations, next)
            ? First.Change(token, next, now)
            : "the last change has not reached all lanes: try again when it has";
        Advance();
        return reason;
    }

    /// <summary>Starts a linearizable read. The first lane alone confirms it (O2).</summary>
    public void Read(long token)
    {
        First.Read(token);
        Advance();
    }

    public void Persisted(long recordsUpTo)
    {
        while (_unflushed.TryPeek(out var first) && first.Number <= recordsUpTo)
        {
            first.Lane.Node.Persisted(_unflushed.Dequeue().RecordsUpTo);
        }

        Advance();
    }

    public void Executed(Slot upTo)
    {
        _executed = upTo;
        TellExecuted();
    }

    public void Suspect(ReplicaId replica) => _lanes.ForEach(lane => lane.Node.Suspect(replica));

    /// <summary>Hands the first lane to a replica. Without one, it hands over all lanes.</summary>
    public void HandOver(ReplicaId? to = null)
    {
        if (to is null)
        {
            _leaders.Retire();
            _lanes.ForEach(static lane => lane.HandOver(to: null));
        }
        else
        {
            _lanes[0].HandOver(to);
        }

        Advance();
    }

    public bool CancelHandOver() => _lanes.ConvertAll(static lane => lane.CancelHandOver())[0];

    public void SaveChosenSlot() => StepAll(static node => node.SaveChosenSlot());

    public long? AgeMs(HostTime now) => _merger is { AsOfMs: > 0 } ? First.AgeMs(now) + First.Status.AsOfMs - _merger.AsOfMs : null;

    public long GetTimeMs(HostTime now) => _lanes.Max(lane => lane.Node.GetTimeMs(GetTime(lane, now)));

    // The other lanes take the first one's time for the wall clock. So a wrong clock at their leaders does not move the group's time.
    private HostTime GetTime(Lane lane, HostTime now) =>
        lane.Number > 0 && First.GetTimeMs(now) is > 0 and var groupMs ? now with { WallMs = groupMs } : now;

    private void AddLane(JoinTicket? ticket)
    {
        var number = (byte)_lanes.Count;
        var options = Options with
        {
            // The disk stores this name, so it is refused with another number of lanes.
            Group = new GroupId($"{Options.Group} in {_count} lanes"),
            JoinTicket = ticket,
            Seed = Options.Seed ^ (number * 0x9E3779B97F4A7C15),
            LagSlotsMax = 0,
            RetainedBytesMax = Options.RetainedBytesMax / _count,
            Snapshot = Options.Snapshot is { } snapshot ? GetStart(snapshot, number) : null,
        };
        _lanes.Add(new Lane(number, new PaxosNode(options, [.. _recovered![number]])));
    }

    // Only the first lane is formed. The others join with its ticket, because they share its disk.
    private void JoinLanes()
    {
        if (_merger is null && First.Ticket is { } ticket)
        {
            while (_lanes.Count < _count)
            {
                AddLane(ticket);
            }

            (_merger, _recovered) = (new RoundMerger(_count, ticket.Configuration), null);
        }

        _hasJoined = _merger is not null && _lanes.TrueForAll(static lane => lane.Node.Ticket is not null);
        if (_hasJoined && _startedFrom is { } snapshot)
        {
            StartFrom(snapshot);
        }
    }

    private void StepAll(Action<PaxosNode> step)
    {
        _lanes.ForEach(lane => step(lane.Node));
        Advance();
    }

    private void Advance()
    {
        if (!_hasJoined)
        {
            JoinLanes();
        }

        do
        {
            _lanes.ForEach(TakeEffects);
            var round = _lanes.Max(static lane => lane.LastRound);
            foreach (var lane in _lanes)
            {
                lane.Fill(round);
                lane.TellChosen();
            }
        }
        while (_lanes.Exists(static lane => !lane.Node.Effects.IsEmpty));

        _merger?.NoteAge(First.Status);
        _merger?.Deliver(Effects);
        TellExecuted();
    }

    // L3 counts only the whole rounds that wait. If a lane that waits for another one counted as busy, it might never get a leader.
    private void TellExecuted()
    {
        var lag = Math.Max(Options.ExecutionLagSlotsMax, (_merger?.Merged.Number ?? 0) - _executed.Number);
        foreach (var lane in _lanes)
        {
            lane.Node.Executed(new Slot(Math.Max(_executed.Number, lane.Node.Status.ChosenUpTo.Number - lag)));
        }
    }

    private void TakeEffects(Lane lane)
    {
        var effects = lane.Node.Effects;
        if (effects.IsEmpty)
        {
            return;
        }

        if (effects.Records.Count > 0)
        {
            effects.Records.ForEach(record => Effects.Records.Add(record with { Lane = lane.Number }));
            _unflushed.Enqueue((++Effects.RecordsUpTo, lane, effects.RecordsUpTo));
            Effects.Base = effects.Base > Effects.Base ? effects.Base : Effects.Base;
        }

        effects.Messages.ForEach(envelope => Send(lane, envelope));
        Effects.SnapshotReads.AddRange(effects.SnapshotReads);
        Effects.SnapshotWrites.AddRange(effects.SnapshotWrites);
        effects.JournalReads.ForEach(read => Effects.JournalReads.Add(read with { Lane = lane.Number }));
        _fetch.IsWriting |= effects.SnapshotWrites.Count > 0;
        effects.Deliveries.ForEach(delivery => _merger!.Add(lane.Number, delivery));
        foreach (var token in effects.ReadyReads.Where(static token => token != Lane.NoToken))
        {
            _merger!.AddRead(token, lane.Node.Status.ChosenUpTo);
        }

        Effects.GivenUp.AddRange(effects.GivenUp.Where(static givenUp => givenUp.Token != Lane.NoToken));
        effects.Clear();
    }

    private void Send(Lane lane, Envelope envelope)
    {
        if (envelope.Message is SnapshotAsk)
        {
            if (_hasJoined && _fetch.MayAsk(lane))
            {
                Effects.Messages.Add(envelope);
            }
        }
        else if (!(envelope.Message is Accept && _leaders.IsCutOffFrom(lane.Number)))
        {
            Effects.Messages.Add(envelope with { Message = new LaneMessage(lane.Number, _leaders.TakesLanes, envelope.Message) });
        }
    }
}
