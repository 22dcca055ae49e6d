using System.Security.Cryptography;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Placement;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Drives the <see cref="PaxosNode"/> of one replica. Each turn decodes a message, runs a step of the node, and gives its effects to the
/// <see cref="EffectRunner"/>. The grain is reentrant, because state changes only in these synchronous steps.
/// </summary>
/// <param name="local">The replicas of this silo.</param>
/// <param name="silos">The addresses of the silos.</param>
/// <param name="groups">The connections to the other groups.</param>
/// <param name="ticker">The silo's timer.</param>
/// <param name="clock">The time for entries. Safety does not depend on it.</param>
/// <param name="levels">The levels that the silos have agreed to.</param>
/// <param name="formation">Logs which nodes new groups wait for.</param>
[GrainType(ReplicaKey.LogGrainType), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant, KeepAlive, Immovable]
internal sealed partial class PaxosLogGrain(LocalReplicas local, SiloMap silos, GroupClient groups, Ticker ticker, TimeProvider clock, AgreedLevels levels, FormationMonitor formation)
    : SiloOnlyGrain, IPaxosLogGrain
{
    /// <summary>The ticks over which the first elections of a silo's groups are spread, at least. Elections at the same time disturb each other.</summary>
    private const int FirstElectionTicksMin = 8;

    /// <summary>The milliseconds that each group adds to that time.</summary>
    private const int ElectionMs = 6;

    private readonly PendingReplies _pending = new();
    private GroupPlan _group = null!;
    private ReplicaPlan? _planned;
    private IReplicaGrain? _executor;
    private ExecutionQueue? _execution;

    // Null before the journal has been read, and after the replica has stopped.
    private PaxosNode? _node;
    private EffectRunner? _runner;
    private PeerLinks? _peers;
    private OutboxSender? _outboxes;
    private DueSender? _due;
    private SnapshotScheduler? _snapshots;
    private MemberChanges? _members;
    private LevelRaiser? _levelRaiser;
    private LeaderCheck? _leaderCheck;
    private LeaderPlacement? _placement;
    private Action? _tick;

    /// <summary>Whether this silo has no replica of the group. It may get one.</summary>
    private bool _isAbsent;

    /// <summary>Whether this silo is a member of the group, but has lost its disk.</summary>
    private bool _isLost;

    /// <summary>Whether the disk has no data of the group, and this silo asks the others whether the group exists.</summary>
    private bool _isNew;
    private string? _stopped;
    private bool _isServing;
    private bool _isFormed;

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        (_group, _planned) = local.ClaimLog(this.GetPrimaryKeyString());
        _pending.Group = _group.Id.Name;

        // Calls do not wait while the replica reads a long journal: it answers that it does not lead.
        _ = StartAsync();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        Stop();
        if (_tick is not null)
        {
            ticker.Remove(_tick);
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task<GroupReply> ProposeAsync(byte[] batch) =>
        _execution?.KeptBytes >= local.Options.KeptBytesMax && !ReplicatedMachine.IsChannelBatch(batch)
            ? AdmissionControl.ProposeAsync(batch, AwaitAsync, ProposeNowAsync, TimeSpan.FromMilliseconds(local.Options.RepetitionPatienceMs))
            : ProposeNowAsync(batch);

    /// <inheritdoc/>
    public Task<GroupReply> ReadAsync(byte[] batch) =>
        SubmitAsync(batch, static (node, token, _, _) => node.Read(token));

    /// <inheritdoc/>
    public Task DeliverAsync(int from, string node, byte[] message)
    {
        if (_node is null)
        {
            return Task.CompletedTask;
        }

        try
        {
            if (_peers!.Accept(from, node))
            {
                _node.Receive(new ReplicaId(from), MessageCodec.Read(message));
                _runner!.Run();
            }
        }
        catch (WireFormatException)
        {
            GrainMeter.MessagesMalformed.Add();
        }
        catch (Exception cause)
        {
            Fail(cause);
        }

        return Task.CompletedTask;
    }

    private Task<GroupReply> ProposeNowAsync(byte[] batch) => SubmitAsync(batch, static (node, token, batch, now) => node.Propose(token, batch, now));

    private Task<GroupReply> SubmitAsync(byte[] batch, Action<PaxosNode, long, byte[], HostTime> step)
    {
        if (_node is null)
        {
            return Task.FromResult(GroupReply.NotLeader(null));
        }

        if (_pending.Bytes + batch.Length > local.Options.OpenBytesMax)
        {
            return Task.FromResult(GroupReply.Overloaded);
        }

        var answer = _pending.AddAsync(batch, out var token, CallTrace.StartBatch(_pending.Group));
        try
        {
            step(_node, token, batch, Now());
            _runner!.Run();
        }
        catch (Exception cause)
        {
            Fail(cause);
        }

        return answer;
    }

    private async Task StartAsync()
    {
        try
        {
            var records = await LongWork.RunAsync(() => local.GetJournal(_group).Recover(_group.Id));
            await local.Admitted;
            if (PaxosNode.ReadOwner(records) is { } owner)
            {
                await RunAsync(owner.Id, owner.IsWitness, records, ticket: null);
            }
            else
            {
                await FormAsync();
            }
        }
        catch (Exception cause)
        {
            Fail(cause);
        }
    }

    /// <summary>Creates and starts the replica of this silo.</summary>
    private async Task RunAsync(ReplicaId self, bool isWitness, IReadOnlyList<JournalRecord> records, JoinTicket? ticket)
    {
        try
        {
            var journal = local.GetJournal(_group);
            var node = await LongWork.RunAsync(() => new PaxosNode(MakeOptions(self, FindSnapshot()) with { IsWitness = isWitness, JoinTicket = ticket }, records));
            node.Executed(isWitness ? new Slot(long.MaxValue) : Slot.None);
            _executor = isWitness ? null : GrainFactory.GetGrain<IReplicaGrain>(this.GetPrimaryKeyString());
            _outboxes = new OutboxSender(_executor!, groups, batch => _ = ProposeNowAsync(batch), clock);
            _execution = new ExecutionQueue(_executor!, _pending, OnExecuted, Fail) { ReadTimeMs = () => node.GetTimeMs(Now()) };
            _due = new DueSender(
                nowMs => _executor!.PackDueAsync(nowMs),
                (command, retention, limit) => groups.SendOnceAsync(_group.Id, command, retention, limit),
                () => _isServing && ReferenceEquals(node, _node) && node.TimeMs >= _execution.DueAtMs ? node.TimeMs : null,
                clock);
            _peers = new PeerLinks(node, _group.Id, local.Silo, silos, GrainFactory, clock);
            _snapshots = new SnapshotScheduler(node, _group, local, _executor, () => _execution.AppliedUpTo, StepOwn, clock);
            var transfer = new SnapshotTransfer(_group, local, _peers, StepOwn, _snapshots.Request);
            _runner = new EffectRunner(node, _group.Id, journal, _peers, _execution, transfer, _pending, Fail);
            _leaderCheck = new LeaderCheck(_peers, GetHeartbeatLimit(), replica => StepOwn(node => node.Suspect(replica)));
            _placement = new LeaderPlacement(_group.Id, node, local.Leaders, _peers, successor => _ = HandOverAsync(successor, PlacementLimit));
            _members = new MemberChanges(node, _group, GrainFactory, _pending, StepOwn, Now);
            _levelRaiser = new LevelRaiser(node, _group, levels, _pending, StepOwn, Now);
            _node = node;
            _tick ??= ticker.AddTurns(Tick);

            void OnExecuted(IReadOnlyList<(GroupId To, long Oldest, long Newest)> outgoing)
            {
                node.Executed(new Slot(_execution!.AppliedUpTo));
                _outboxes.Update(outgoing);
            }

            // Work of an earlier replica in this silo must not reach this one.
            void StepOwn(Action<PaxosNode> step)
            {
                if (ReferenceEquals(node, _node))
                {
                    Step(step);
                }
            }
        }
        catch (Exception cause)
        {
            Fail(cause);
        }
    }

    private void Tick()
    {
        Step(node =>
        {
            node.Tick(Now());
            _snapshots!.Tick();
        });
        Step(node =>
        {
            ReportLeadership(node.Status);
            if (!_isFormed)
            {
                CheckFormation(node);
            }

            _leaderCheck!.Tick(node.Status);
            _placement!.Tick(node.Status);
            _outboxes!.Tick(_isServing);
            _execution!.Tick();
            _due!.Tick();
            _members!.Tick();
            _levelRaiser!.Tick();
            local.Cuts.Expire();
        });
    }

    /// <summary>Runs a step of the node and performs its effects, unless the replica has stopped.</summary>
    private void Step(Action<PaxosNode> step)
    {
        if (_node is not null)
        {
            try
            {
                step(_node);
                _runner!.Run();
            }
            catch (Exception cause)
            {
                Fail(cause);
            }
        }
    }

    /// <summary>Reports if this replica has begun or ceased to serve as leader.</summary>
    private void ReportLeadership(in NodeStatus status)
    {
        if (status.IsServing != _isServing)
        {
            _isServing = status.IsServing;
            local.ReportLeadership(_group.Id, status.Promised.ToString(), _isServing);
        }
    }

    /// <summary>Stops this replica until the process restarts: its journal has failed, or an invariant is broken. The others go on.</summary>
    private void Fail(Exception cause)
    {
        var isFirst = _stopped is null;
        _stopped ??= cause.Message;
        Stop();
        if (isFirst)
        {
            local.ReportStop(_group.Id, cause);
        }
    }

    private void Stop()
    {
        _stopped ??= "its silo is stopping";
        _node = null;
        _runner?.Stop();
        _placement?.End();
        _members?.End();
        _pending.AbandonAll();
    }

    private StoredSnapshot? FindSnapshot()
    {
        var found = local.GetSnapshots(_group).Find(_group.Id);
        if (found is { } snapshot)
        {
            local.Snapshots.Note(snapshot);
        }

        return found;
    }

    private NodeOptions MakeOptions(ReplicaId self, StoredSnapshot? snapshot) => new()
    {
        Cluster = local.Options.Cluster,
        Group = _group.Id,
        Self = self,
        Members = [.. _group.Replicas.Select(static replica => new Member(replica.Id, replica.IsWitness, IsLearner: false, replica.Node))],
        Incarnation = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)),
        Seed = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)),
        HeartbeatTicks = local.Options.HeartbeatTicks,
        ElectionTicksMin = local.Options.ElectionTicksMin,
        ElectionTicksMax = local.Options.ElectionTicksMax,
        ResendTicks = local.Options.ResendTicks,
        FirstElectionTicksMax = FirstElectionTicks,
        FirstElectionDelayTicks = FirstElectionTicks * _group.Replicas.Count(replica => !replica.IsWitness && string.CompareOrdinal(replica.Node, local.Silo) < 0),
        NewestMachineVersion = _group.Machine.Definition is { IsPartOfPlatform: false } machine ? machine.Version : int.MaxValue,
        RetainedBytesMax = Math.Min(local.Options.RetainedLogBytes, local.Options.RetainedLogsBytes / local.Groups.Count),
        Snapshot = snapshot is { } newest ? local.GetSnapshots(_group).ReadStart(newest) : null,
    };

    // The replicas on the first node by name stand for election first. So the leaders are together from the start, and LeaderPlacement moves none.
    private int FirstElectionTicks => Math.Max(FirstElectionTicksMin, local.Groups.Count * ElectionMs / local.Options.TickMs);

    // A heartbeat may be late by two ticks.
    private TimeSpan GetHeartbeatLimit() => TimeSpan.FromMilliseconds((local.Options.HeartbeatTicks + 2) * local.Options.TickMs);

    private HostTime Now() => new(clock.GetUtcNow().ToUnixTimeMilliseconds(), (long)clock.GetElapsedTime(0).TotalMilliseconds);

    private static string GetRoleName(NodeRole role) => role switch
    {
        NodeRole.Forming => "forming",
        NodeRole.Follower => "follower",
        NodeRole.PreCandidate => "pre-candidate",
        NodeRole.Candidate => "candidate",
        NodeRole.Leader => "leader",
        NodeRole.Learner => "learner",
        NodeRole.Removed => "removed",
        _ => "outcast",
    };
}
