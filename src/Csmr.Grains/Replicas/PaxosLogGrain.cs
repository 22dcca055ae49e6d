using System.Security.Cryptography;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Lanes;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Placement;

namespace Csmr.Grains.Replicas;

/// <summary>
/// The address of a group at one silo. It starts, replaces and stops the <see cref="RunningReplica"/> there, and passes calls to it.
/// The grain is reentrant, because state changes only in synchronous steps. Safety does not depend on the clock.
/// </summary>
[GrainType(ReplicaKey.LogGrainType), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant, KeepAlive, Immovable]
internal sealed class PaxosLogGrain(
    LocalReplicas local, LocalStorage storage, ReplicaReports reports, ReplicaServices services, Ticker ticker, FormationMonitor monitor,
    TimeProvider clock) : SiloOnlyGrain, IPaxosLogGrain
{
    // Elections at the same time disturb each other. So the first ones of a silo's groups are spread, and each group adds to that time.
    private const int FirstElectionTicksMin = 8;
    private const int ElectionMsPerGroup = 6;

    private static readonly TimeSpan RemovalLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstWriteLimit = TimeSpan.FromSeconds(2);
    private static readonly Task<GroupReply> NotLeader = Task.FromResult(GroupReply.NotLeader(null));

    private GroupPlan _group = null!;
    private ReplicaFormation _formation = null!;
    private ReplicaRemoval _removal = null!;

    // The last replica that was started here. It may have stopped.
    private RunningReplica? _replica;
    private Ticker.Duty? _tick;
    private Action? _free;
    private string? _stopped;

    private RunningReplica? Running => _replica is { IsStopped: false } ? _replica : null;

    // The replicas on the first node by name stand first. So the leaders are together from the start, and LeaderPlacement moves none.
    private int FirstElectionTicks => Math.Max(FirstElectionTicksMin, local.Groups.Count * ElectionMsPerGroup / local.Options.TickMs);

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        (_group, var planned) = local.ClaimLog(this.GetPrimaryKeyString());
        _formation = new ReplicaFormation(_group, planned, local, monitor, services.Silos, GrainFactory, clock);
        _removal = new ReplicaRemoval(_group, storage, reports, services.Groups[_group.Id].Leaders, GrainFactory, clock);

        // Calls do not wait while the replica reads a long journal: it answers that it does not lead.
        _ = GuardAsync(StartAsync);
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _stopped ??= "its server is stopping";
        _replica?.Stop();
        if (_tick is not null)
        {
            ticker.Remove(_tick);
        }

        return Task.CompletedTask;
    }

    public Task<GroupReply> ProposeAsync(byte[] batch) => Running?.ProposeAsync(batch) ?? NotLeader;

    public Task<GroupReply> ReadAsync(byte[] batch) => Running?.ReadAsync(batch) ?? NotLeader;

    public Task<GroupReply> ReadStaleAsync(byte[] batch, int ageMsMax) => Running?.ReadStaleAsync(batch, ageMsMax) ?? NotLeader;

    public Task<GroupReply> AwaitAsync(byte[] ids) => Running?.Waits.AwaitAsync(ids) ?? NotLeader;

    public Task<GroupReply> WatchAsync(byte[] watch) => Running?.Waits.WatchAsync(watch, null, CancellationToken.None) ?? NotLeader;

    public Task<GroupReply> AwaitTurnAsync(byte[] watch, long waitedMs, CancellationToken gone) =>
        Running?.Waits.WatchAsync(watch, waitedMs, gone) ?? NotLeader;

    public Task DeliverAsync(int from, string node, byte[] message)
    {
        Running?.Deliver(from, node, message);
        return Task.CompletedTask;
    }

    public Task WakeAsync()
    {
        Running?.Wake();
        return Task.CompletedTask;
    }

    public Task NoteLongCallsAsync(string node, LongCall[] calls)
    {
        Running?.Hangs.Note(node, calls);
        return WakeAsync();
    }

    public async Task<ReplicaStatus> StatusAsync(bool withDigest)
    {
        var status = Running is { } replica ? await replica.DescribeAsync(withDigest) : null;
        status ??= new ReplicaStatus { Role = _formation.GetRole(isStopped: _stopped is not null), Stopped = _stopped };
        return status with
        {
            AwaitedNodes = _formation.MissingNodes,
            WasFormed = local.Formed.Contains(_group.Id),
            LastReset = local.Formed.GetLastReset(_group.Id),
        };
    }

    public Task<MovedEntry[]> ListMovedAsync() => _replica?.ListMovedAsync() ?? Task.FromResult<MovedEntry[]>([]);

    public Task<bool> HandOverAsync(string? to) => Running?.HandOverAsync(to) ?? Task.FromResult(to is null);

    public Task NoteShortageAsync(string node, Shortage? memory, Shortage? disk)
    {
        _replica?.Storage.Room.NotePeer(node, new RoomReport(memory, disk));
        return Task.CompletedTask;
    }

    public Task PinLeaderAsync(string leader)
    {
        _replica?.PinLeader(leader);
        return Task.CompletedTask;
    }

    public Task<ChangeReply> ChangeAsync(MemberChange change) =>
        Running?.ChangeAsync(change) ?? Task.FromResult(new ChangeReply(ChangeOutcome.NotLeader));

    public Task<CutPart> ReadCutAsync(string id, long part) => _replica is { Trust.IsTrusted: true }
        ? LongWork.RunAsync(() => storage.Cuts.Read(_group.Id, id, part))
        : Task.FromResult(new CutPart(IsKnown: false, null));

    public Task<string?> DigestCutAsync(string id) => LongWork.RunAsync(() => storage.Cuts.Digest(_group.Id, id));

    public Task HoldCutAsync(string id, bool isWanted)
    {
        storage.Cuts.Hold(_group.Id, id, isWanted);
        return Task.CompletedTask;
    }

    public async Task<string?> JoinAsync(int id, bool isWitness, byte[] ticket, long lastReset)
    {
        // A silo that has just started reads its journal first, or asks the others whether the group exists.
        var end = Deadline.After(RemovalLimit, clock);
        await clock.PollWhileAsync(() => Running is null && !_formation.IsAbsent && _stopped is null, end.Left);
        if (Running?.Node.Options is { } own && own.Self.Ordinal == id)
        {
            var kind = own.IsWitness ? "a witness" : "a replica that executes";
            return own.IsWitness == isWitness ? null
                : $"node {local.Silo} has replica {own.Self} of an addition that failed: add {kind} again";
        }

        await clock.PollWhileAsync(() => Running is { IsInGroup: true }, end.Left);
        if (Running is { IsInGroup: true } known)
        {
            return $"node {local.Silo} still has replica {known.Node.Options.Self} of the group ({known.RoleName}), "
                + "which has not heard yet that it was removed: try again";
        }

        if (Running is null && !_formation.IsAbsent)
        {
            var reason = _stopped is null ? " yet: try again" : $": {_stopped}";
            return $"node {local.Silo} has a replica of the group that does not run{reason}";
        }

        _formation.Join();
        await GuardAsync(async () =>
        {
            if (Running is { } removed)
            {
                await _removal.FreeAsync(removed);
            }

            if (lastReset > 0)
            {
                local.Formed.Add([_group.Id], lastReset);
            }

            await RunAsync(new ReplicaId(id), isWitness, [], JoinTicket.Read(ticket));
        });
        await clock.PollWhileAsync(() => Running?.Node.Status.Role is NodeRole.Forming, FirstWriteLimit);
        return Running is { Node.Status.Role: not NodeRole.Forming } ? null
            : $"node {local.Silo} could not write: {_stopped ?? "its disk is slow; try again"}";
    }

    public async Task<string?> EmptyAsync(long reset)
    {
        if (reset <= local.Formed.GetLastReset(_group.Id) || (Running is null && _formation.GetRole(_stopped is not null) == "starting"))
        {
            return "it is starting, or another reset runs";
        }

        local.Formed.Add([_group.Id], reset);
        _formation.Join();
        await (_replica?.DiscardAsync() ?? Task.CompletedTask);
        _replica = null;
        _stopped = null;
        await GuardAsync(_removal.ClearAsync);
        _formation.Leave();
        _tick ??= ticker.AddTurns(Tick);
        return _stopped;
    }

    public Task FormAnewAsync(long reset) =>
        reset == local.Formed.GetLastReset(_group.Id) ? GuardAsync(() => _formation.FormAnewAsync(RunNewAsync)) : Task.CompletedTask;

    private Task RunNewAsync(ReplicaPlan planned) => RunAsync(planned.Id, planned.IsWitness, [], ticket: null);

    private async Task StartAsync()
    {
        var records = await LongWork.RunAsync(() => storage.GetJournal(_group).Recover(_group.Id));
        await local.Admitted;
        if (PaxosNode.ReadOwner(records) is { } owner)
        {
            if (!StopIfReset())
            {
                await RunAsync(owner.Id, owner.IsWitness, records, ticket: null);
            }
        }
        else if (records is [{ Kind: JournalRecordKind.Removed }])
        {
            await _removal.ClearSnapshotsAsync();
            _formation.Leave();
            _tick ??= ticker.AddTurns(Tick);
        }
        else
        {
            await _formation.FormAsync(RunNewAsync);
        }
    }

    private async Task RunAsync(ReplicaId self, bool isWitness, IReadOnlyList<JournalRecord> records, JoinTicket? ticket)
    {
        var node = await LongWork.RunAsync(() => MakeNode(MakeOptions(self, isWitness, ticket), records));
        var executor = GrainFactory.GetGrain<IReplicaGrain>(this.GetPrimaryKeyString());
        _tick ??= ticker.AddTurns(Tick);
        _replica = new RunningReplica(node, executor, _group, _formation, _tick, services, Fail);
    }

    private void Tick()
    {
        if (Running is { } replica && !StopIfReset())
        {
            replica.Tick();
            _removal.Watch(replica, _free ??= () => _ = GuardAsync(FreeAsync));
        }
        else if (_formation.IsRemoved && _stopped is null)
        {
            _ = GuardAsync(_removal.RenewAsync);
        }
    }

    // M12: a lost disk may come back after the reset. A slow server may tell that when the replica runs already.
    private bool StopIfReset()
    {
        var hasMissed = local.HasOutdatedData(_group.Id);
        if (hasMissed)
        {
            Fail(new InvalidDataException(GroupExistence.MissedReset));
        }

        return hasMissed;
    }

    private async Task FreeAsync()
    {
        await _removal.FreeAsync(_replica!);
        _replica = null;
        _formation.Leave();
    }

    private async Task GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception cause)
        {
            Fail(cause);
        }
    }

    /// <summary>Stops this replica until the process restarts: its journal has failed, or an invariant is broken. Others go on.</summary>
    private void Fail(Exception cause)
    {
        var isFirst = _stopped is null;
        _stopped ??= cause.Message;
        _replica?.Stop();
        if (isFirst)
        {
            reports.ReportStop(_group.Id, cause);
        }
    }

    private ILogNode MakeNode(NodeOptions options, IReadOnlyList<JournalRecord> records) =>
        _group.Lanes > 1 ? new LanedNode(options, _group.Lanes, records) : new PaxosNode(options, records);

    private NodeOptions MakeOptions(ReplicaId self, bool isWitness, JoinTicket? ticket) => new()
    {
        Cluster = local.Options.Cluster,
        Group = _group.Id,
        Self = self,
        IsWitness = isWitness,
        JoinTicket = ticket,
        Members = [.. _group.Replicas.Select(static replica => new Member(replica.Id, replica.IsWitness, IsLearner: false, replica.Node))],
        Incarnation = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)),
        Seed = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)),
        HeartbeatTicks = local.Options.HeartbeatTicks,
        ElectionTicksMin = local.Options.ElectionTicksMin,
        ElectionTicksMax = local.Options.ElectionTicksMax,
        ResendTicks = local.Options.ResendTicks,
        FirstElectionTicksMax = FirstElectionTicks,
        FirstElectionDelayTicks =
            FirstElectionTicks * _group.Replicas.Count(one => !one.IsWitness && string.CompareOrdinal(one.Node, local.Silo) < 0),
        NewestMachineVersion = _group.Definition is { IsPartOfPlatform: false } machine ? machine.Version : int.MaxValue,
        RetainedBytesMax = storage.GetRetainedBytesMax(_group),
        ReadsJournal = _group.Durability != Durability.Memory,
        Snapshot = FindSnapshot() is { } newest ? storage.GetStore(_group).ReadStart(newest) : null,
    };

    private StoredSnapshot? FindSnapshot()
    {
        var found = storage.GetStore(_group).FindNewest();
        if (found is { } snapshot)
        {
            storage.Snapshots.Note(snapshot);
        }

        return found;
    }
}
