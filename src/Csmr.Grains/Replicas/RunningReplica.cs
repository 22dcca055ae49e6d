using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Builds;
using Csmr.Grains.Replicas.Hangs;
using Csmr.Grains.Replicas.Lanes;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Drives the <see cref="ILogNode"/> of one replica: each call runs a step of the node, and gives its effects to the
/// <see cref="EffectRunner"/>. Work that ends after <see cref="Stop"/> has no effect. Used within the log grain's turns only.
/// </summary>
internal sealed partial class RunningReplica
{
    private static readonly TimeSpan PlacementLimit = TimeSpan.FromMilliseconds(200);

    // A witness never calls it.
    private readonly IReplicaGrain _executor;
    private readonly GroupPlan _group;
    private readonly ReplicaFormation _formation;
    private readonly LocalReplicas _local;
    private readonly LocalStorage _shared;
    private readonly ReplicaReports _reports;
    private readonly TimeProvider _clock;
    private readonly Action<Exception> _fail;
    private readonly PendingReplies _pending;
    private readonly ExecutionQueue _execution;
    private readonly PeerLinks _peers;
    private readonly ReplicaPace _pace;
    private readonly LeaderHandOver _handOver;
    private readonly EffectRunner _runner;
    private readonly LeaderCheck _leaderCheck;
    private readonly LeaderPlacement _placement;
    private readonly MemberChanges _members;
    private readonly LeaderDuties _duties;
    private readonly BuildWatch? _builds;
    private readonly LaneLog? _laneLog;
    private readonly ReadGuard _reads;
    private readonly long _reset;
    private bool _isServing;

    public RunningReplica(
        ILogNode node, IReplicaGrain executor, GroupPlan group, ReplicaFormation formation, Ticker.Duty ticks, ReplicaServices services,
        Action<Exception> fail)
    {
        Node = node;
        _executor = executor;
        _group = group;
        _formation = formation;
        _local = services.Local;
        _shared = services.Storage;
        _reports = services.Reports;
        _clock = services.Clock;
        _fail = fail;
        _reset = _local.Formed.GetLastReset(group.Id);
        _laneLog = group.Lanes > 1 ? new LaneLog(group.Id, group.Lanes, _reports) : null;
        node.Executed(IsWitness ? new Slot(long.MaxValue) : Slot.None);
        _pending = new PendingReplies(group.Id.Name, _clock);
        _execution = new ExecutionQueue(executor, _pending, OnExecuted, fail, _clock)
        {
            ReadTimeMs = () => node.GetTimeMs(Now()),
            DropState = () => Step(static node => node.DropState()),
            IsWrong = IsWrong,
            FindShortage = FindShortage,
        };
        Waits = new ReplicaWaits(_execution, _pending, () => AnswersFromState, _clock);
        _peers = new PeerLinks(node, group.Id, _local.Silo, services.Silos, services.Grains, _clock);
        _pace = new ReplicaPace(node, ticks, _local.Idle, _peers, Now);
        _handOver = new LeaderHandOver(_pace, _pending, _local, Step, _clock);
        var leaders = services.Groups[group.Id].Leaders;
        Trust = new TrustGuard(node, _execution, leaders, _handOver, _clock);
        Hangs = new HangWatch(group.Id, node, _execution, _handOver, _local, _reports.HangLog, services.Grains, _clock);
        _reads = new ReadGuard(() => Hangs.LongCalls, _clock);
        var builds = IsWitness ? null : _shared.FindBuilds(group);
        _builds = builds is null ? null : new BuildWatch(group, builds, node.Status.Last, _execution, leaders, _reports, Step, _clock);
        Storage = new ReplicaStorage(
            node, group, _shared, _reports, IsWitness ? null : executor, _execution, _peers, Hangs, _builds, Trust.MaySend, Step, _clock);
        _runner = new EffectRunner(
            node, group.Id, _shared.GetJournal(group), _peers, _execution, Storage.Transfer, Storage.CatchUp, _pending, fail);

        // A heartbeat may be late by two ticks.
        var heartbeatLimit = TimeSpan.FromMilliseconds((_local.Options.HeartbeatTicks + 2) * _local.Options.TickMs);
        _leaderCheck = new LeaderCheck(_peers, heartbeatLimit, replica => Step(node => node.Suspect(replica)));
        _placement = new LeaderPlacement(
            group.Id, node, _local.Leaders, _shared.Verifications, _peers, next => _ = _handOver.RunAsync(next, PlacementLimit), _clock)
        {
            Gathers = !_local.SpreadsLeaders,
            CannotLead = CannotLead,
        };
        _members = new MemberChanges(node, group, _peers, services.Grains, _pending, Step, Now, _reset);
        _duties = CreateDuties(services, builds);
    }

    public ILogNode Node { get; }

    public HangWatch Hangs { get; }

    public ReplicaWaits Waits { get; }

    public TrustGuard Trust { get; }

    public ReplicaStorage Storage { get; }

    public bool IsStopped { get; private set; }

    /// <summary>
    /// Whether the replica is a member, as far as it knows. A removed replica learns of its removal when it asks for votes. A replica that
    /// waits for the formation of its group does not count: the request for a new one comes from the formed group.
    /// </summary>
    public bool IsInGroup => Node.Status.Role switch
    {
        NodeRole.Removed or NodeRole.DiskLost => false,
        NodeRole.Forming => Node.Options.JoinTicket is not null,
        _ => Node.FindMember(Node.Options.Self) is not null,
    };

    /// <summary>The time since the last message of a leader; zero while the replica is idle; null if it knows no leader.</summary>
    public TimeSpan? LeaderSilence => Node.Status.Leader is not { } leader ? null
        : leader == Node.Options.Self || _pace.IsIdle ? TimeSpan.Zero
        : _peers.GetSilence(leader);

    public string RoleName => RoleNames.Of(Node.Status.Role);

    private bool IsWitness => Node.Options.IsWitness;

    private bool OnlyVotes => Hangs.Own is not null || Trust.IsWrong;

    private bool AnswersFromState =>
        !IsStopped && !IsWitness && !_local.IsStopping && _execution.MissingBuild is null && !OnlyVotes && !AwaitsReset;

    // M12: until the last step of its reset, the group knows neither its channels nor which of its keys were moved.
    private bool AwaitsReset => _execution.LastReset < _reset;

    // Work that counts ticks, or that must not wait for a beat.
    private bool HasWork =>
        _pending.Bytes > 0 || _execution.HasWork || Storage.HasWork || _members.HasWork
        || (_isServing && (_duties.HasWork || _placement.WantsMove)) || Hangs.LongCalls.Length > 0 || Trust.IsWrong;

    public void Wake() => _pace.Wake();

    public Task<GroupReply> ProposeAsync(byte[] batch) =>
        Trust.Refuses(batch) ? Task.FromResult(GroupReply.Overloaded)
        : ReplicatedMachine.IsChannelBatch(batch) ? ProposeNowAsync(batch)
        : _shared.Places.ProposeAsync(_group.Family, batch, () => _isServing && Storage.IsBehind, AdmitAsync);

    public Task<GroupReply> ReadAsync(byte[] batch) =>
        _reads.ReadAsync(batch, isStale: false, allowed => SubmitAsync(allowed, static (node, token, _, _) => node.Read(token)));

    public void Deliver(int from, string node, byte[] message)
    {
        try
        {
            if (_peers.Accept(from, node))
            {
                _pace.Receive(new ReplicaId(from), MessageCodec.Read(message));
                _runner.Run();
            }
        }
        catch (WireFormatException)
        {
            GrainMeter.MessagesMalformed.Add();
        }
        catch (Exception cause)
        {
            _fail(cause);
        }
    }

    public Task<GroupReply> ReadStaleAsync(byte[] batch, int ageMsMax) =>
        _reads.ReadAsync(batch, isStale: true, allowed => ReadOwnStateAsync(allowed, ageMsMax));

    private async Task<GroupReply> ReadOwnStateAsync(byte[] batch, int ageMsMax)
    {
        if (!AnswersFromState)
        {
            return GroupReply.NotLeader(null);
        }

        _pace.Wake();
        if (Node.AgeMs(Now()) is not { } ageMs || ageMs > ageMsMax)
        {
            return GroupReply.TooOld;
        }

        if (_pending.Bytes + batch.Length > _local.Options.OpenBytesMax)
        {
            return GroupReply.Overloaded;
        }

        var answer = _pending.AddAsync(batch, out var token, CallTrace.StartBatch(_pending.Group));
        _execution.AddReads([token]);
        _execution.SendNext();
        return await answer with { AgeMs = ageMs };
    }

    public async Task<MovedEntry[]> ListMovedAsync() => IsWitness ? [] : [.. (await _executor.PendingAsync(0)).Moved];

    /// <summary>Describes the replica; null if it has stopped meanwhile.</summary>
    public async Task<ReplicaStatus?> DescribeAsync(bool withDigest)
    {
        var digest = withDigest && !IsWitness && _execution.MissingBuild is null && Hangs.Own is null
            ? await Storage.ReadDigestAsync(_executor)
            : null;
        return IsStopped ? null : Describe(digest);
    }

    public Task<bool> HandOverAsync(string? to)
    {
        var successor = Node.Configuration.Members.FirstOrDefault(one => one is { IsWitness: false, IsLearner: false } && one.Node == to);
        var isPossible = to is null || (successor is not null && !CannotLead(to));
        return isPossible ? _handOver.RunAsync(successor?.Id, LeaderHandOver.Limit) : Task.FromResult(false);
    }

    public void PinLeader(string leader)
    {
        _pace.Wake();
        _placement.Pin(leader);
        if (leader == _local.Silo)
        {
            _peers.Broadcast(peer => _ = peer.PinLeaderAsync(leader));
        }
    }

    public async Task<ChangeReply> ChangeAsync(MemberChange change)
    {
        _pace.Wake();
        if (change.Removed == Node.Options.Self.Ordinal)
        {
            // A leader cannot remove itself: the next leader does it.
            await HandOverAsync(to: null);
        }

        var reply = await _members.ChangeAsync(change);
        return reply.Outcome == ChangeOutcome.NotLeader ? reply with { Leader = _runner.FindLeaderNode() } : reply;
    }

    /// <summary>Gives the replica a tick, or a beat if it is idle.</summary>
    public void Tick()
    {
        for (var left = _pace.IsIdle ? Node.Options.HeartbeatTicks : 1; left > 0; left--)
        {
            Step(node =>
            {
                node.Tick(Now());
                Storage.Tick(_pace.IsIdle);
            });
            Step(TickParts);
        }

        if (_pace.IsIdle)
        {
            _local.Idle.NoteIdle(_group.Id, Describe(digest: null));
        }
    }

    public void Stop()
    {
        IsStopped = true;
        _duties.Stop();
        _pace.End();
        _runner.Stop();
        _execution.Stop();
        _placement.End();
        _members.End();
        _pending.AbandonAll();
    }

    /// <summary>Stops the replica and empties its state. Afterwards it writes no file.</summary>
    public Task DiscardAsync()
    {
        Stop();
        return Task.WhenAll(Storage.AwaitWritesAsync(), IsWitness ? Task.CompletedTask : _executor.ResetAsync());
    }

    private ReplicaStatus Describe(StatusDigest? digest) => ReplicaStatuses.Of(Node, _group, _shared, _peers) with
    {
        IsLeaving = _local.IsLeaving || _local.IsStopping,
        Code = _duties.Switcher?.Describe(),
        IsServing = Node.Status.IsServing && !AwaitsReset,
        AwaitsReset = Node.Status.IsServing && AwaitsReset,
        PackedSuspicion = Trust.Packed,
        Shortage = FindShortage(),
        LargestRow = _execution.LargestRow,
        Stuck = _duties.Stuck.Stuck,
        Hang = Hangs.Own,
        LongCalls = Hangs.LongCalls,
        Leader = _runner.FindLeaderNode(),
        IsPinned = _placement.IsPinned,
        TimeMs = Node.GetTimeMs(Now()),
        IdleMark = _pace.IsIdle ? _local.Idle.Mark : 0,
        AppliedUpTo = digest?.Slot.Number ?? _execution.AppliedUpTo,
        Digest = digest?.Digest,
        Pending = digest?.Pending,
    };

    private void TickParts(ILogNode node)
    {
        Hangs.Tick();
        Trust.Tick();
        Storage.Room.Tick();
        if (node.Status.IsServing != _isServing)
        {
            _isServing = node.Status.IsServing;
            _reports.ReportLeadership(_group.Id, node.Status.Promised.ToString(), _isServing);
        }

        _laneLog?.Tick(node.Lanes);
        _formation.Tick(node, _peers);
        if (!_pace.IsIdle)
        {
            _leaderCheck.Tick(node);
        }

        _placement.Tick(node.Status);
        _execution.Tick();
        _members.Tick();
        _duties.Tick(_isServing && !IsStopped);
        _builds?.Tick(node);
        _shared.Cuts.Expire();
        _pace.OnTick(HasWork);
    }

    private Task<GroupReply> AdmitAsync(byte[] batch) =>
        _isServing && Storage.Room.Warn(batch) is { } warning ? Task.FromResult(warning)
        : AdmissionControl.FindLacks(Storage.Room, _execution.KeptBytes >= _local.Options.KeptBytesMax) is not Lacks.None and var lacks
            ? AdmissionControl.ProposeAsync(batch, lacks, Waits.AwaitAsync, ProposeNowAsync, _local.Options.RepetitionPatienceMs, _clock)
        : ProposeNowAsync(batch);

    private Task<GroupReply> ProposeNowAsync(byte[] batch) =>
        SubmitAsync(batch, static (node, token, batch, now) => node.Propose(token, batch, now));

    private Task<GroupReply> SubmitAsync(byte[] batch, Action<ILogNode, long, byte[], HostTime> step)
    {
        var isOut = IsStopped || OnlyVotes || (AwaitsReset && !GroupNotice.IsOne(batch));
        if (isOut || _pending.Bytes + batch.Length > _local.Options.OpenBytesMax)
        {
            return Task.FromResult(isOut ? GroupReply.NotLeader(null) : GroupReply.Overloaded);
        }

        var answer = _pending.AddAsync(batch, out var token, CallTrace.StartBatch(_pending.Group));
        try
        {
            _pace.Wake();
            step(Node, token, batch, Now());
            _runner.Run();
        }
        catch (Exception cause)
        {
            _fail(cause);
        }

        return answer;
    }

    private void Step(Action<ILogNode> step)
    {
        try
        {
            if (!IsStopped)
            {
                step(Node);
                _runner.Run();
            }
        }
        catch (Exception cause)
        {
            _fail(cause);
        }
    }

    private void OnExecuted(IReadOnlyList<(GroupId To, long Oldest, long Newest)> outgoing)
    {
        Node.Executed(Trust.Executed);
        _duties.Channels.Update(outgoing);
    }

    private bool IsWrong() => Trust.IsWrong;

    private Shortage? FindShortage() => Storage.Room.Shortage;

    private bool CannotLead(string? node) => Hangs.HangsAt(node) || Trust.IsWrongAt(node);

    private HostTime Now() => new(_clock.GetUtcNow().ToUnixTimeMilliseconds(), (long)_clock.GetElapsedTime(0).TotalMilliseconds);
}
