using Csmr.Changes;
using Csmr.Machines;
using Csmr.Replication.Changes;
using Csmr.Replication.Keys;
using Csmr.Replication.Messages;
using Csmr.Replication.Multicast;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Machine;

/// <summary>
/// Executes packed invocations on a user's state machine. An exception of the machine does not stop the group: it occurs at
/// every replica, so all give the same answer. By the contract of <see cref="IStateMachine.Apply"/> it changed nothing. (If memory runs out in a
/// command, that replica stops.)
/// </summary>
internal sealed partial class Executor
{
    private readonly MachineFactory _factory;
    private readonly GroupId _self;
    private readonly StateTransfer _transfer;
    private readonly KeyMoves _moves;
    private readonly InvocationReader _reader;
    private readonly MachineImages _images;
    private GroupId? _restored;

    /// <summary>Makes an empty executor, which keeps the results of requests for <paramref name="retentionMs"/> at most.</summary>
    public Executor(MachineFactory factory, GroupId self, long retentionMs)
    {
        _factory = factory;
        _self = self;
        Shards = new GroupShards(self, factory);
        Locations = new KeyLocations(self, Shards);
        Faults = new ExecutionFaults(factory);
        _transfer = new StateTransfer(factory, self, Locations);
        _moves = new KeyMoves(self, Locations, retentionMs);
        _reader = new InvocationReader(factory, Shards, self);
        _images = new MachineImages(factory);
        if (!factory.AwaitsBuild)
        {
            Locations.AddShards(factory.Code.Shards.Select(static code => code.Shard));
        }
    }

    public ExecutionFaults Faults { get; }

    /// <summary>Called for each update that is rolled back. Not part of the replicated state.</summary>
    public Action<Invocation>? RolledBack { get; set; }

    /// <summary>Counts what calls have stored in entities. Only its change is the same at every replica.</summary>
    public long WrittenBytes { get; set; }

    public WriteHistory Writes { get; } = new();

    private FollowedKeys Followed => field ??= new(_self, Writes, Locations, _reader, _images);

    public CallCounter? Counter { get; set; }

    /// <summary>Null if no thread looks for calls that hang.</summary>
    public RunningCalls? Running { get; set; }

    public MachineFactory Factory => _factory;

    public GroupId Self => _self;

    public GroupShards Shards { get; }

    public KeyLocations Locations { get; }

    public StateTransfer Transfer => _transfer;

    public MachineImages Images => _images;

    /// <summary>Returns the shard whose state the last call has replaced, once; null if it was no restore.</summary>
    public GroupId? TakeRestored()
    {
        var restored = _restored;
        _restored = null;
        return restored;
    }

    /// <summary>Whether an earlier answer is no longer valid. An example is the answer to a lock request whose lease has ended.</summary>
    public bool HasEnded(ReadOnlyMemory<byte> packed, Outcome answer, long timeMs) =>
        _factory.Level >= Replay.AnswersEnd && !answer.IsNegative && Read(packed, out _) is { } invocation
            && AnswerEnd.Find(invocation.Operation, answer) <= timeMs;

    public Outcome Execute(ReadOnlyMemory<byte> packed, in ApplyContext context, bool isRead)
    {
        var invocation = Read(packed, out var originalGroup);
        var method = FindMethod(packed);
        var shard = _reader.FindShard(packed);
        _reader.Forget();
        if (invocation is null || (isRead && invocation.Operation.Access != OperationAccess.Read))
        {
            return _factory.Definition.IsEntity
                ? Refuse(shard)
                : Outcome.Fault(
                    "bad-invocation",
                    $"Machine '{_factory.Definition.Name}' cannot execute this: the operation or its arguments are unknown to it.");
        }

        // Watches must not change the outcome, since other replicas may have none.
        Outcome outcome;
        try
        {
            // Group operations come first, because they need none of the user's code.
            outcome = IsGroupOperation(invocation) ? ExecuteGroupOperation(invocation, shard, context)
                : _factory.AwaitsBuild ? Refuse(shard)
                : method is null ? Dispatch(packed, invocation, originalGroup, context)
                : this.Run(packed, method, invocation, context);
        }
        catch (Exception exception)
            when (isRead ? exception is not (InvariantBrokenException or IDiskFailure) : Faults.IsAtEveryReplica(exception))
        {
            var key = _factory.Definition.IsEntity ? GetKey(invocation) : null;
            outcome = Faults.Fail(invocation.Operation.Title, exception, key, Shards.FindCode(shard));
        }

        if (!IsGroupOperation(invocation))
        {
            Counter?.Count(originalGroup, invocation, method, packed.Length);
        }
        else
        {
            Prepared?.DropAll();
            if (outcome.IsDone)
            {
                Followed.NoteGroupOperation(invocation, shard, outcome);
            }
        }

        if (Writes.NeedsFootprints && invocation.Operation.HasChanged(outcome))
        {
            var written = method is null ? GetFootprint(packed, invocation, originalGroup) : this.GetFootprint(method, invocation);
            Writes.Add(new StateWrite(written, invocation.Operation.Takes == TakenPart.All));
        }

        return outcome;
    }

    private Outcome Dispatch(ReadOnlyMemory<byte> packed, Invocation invocation, GroupId originalGroup, in ApplyContext context)
    {
        // Lists and hints read all machines of the group, whichever original group they name.
        if (MessageOperations.IsList(invocation))
        {
            return new GroupOutboxes(Locations.Machines).List(invocation);
        }

        if (invocation.Operation.IsHint)
        {
            return ReadHint(invocation, context);
        }

        if (originalGroup == KeyLocations.AllHeld)
        {
            return ApplyToHeld(packed, invocation, context);
        }

        if (Shards.FindCode(originalGroup) is null)
        {
            return Refuse(originalGroup);
        }

        var machine = this.AsksForRemainingKeys(packed, invocation, originalGroup)
            ? Locations.FindMachine(originalGroup)
            : FindMachine(invocation, originalGroup);
        if (machine is null)
        {
            return Outcome.Refused(
                TransferOperations.KeysMoved,
                $"Keys of group '{originalGroup}' live in other groups now, "
                + $"and '{invocation.Operation.Name}' is not about one of them alone.");
        }

        return invocation.Operation.AnswerAsOf(Apply(packed, machine, originalGroup, invocation, context), _factory.Version);
    }

    private Outcome Apply(ReadOnlyMemory<byte> packed, IStateMachine machine, GroupId original, Invocation call, in ApplyContext context)
    {
        using var write = BeginWrite(machine, original);
        var entry = ToEntry(context, original);
        var isDelivery = MessageOperations.Has(call);
        if (Prepared is not null && !isDelivery)
        {
            return Prepared.Apply(packed, machine, call, entry);
        }

        using var running = IndexQuestion.IsAwaited(machine, call) ? null : Running?.Enter(call, packed);
        return isDelivery ? Deliver(machine, call, entry) : machine.Apply(call, entry);
    }

    /// <summary>Notes what a machine stores until the result is disposed of.</summary>
    public MachineWrite BeginWrite(IStateMachine machine, GroupId originalGroup) => new(this, Followed, machine, originalGroup);

    private Outcome Deliver(IStateMachine machine, Invocation step, in ApplyContext context)
    {
        Prepared?.DropAll();
        return new MessageSteps(Faults, machine, context).Execute(step);
    }

    // Entities of two classes may have one key, and must not get the same random numbers.
    public ApplyContext ToEntry(in ApplyContext at, GroupId shard) =>
        _factory.Definition.IsEntity ? _factory.Describe(at, Shards.IsShared ? shard : _self) : at;

    /// <summary>
    /// G5: refuses a call that the build does not know. Before a group has one, its replicas may differ in their classes.
    /// </summary>
    public Outcome Refuse(GroupId shard) =>
        NamedCalls.Refuse(shard != _self && _factory.Level >= Levels.SharesGroups ? shard.Service.ToString() : _factory.Definition.Name);

    private Outcome ApplyToHeld(ReadOnlyMemory<byte> packed, Invocation invocation, ApplyContext context) =>
        GetHeld(packed).Execute(invocation, (machine, originalGroup) => Apply(packed, machine, originalGroup, invocation, context));

    private Outcome ReadHint(Invocation hint, ApplyContext context) =>
        HeldKeys.Join(hint, [.. Locations.Machines.Select(one => one.Machine.Apply(hint, context))]);

    private HeldKeys GetHeld(ReadOnlyMemory<byte> packed) => new(GetStore(packed), _self, Locations);

    private static StoreGroups GetStore(ReadOnlyMemory<byte> packed) => HeldKeysCall.Read(ReservedNames.GetBody(packed))!.Value.Store;

    /// <summary>Answers a follower (<see cref="FollowedKeys.Read"/>).</summary>
    public Outcome ReadChanges(ChangeQuery query, IEnumerable<Composite> undecided, IEnumerable<Footprint> moving)
    {
        try
        {
            return Followed.Read(query, undecided, moving);
        }
        catch (Exception exception) when (exception is not (InvariantBrokenException or IDiskFailure))
        {
            return Faults.Fail(nameof(IFollowableStore.ReadFrom), exception);
        }
    }

    /// <summary>The footprint; nothing if the invocation cannot be executed, everything if the machine cannot tell.</summary>
    public Footprint GetFootprint(ReadOnlyMemory<byte> packed) =>
        Read(packed, out var originalGroup) is { } invocation ? GetFootprint(packed, invocation, originalGroup) : Footprint.None;

    /// <summary>The state whose change may give a call another answer.</summary>
    public Footprint GetWatched(ReadOnlyMemory<byte> packed) =>
        Read(packed, out _) is { Operation.IsHint: true } ? Footprint.Everything : GetFootprint(packed);

    private Footprint GetFootprint(ReadOnlyMemory<byte> packed, Invocation invocation, GroupId originalGroup)
    {
        if (FindMethod(packed) is { } method)
        {
            return this.GetFootprint(method, invocation);
        }

        using var running = Running?.Enter(invocation, packed);
        try
        {
            if (IsGroupOperation(invocation))
            {
                return TransferOperations.IsMove(invocation.Operation.Name)
                    ? Locations.GetFootprint(invocation)
                    : StateTransfer.GetFootprint(invocation);
            }

            // A user's machine may return null although the compiler forbids it. Then it cannot tell.
            var own = MessageOperations.Has(invocation)
                ? MessageOperations.FootprintOf(invocation)
                : FindMachineOfService(packed).FootprintOf(invocation) ?? Footprint.Everything;
            return originalGroup == KeyLocations.AllHeld && Shards.IsShared
                ? Locations.QualifyFootprint(GetStore(packed), own)
                : Locations.QualifyFootprint(originalGroup, own);
        }
        catch (Exception exception) when (Faults.IsAtEveryReplica(exception))
        {
            Faults.Note(invocation.Operation.Name, exception);
            return Footprint.Everything;
        }
    }

    /// <summary>V1: the group has reached another level, and its machine may have another version.</summary>
    public void Raise(int before)
    {
        _reader.Forget();
        Prepared?.DropAll();
        if (_factory.Version == before)
        {
            return;
        }

        if (!_factory.Definition.IsPartOfPlatform)
        {
            // A user's machine may convert its keys and values.
            Writes.Add(StateWrite.Of(new Change(ChangeKind.Lost)));
        }

        foreach (var (_, machine) in Locations.Machines)
        {
            try
            {
                machine.Raise(_factory.Version);
            }
            catch (Exception exception) when (Faults.IsAtEveryReplica(exception))
            {
                Faults.Note(nameof(IStateMachine.Raise), exception);
            }
        }
    }

    /// <summary>Replaces the machine's state, the staged state and the key locations.</summary>
    /// <param name="reader">The reader, positioned at the staged state. The machine's own state comes last.</param>
    /// <exception cref="WireFormatException">The machine does not take the bytes.</exception>
    public void Restore(ref WireReader reader, bool hasLocations)
    {
        try
        {
            _reader.Forget();
            Prepared?.Clear();
            _transfer.Restore(ref reader);
            Locations.Restore(ref reader, hasLocations);
            Locations.OwnMachine.RestoreRest(ref reader);
        }
        catch (Exception exception) when (exception is not (WireFormatException or SnapshotException or IDiskFailure or OutOfMemoryException))
        {
            throw new WireFormatException(
                $"machine '{_factory.Definition.Name}' does not take its snapshot: {exception.GetType().Name}: {exception.Message}");
        }
    }

    private static bool IsGroupOperation(Invocation invocation) => invocation.Operation.Name[0] == '$';

    private Outcome ExecuteGroupOperation(Invocation invocation, GroupId shard, in ApplyContext context)
    {
        if (_moves.TryExecute(invocation, shard, context, _factory.Level) is { } moved)
        {
            return moved;
        }

        if (shard != _self && (!Shards.Has(shard) || Shards.FindCode(shard) is null))
        {
            return Refuse(shard);
        }

        var outcome = _transfer.Execute(invocation, shard, context);
        var isRestore = invocation.Operation.Name == TransferOperations.Commit && outcome.IsDone;
        _restored = isRestore && _factory.Level >= Replay.RestoreEndsAnswers ? shard : null;
        return outcome;
    }

    /// <summary>Finds a machine with the class of a call, whether or not it has the call's keys.</summary>
    public IStateMachine FindMachineOfService(ReadOnlyMemory<byte> packed) =>
        (Shards.IsShared && Shards.FindCode(_reader.FindShard(packed)) is { } code ? Locations.FindMachine(code.Shard) : null)
        ?? Locations.OwnMachine;

    /// <summary>Finds the state machine with all keys of an invocation; null if there is none.</summary>
    private IStateMachine? FindMachine(Invocation invocation, GroupId originalGroup) =>
        Locations.IsEmpty || GetKey(invocation) is not null || !Shards.Has(originalGroup) || Locations.HasAllKeysOf(originalGroup)
            ? Locations.FindMachine(originalGroup)
            : null;

    /// <summary>Null if the invocation has several keys, or none.</summary>
    public static string? GetKey(Invocation invocation) =>
        invocation.Operation.KeyParameters is [var only] && invocation[only] is { IsNull: false } key ? key.ToString() : null;

    public Invocation? Read(ReadOnlyMemory<byte> packed, out GroupId originalGroup) => _reader.Read(packed, out originalGroup);

    /// <inheritdoc cref="InvocationReader.FindShard"/>
    public GroupId FindShard(ReadOnlyMemory<byte> packed) => _reader.FindShard(packed);

    /// <inheritdoc cref="InvocationReader.FindMethod"/>
    public MethodCall? FindMethod(ReadOnlyMemory<byte> packed) => _reader.FindMethod(packed);
}
