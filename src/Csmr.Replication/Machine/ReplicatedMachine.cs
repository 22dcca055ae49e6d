using Csmr.Machines;
using Csmr.Replication.Changes;
using Csmr.Replication.Keys;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;
using Csmr.Replication.Verifying;

namespace Csmr.Replication.Machine;

/// <summary>
/// The deterministic layer between a group's log and its state machine: time, sessions, the order of composite operations, then
/// the machine. One instance is one executing replica's state; not thread-safe.
/// </summary>
public sealed class ReplicatedMachine
{
    /// <summary>The format of the snapshots of a group whose keys were never moved.</summary>
    public const byte SnapshotFormat = 3;

    /// <summary>The format of all others.</summary>
    public const byte MovedKeysSnapshotFormat = 4;

    /// <summary>
    /// The size at which a message of answers is full. Requests whose answers have no room are sent again. On a slow
    /// connection a longer message would delay heartbeats until the leader is deposed.
    /// </summary>
    public const int AnswerBytesMax = 2 << 20;

    private readonly MachineFactory _factory;
    private readonly Executor _executor;
    private static readonly CommandReply SendAgain = new(CommandReplyKind.SendAgain, Slot.None, null);

    private readonly SessionLimits _limits;
    private readonly GroupId _group;
    private readonly ICompositeLanguage? _language;
    private readonly WireWriter _writer = new(1024);
    private AppliedConfiguration _configuration = AppliedConfiguration.Initial;
    private SessionTable _sessions;
    private AtomicMulticast _multicast;

    // S10: stays set if an entry has failed in its middle. The host may have asked for a snapshot before it hears of that.
    private bool _isApplying;

    /// <summary>All replicas need the same limits. Without a language, the group executes no composite operations.</summary>
    public ReplicatedMachine(
        IStateMachineType type, MachineSettings settings, SessionLimits? limits = null, GroupId group = default, ICompositeLanguage? language = null)
        : this(new MachineFactory(new MachineBuild("", type, settings)), limits, group, language)
    {
    }

    /// <summary>Creates a machine that executes each entry with the build that the group has at that entry (G1).</summary>
    /// <remarks>If the server lacks that build, a <see cref="MissingBuildException"/> ends the use of the instance.</remarks>
    public ReplicatedMachine(MachineBuild running, GroupId group, ICompositeLanguage? language, IBuilds? builds)
        : this(new MachineFactory(running, builds), limits: null, group, language)
    {
    }

    private ReplicatedMachine(MachineFactory factory, SessionLimits? limits, GroupId group, ICompositeLanguage? language)
    {
        (_factory, _limits, _group, _language) = (factory, limits ?? new SessionLimits(), group, language);
        _executor = new Executor(_factory, group, _limits.RetentionMsMax);
        (_sessions, _multicast) = CreateState();
        _executor.Transfer.CaptureRequests = () => _sessions.Capture(Level).ListRequests();
        _executor.Transfer.FindNextErasureStep = first => _sessions.FindNextErasureStep(first);
    }

    public Slot AppliedUpTo { get; private set; }

    /// <summary>The group's level after the applied slots (<see cref="Levels"/>).</summary>
    public int Level => _configuration.Level;

    /// <summary>The version of its state machine, unless that is part of the platform.</summary>
    public int MachineVersion => _configuration.MachineVersion;

    /// <summary>The build that the group has named; null before it has.</summary>
    public string? Build => _factory.Build;

    /// <summary>The code that executes the next entry.</summary>
    public MachineBuild Code => _factory.Code;

    /// <summary>The entry time: the largest stamp of all applied entries.</summary>
    public long TimeMs { get; private set; }

    /// <summary>The memory that long answers take which are kept for repetitions, in bytes.</summary>
    public long KeptBytes => _sessions.LongBytes;

    /// <summary>The memory that pending composite operations take, and commands that wait for them, in bytes.</summary>
    public long PendingBytes => _multicast.PendingBytes;

    /// <inheritdoc cref="StateProof"/>
    public StateProof Proof { get; private set; } = new(isProven: true);

    public Suspicion Suspicion { get; private set; } = Suspicion.None;

    /// <summary>The number of commands that met a defect of the state machine.</summary>
    public long Faults => _executor.Faults.Count;

    /// <summary>Called for each exception of the state machine, with the operation. Not part of the replicated state.</summary>
    public Action<string, Exception, string?>? Failed
    {
        get => _executor.Faults.Failed;
        set => _executor.Faults.Failed = value;
    }

    /// <summary>Counts the calls; null if no balancer needs them.</summary>
    public CallCounter? Counter
    {
        get => _executor.Counter;
        set => _executor.Counter = value;
    }

    /// <summary>Called for each update that is rolled back. Not part of the replicated state.</summary>
    internal Action<Invocation>? RolledBack
    {
        get => _executor.RolledBack;
        set => _executor.RolledBack = value;
    }

    internal Executor Executor => _executor;

    internal SessionTable Sessions => _sessions;

    internal AtomicMulticast Multicast => _multicast;

    private ReadExecutor Reads => field ??= new ReadExecutor(_executor);

    internal IEnumerable<SavedState> UndecidedSteps => _multicast.Pending.SelectMany(static call => call.Images);

    /// <summary>
    /// The answers of requests that were answered <see cref="CommandReplyKind.Waiting"/> before and were released by the entry
    /// applied last.
    /// </summary>
    public IReadOnlyList<(RequestId Id, CommandReply Reply)> Released => _multicast.Requests.Released;

    /// <inheritdoc cref="WriteHistory"/>
    public WriteHistory Writes => _executor.Writes;

    /// <summary>The composite operations that this group knows and that are not exposed yet, in the order of arrival.</summary>
    public IEnumerable<PendingComposite> Pending => _multicast.Pending.Select(_multicast.Describe);

    /// <summary>The number of open vote rounds; 0 if no composite operation is pending.</summary>
    public int OpenRounds => _multicast.OpenRounds;

    /// <summary>The number of the last reset that this group has taken part in; 0 for none.</summary>
    public long LastReset => _multicast.LastReset;

    /// <summary>The locations of keys that were moved from or to this group, with their original groups.</summary>
    public IEnumerable<(GroupId OriginalGroup, KeyRangeLocation Range)> KeyRanges => _executor.Locations.All;

    /// <summary>Whether a proposal of an entry holds messages of another group, or a notice (else it holds commands).</summary>
    public static bool IsChannelBatch(ReadOnlyMemory<byte> proposal) =>
        Channels.IsBatch(proposal) || ChannelBundle.IsOne(proposal) || GroupNotice.IsOne(proposal);

    /// <summary>Applies the next chosen entry.</summary>
    /// <param name="slot">Its slot: the one after <see cref="AppliedUpTo"/>.</param>
    /// <param name="replies">
    /// Receives the replies to each proposal: for a batch of commands one packed batch (see <see cref="CommandBatch.ReadReplies"/>), to
    /// a batch of a channel the last received message (see <see cref="ReadReceived"/>); null if no reply is needed.
    /// </param>
    public void Apply(Slot slot, Entry entry, List<byte[]>? replies)
    {
        Invariant.Require(slot == AppliedUpTo.Next, "A4");
        _isApplying = true;
        AppliedUpTo = slot;
        TimeMs = Math.Max(TimeMs, entry.TimeMs);
        Writes.BeginEntry();
        if (entry.Configuration is not null)
        {
            Reconfigure(entry);
        }

        _sessions.Expire(TimeMs);
        _multicast.BeginEntry(slot, TimeMs);
        foreach (var proposal in entry.Proposals)
        {
            _writer.Clear();
            if (Channels.IsBatch(proposal))
            {
                Receive(proposal);
            }
            else if (ChannelBundle.IsOne(proposal) && Level >= Replay.BundlesMessages)
            {
                Array.ForEach(ChannelBundle.Unpack(proposal), Receive);
            }
            else if (GroupNotice.IsOne(proposal) && Level >= Replay.GivesCallsUp)
            {
                TakeNotice(proposal);
            }
            else
            {
                BatchRun.Submit(this, ReceivedBatches.UnpackCommands(proposal, Level), replies is null ? null : _writer);
            }

            replies?.Add(_writer.Take());
        }

        _executor.Transfer.EndEntry(_sessions, Writes.Changes);
        Writes.EndEntry(slot, TimeMs);
        _isApplying = false;
    }

    /// <summary>Answers reads on the present state.</summary>
    /// <param name="batch">A batch of <see cref="CommandBatch.WriteReads"/>.</param>
    /// <param name="nowMs">The group's time; 0 if it is unknown. A read must be ordered if its answer has changed by then.</param>
    /// <returns>The packed replies, in order; none if the bytes are no such batch.</returns>
    public byte[] Read(ReadOnlyMemory<byte> batch, long nowMs = 0)
    {
        var last = new ApplyContext(AppliedUpTo, TimeMs, SessionId.None);
        _writer.Clear();
        foreach (var packed in ReceivedBatches.UnpackReads(batch))
        {
            var reply = _writer.Length > AnswerBytesMax ? SendAgain : Reads.Answer(packed, _multicast, last, nowMs);
            CommandBatch.WriteReply(reply, _writer);
        }

        return _writer.Take();
    }

    /// <summary>The state that a waiting call watches: its footprint, or everything if it is a hint.</summary>
    public Footprint GetFootprint(ReadOnlyMemory<byte> invocation) => _executor.GetWatched(invocation);

    /// <inheritdoc cref="DueCalls.FindTime"/>
    public long FindDueTime() => _executor.Due.FindTime();

    /// <inheritdoc cref="DueCalls.MeasureMigration"/>
    public MigrationFigures? MeasureMigration() => _executor.Due.MeasureMigration();

    /// <inheritdoc cref="DueCalls.Pack(long, int, Predicate{byte[]})"/>
    public byte[][] PackDue(long nowMs, int countMax) => _executor.Due.Pack(nowMs, countMax, _multicast.IsBlocked);

    /// <inheritdoc cref="StuckCalls.FindOldestMs"/>
    public long? FindOldestWaitMs() => Level >= Replay.GivesCallsUp ? _multicast.FindOldestWaitMs() : null;

    /// <summary>Finds the arrival of the oldest one of <see cref="Pending"/>; null if there is none.</summary>
    public long? FindOldestPendingMs() => _multicast.IsIdle ? null : _multicast.Pending.FirstOrDefault()?.SinceMs;

    /// <summary>Finds the state of a request.</summary>
    /// <returns>Its answer, or <see cref="CommandReplyKind.Waiting"/>; null if the request is unknown.</returns>
    public CommandReply? Find(RequestId id) => _multicast.Requests.Find(id);

    /// <summary>
    /// Finds the state of a request for a caller that was told to wait for it. A restore does not supersede this answer (R3): the caller
    /// asked before the restore was answered, so its call may stand in front of it. Asking changes no replicated state.
    /// </summary>
    /// <returns>Its answer, or <see cref="CommandReplyKind.Waiting"/>; null if the request is unknown.</returns>
    public CommandReply? FindAwaited(RequestId id) => _multicast.Requests.FindAwaited(id);

    /// <summary>Lists the groups with unacknowledged messages, with the numbers of the oldest and the newest one.</summary>
    public void ListOutgoing(List<(GroupId To, long Oldest, long Newest)> into) => _multicast.Channels.ListOutgoing(into);

    /// <summary>Takes the state cuts made since the last call (R1). They are not part of the replicated state: each replica has its own.</summary>
    public IReadOnlyList<StateCut> TakeCuts() => Take(_executor.Transfer.Cuts);

    /// <summary>Takes the ids of the verifications since the last call (<see cref="TransferOperations.Verify"/>).</summary>
    public IReadOnlyList<string> TakeVerifications() => Take(_executor.Transfer.Verifications);

    /// <summary>Packs messages to another group, as a proposal for that group's log.</summary>
    /// <param name="after">The number of the last message that it is known to have received.</param>
    /// <param name="bytesMax">Bytes of messages, at most (a larger one goes alone).</param>
    public byte[] PackOutgoing(GroupId to, long after, int bytesMax) => _multicast.Channels.Pack(to, after, bytesMax);

    /// <summary>Packs, as a proposal for this group's own log, that another group has received messages of a channel.</summary>
    /// <param name="upTo">The number of the last message that it has received.</param>
    public static byte[] PackReceived(GroupId by, long upTo) => Channels.PackReceived(by, upTo);

    /// <summary>Reads the reply to a proposal of <see cref="PackOutgoing"/>.</summary>
    /// <returns>The number of the last message that the group has received.</returns>
    /// <exception cref="WireFormatException">The bytes are no such reply.</exception>
    public static long ReadReceived(ReadOnlyMemory<byte> reply)
    {
        var reader = new WireReader(reply);
        var received = reader.Number();
        reader.End();
        return received;
    }

    /// <summary>
    /// Captures the whole replicated state, to be written by another thread. The cost is that of writing the operations in
    /// the order and the messages in channels. Sessions are copied when they change. The machine decides how its own
    /// state is captured (<see cref="IStateMachine.Capture"/>).
    /// </summary>
    /// <returns>The state: the same bytes at every replica that has applied the same slots.</returns>
    public MachineView Capture() => Capture(static machine => machine.Capture());

    /// <summary>Captures the keys, to be read by another thread.</summary>
    public KeySurvey SurveyKeys() => new(_group, _executor.Locations, Counter);

    /// <summary>Captures the figures of its queues. Any thread may enumerate them.</summary>
    public IEnumerable<QueueFigures> CaptureFigures(long nowMs) => _executor.Locations.CaptureFigures(nowMs).SelectMany(static one => one);

    /// <summary>Replaces the whole state by a captured one.</summary>
    /// <param name="snapshot">The output of <see cref="MachineView.Write"/>.</param>
    /// <exception cref="WireFormatException">The bytes are no snapshot of such a machine. The instance must not be used again.</exception>
    public void Restore(ReadOnlyMemory<byte> snapshot) => Restore(new WireReader(snapshot));

    /// <summary>The same for a snapshot of any size, of which only a piece is in memory at a time.</summary>
    public void Restore(Stream snapshot, int pieceBytes = WireSource.UsualPieceBytes) =>
        Restore(new WireReader(new StreamSource(snapshot, pieceBytes)));

    /// <summary>A digest of the whole replicated state: equal at equal applied slots on all replicas (A4).</summary>
    public ulong Digest() => Capture().Digest();

    internal MachineView Capture(Func<IStateMachine, IStateView> capture)
    {
        Invariant.Require(!_isApplying, "S10");
        var writer = new WireWriter(1024);
        _multicast.Snapshot(writer, Level);
        var head = new ViewHead(AppliedUpTo, TimeMs, _configuration.Packed) { Level = Level, Build = Build };
        head = head with { Identity = _executor.Transfer.Identity, Suspicion = Suspicion };
        var staged = _executor.Transfer.Capture(capture);
        var own = capture(_executor.Locations.OwnMachine);
        return new MachineView(head, _sessions.Capture(Level), writer, staged, _executor.Locations.Capture(capture), own);
    }

    internal void Restore(WireReader reader)
    {
        var head = ViewHead.Read(ref reader);
        _configuration = AppliedConfiguration.Read(head.Configuration);
        _factory.Use(head.Build);
        _factory.Raise(Level, MachineVersion, _configuration.Secret);
        (_sessions, _multicast) = CreateState();
        this.NoteLevel();
        _sessions.Restore(ref reader, Level);
        _multicast.Restore(ref reader, Level);
        _executor.Restore(ref reader, head.HasKeyLocations);
        (AppliedUpTo, TimeMs, _executor.Transfer.Identity) = (head.Slot, head.TimeMs, head.Identity);
        Suspicion = head.Suspicion;
        Writes.Restart(AppliedUpTo, TimeMs);
        Proof = new StateProof(isProven: false);
    }

    private static T[] Take<T>(List<T> made)
    {
        T[] taken = [.. made];
        made.Clear();
        return taken;
    }

    private (SessionTable Sessions, AtomicMulticast Multicast) CreateState()
    {
        var sessions = new SessionTable(_limits) { Group = _group, Level = Level };
        return (sessions, new AtomicMulticast(_group, _executor, sessions, _language));
    }

    /// <summary>V1: the level at the slot decides the behaviour of all replicas, whatever newer levels their programs know.</summary>
    private void Reconfigure(Entry entry)
    {
        var before = _factory.Version;
        _configuration = _configuration.After(entry);
        _factory.Raise(Level, MachineVersion, _configuration.Secret);
        _sessions.Level = Level;
        _executor.Raise(before);
        this.NoteLevel();
    }

    private void TakeNotice(ReadOnlyMemory<byte> proposal)
    {
        switch (ReceivedBatches.UnpackNotice(proposal))
        {
            case Suspicion found:
                Suspicion = Suspicion.Apply(found, AppliedUpTo);
                _writer.VarUInt((ulong)AppliedUpTo.Number);
                break;
            case { } notice:
                _multicast.Take(notice, _writer);
                break;
        }
    }

    private void Receive(ReadOnlyMemory<byte> proposal)
    {
        try
        {
            _writer.VarUInt((ulong)_multicast.Receive(proposal));
        }
        catch (WireFormatException)
        {
            // Only a defect of another group's replica can cause this. Nothing of the batch was taken.
            _writer.VarUInt(0);
        }
    }
}
