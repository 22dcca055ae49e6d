using Csmr.Composition.Plans;
using Csmr.Grains.Replicas.Builds;
using Csmr.Grains.Replicas.Hangs;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Grains.Replicas.Tables;
using Csmr.Grains.Routing;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>
/// The parts of a replica that keep its state durable and its log short. The scheduler takes snapshots into the store. A peer that lags
/// gets old entries from the catch-up, or else a snapshot from the transfer. The room tells whether the group can take more data.
/// <para>
/// These parts end with the replica. The store and the journal stay in <see cref="LocalStorage"/>, for the next replica of the group. Used
/// within the log grain's turns only.
/// </para>
/// </summary>
internal sealed class ReplicaStorage
{
    private readonly ILogNode _node;
    private readonly GroupId _group;
    private readonly LocalStorage _shared;
    private readonly ExecutionQueue _execution;
    private readonly HangWatch _hangs;
    private readonly ReplicaStore _store;
    private readonly ReplicaMemory _memory;
    private readonly SnapshotScheduler _snapshots;
    private readonly TimeProvider _clock;

    /// <summary>Creates the parts.</summary>
    /// <param name="executor">The replica grain; null at a witness.</param>
    /// <param name="builds">Null if the replica executes no code of a user.</param>
    /// <param name="maySend">See <see cref="TrustGuard.MaySend"/>.</param>
    /// <param name="step">Runs a step of the node and performs its effects.</param>
    public ReplicaStorage(
        ILogNode node, GroupPlan group, LocalStorage shared, ReplicaReports reports, IReplicaGrain? executor, ExecutionQueue execution,
        PeerLinks peers, HangWatch hangs, BuildWatch? builds, Func<Slot, bool> maySend, Action<Action<ILogNode>> step, TimeProvider clock)
    {
        _node = node;
        _group = group.Id;
        _shared = shared;
        _execution = execution;
        _hangs = hangs;
        _clock = clock;
        _store = shared.GetStore(group);
        _memory = shared.GetMemory(group);
        CatchUp = new JournalCatchUp(node, group, shared, reports, step);
        _snapshots = new SnapshotScheduler(node, group, shared, reports, executor, execution, step, clock)
        {
            Hangs = hangs,
            CatchUp = CatchUp,
            Builds = builds,
        };
        _snapshots.NotePlace();
        Room = new ReplicaRoom(node, shared.Silo, peers, () => _snapshots.Room, clock);
        Transfer = new SnapshotTransfer(group, shared, reports, peers, step, _snapshots.Request, clock) { MaySend = maySend };
    }

    public ReplicaRoom Room { get; }

    public SnapshotTransfer Transfer { get; }

    public JournalCatchUp CatchUp { get; }

    /// <inheritdoc cref="SnapshotScheduler.HasWork"/>
    public bool HasWork => _snapshots.HasWork;

    /// <inheritdoc cref="SnapshotScheduler.IsBehind"/>
    public bool IsBehind => _snapshots.IsBehind;

    /// <summary>Whether the group should drop old answers.</summary>
    /// <remarks>Both marks come before those at which the group refuses new keys. Only a smaller follower may lack room earlier.</remarks>
    public bool HasManyAnswers => _execution.KeptBytes >= _shared.Options.KeptBytesMax / 2
        || _memory.Service.HasManyAnswers
        || Room.Shortage?.Has(Lacks.Keys) == true;

    private bool IsOnDisk => _store.Tables is not null;

    /// <summary>Slows the node down if the replica lags, and takes a snapshot if one is due. It is part of a step of the node.</summary>
    public void Tick(bool isIdle)
    {
        CatchUp.Tick(isBusy: _execution.HasWork || !_snapshots.Taking.IsCompleted);
        _node.NoteLag(_execution.WaitingBytes >= _shared.WaitingBytesMax && IsOnDisk && _hangs.Own is null);
        _snapshots.Tick(isIdle);
    }

    /// <inheritdoc cref="StatusDigest.ReadAsync"/>
    public Task<StatusDigest?> ReadDigestAsync(IReplicaGrain executor)
    {
        var isTooLarge = StatusDigest.IsTooLarge(_shared.Snapshots.FindBytes(_group), IsOnDisk);
        return StatusDigest.ReadAsync(executor, _node, _store.Views, isTooLarge, _clock);
    }

    /// <summary>Completes when the snapshot and the received part that are being written have ended.</summary>
    public Task AwaitWritesAsync() => Task.WhenAll(_snapshots.Taking, Transfer.Writing);
}
