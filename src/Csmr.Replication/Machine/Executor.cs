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
/// <param name="retentionMs">The longest time for which results of requests are kept.</param>
internal sealed partial class Executor(MachineFactory factory, GroupId self, long retentionMs)
{
    private readonly StateTransfer _transfer = new(factory);
    private readonly InvocationReader _reader = new(factory, self);
    private IStateMachine _machine = factory.Create();
    private bool _isStateReplaced;

    public ExecutionFaults Faults { get; } = new(factory);

    /// <summary>Called for each update that is rolled back. Not part of the replicated state.</summary>
    public Action<Invocation>? RolledBack { get; set; }

    /// <inheritdoc cref="StateTransfer.Cuts"/>
    public List<StateCut> Cuts => _transfer.Cuts;

    /// <inheritdoc cref="StateTransfer.Verifications"/>
    public List<string> Verifications => _transfer.Verifications;

    /// <inheritdoc cref="StateTransfer.Identity"/>
    public string? Identity
    {
        get => _transfer.Identity;
        set => _transfer.Identity = value;
    }

    /// <summary>Counts what calls have stored in entities. Only its change is the same at every replica.</summary>
    public long WrittenBytes { get; private set; }

    public WriteHistory Writes { get; } = new();

    private FollowedKeys Followed => field ??= new(self, Writes, Locations, _reader, _images);

    public CallCounter? Counter { get; set; }

    /// <summary>Null if no thread looks for calls that hang.</summary>
    public RunningCalls? Running { get; set; }

    public MachineFactory Factory => factory;

    public GroupId Self => self;

    public KeyLocations Locations { get; } = new(self, factory.Create, retentionMs);

    public IStateMachine OwnMachine => _machine;

    public StateTransfer Transfer => _transfer;

    public IEnumerable<(GroupId OriginalGroup, IStateMachine Machine)> Machines => Locations.Received.Prepend((self, _machine));

    /// <summary>Whether a restore has replaced the machine's state since the last call.</summary>
    public bool TakeStateReplaced()
    {
        var isReplaced = _isStateReplaced;
        _isStateReplaced = false;
        return isReplaced;
    }

    /// <summary>Whether an earlier answer is no longer valid. An example is the answer to a lock request whose lease has ended.</summary>
    public bool HasEnded(ReadOnlyMemory<byte> packed, Outcome answer, long timeMs) =>
        factory.Level >= Replay.AnswersEnd && !answer.IsNegative && Read(packed, out _) is { } invocation && AnswerEnd.Find(invocation.Operation, answer) <= timeMs;

    public Outcome Execute(ReadOnlyMemory<byte> packed, in ApplyContext context, bool isRead)
    {
        var invocation = Read(packed, out var originalGroup);
        _reader.Forget();
        if (invocation is null || (isRead && invocation.Operation.Access != OperationAccess.Read))
        {
            return factory.Definition.IsEntity
                ? NamedCalls.Refuse(factory.Definition.Name)
                : Outcome.Fault(
                    "bad-invocation",
                    $"Machine '{factory.Definition.Name}' cannot execute this: the operation or its arguments are unknown to it.");
        }

        // Watches must not change the outcome, since other replicas may have none.
        var outcome = Run(packed, invocation, originalGroup, context, isRead);
        if (!IsGroupOperation(invocation))
        {
            Counter?.Count(originalGroup, invocation, packed.Length);
        }
        else
        {
            Prepared?.DropAll();
            if (outcome.IsDone)
            {
                Followed.NoteGroupOperation(invocation, outcome);
            }
        }

        if (Writes.NeedsFootprints && invocation.Operation.HasChanged(outcome))
        {
            Writes.Add(new StateWrite(GetFootprint(packed, invocation, originalGroup), invocation.Operation.Takes == TakenPart.All));
        }

        return outcome;
    }

    private Outcome Run(ReadOnlyMemory<byte> packed, Invocation invocation, GroupId originalGroup, in ApplyContext context, bool isRead)
    {
        try
        {
            return Dispatch(packed, invocation, originalGroup, context);
        }
        catch (Exception exception)
            when (isRead ? exception is not (InvariantBrokenException or IDiskFailure) : Faults.IsAtEveryReplica(exception))
        {
            return Faults.Fail(invocation.Operation.Title, exception, factory.Definition.IsEntity ? GetKey(invocation) : null);
        }
    }

    private Outcome Dispatch(ReadOnlyMemory<byte> packed, Invocation invocation, GroupId originalGroup, in ApplyContext context)
    {
        // Group operations come first, because they need none of the user's code.
        if (IsGroupOperation(invocation))
        {
            return ExecuteGroupOperation(invocation, context);
        }

        if (factory.AwaitsBuild)
        {
            return NamedCalls.Refuse(factory.Definition.Name);
        }

        // Lists and hints read all machines of the group, whichever original group they name.
        if (MessageOperations.IsList(invocation))
        {
            return new GroupOutboxes(Machines).List(invocation);
        }

        if (invocation.Operation.IsHint)
        {
            return ReadHint(invocation, context);
        }

        if (originalGroup == KeyLocations.AllHeld)
        {
            return ApplyToHeld(packed, invocation, context);
        }

        var machine = this.AsksForRemainingKeys(packed, invocation, originalGroup) ? _machine : FindMachine(invocation, originalGroup);
        if (machine is null)
        {
            return Outcome.Refused(
                TransferOperations.KeysMoved,
                $"Keys of group '{originalGroup}' live in other groups now, "
                + $"and '{invocation.Operation.Name}' is not about one of them alone.");
        }

        return invocation.Operation.AnswerAsOf(Apply(packed, machine, originalGroup, invocation, context), factory.Version);
    }

    private Outcome Apply(ReadOnlyMemory<byte> packed, IStateMachine machine, GroupId original, Invocation call, in ApplyContext context)
    {
        var followed = Followed.Begin(machine);
        var entities = machine as IMethodRunner;
        var writtenBefore = entities?.WrittenBytes;
        try
        {
            var entry = ToEntry(context);
            var isDelivery = MessageOperations.Has(call);
            if (Prepared is not null && !isDelivery)
            {
                return Prepared.Apply(packed, machine, call, entry);
            }

            using var running = IndexQuestion.IsAwaited(machine, call) ? null : Running?.Enter(call, packed);
            return isDelivery ? Deliver(machine, call, entry) : machine.Apply(call, entry);
        }
        finally
        {
            WrittenBytes += entities?.WrittenBytes - writtenBefore ?? 0;
            Followed.End(followed, original);
        }
    }

    private Outcome Deliver(IStateMachine machine, Invocation step, in ApplyContext context)
    {
        Prepared?.DropAll();
        return new MessageSteps(Faults, machine, context).Execute(step);
    }

    public ApplyContext ToEntry(in ApplyContext at) => factory.Definition.IsEntity ? factory.Describe(at, self) : at;

    private Outcome ApplyToHeld(ReadOnlyMemory<byte> packed, Invocation invocation, ApplyContext context) =>
        GetHeld(packed).Execute(invocation, (machine, originalGroup) => Apply(packed, machine, originalGroup, invocation, context));

    private Outcome ReadHint(Invocation hint, ApplyContext context) =>
        HeldKeys.Join(hint, [.. Machines.Select(one => one.Machine.Apply(hint, context))]);

    private HeldKeys GetHeld(ReadOnlyMemory<byte> packed) =>
        new(HeldKeysCall.Read(ReservedNames.GetBody(packed))!.Value.Store, self, _machine, Locations);

    /// <summary>Answers a follower (<see cref="FollowedKeys.Read"/>).</summary>
    public Outcome ReadChanges(ChangeQuery query, IEnumerable<Composite> undecided, IEnumerable<Footprint> moving)
    {
        try
        {
            return Followed.Read(query, _machine, undecided, moving);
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
        using var running = Running?.Enter(invocation, packed);
        try
        {
            // A user's machine may return null although the compiler forbids it. Then it cannot tell.
            return MessageOperations.Has(invocation) ? Locations.QualifyFootprint(originalGroup, MessageOperations.FootprintOf(invocation))
                : !IsGroupOperation(invocation) ? Locations.QualifyFootprint(originalGroup, _machine.FootprintOf(invocation) ?? Footprint.Everything)
                : TransferOperations.IsMove(invocation.Operation.Name) ? Locations.GetFootprint(invocation)
                : StateTransfer.GetFootprint(invocation);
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
        if (factory.Version == before)
        {
            return;
        }

        if (!factory.Definition.IsPartOfPlatform)
        {
            // A user's machine may convert its keys and values.
            Writes.Add(StateWrite.Of(new Change(ChangeKind.Lost)));
        }

        foreach (var machine in Locations.ReceivedMachines.Prepend(_machine))
        {
            try
            {
                machine.Raise(factory.Version);
            }
            catch (Exception exception) when (Faults.IsAtEveryReplica(exception))
            {
                Faults.Note(nameof(IStateMachine.Raise), exception);
            }
        }
    }

    public KeySurvey SurveyKeys() => new(self, _machine, Locations, Counter);

    /// <inheritdoc cref="IMeasuredStateMachine.CaptureFigures"/>
    public IEnumerable<QueueFigures>[] CaptureFigures(long nowMs) =>
        [(_machine as IMeasuredStateMachine)?.CaptureFigures(nowMs) ?? [], .. Locations.CaptureFigures(nowMs)];

    /// <summary>Replaces the machine's state, the staged state and the key locations.</summary>
    /// <param name="reader">The reader, positioned at the staged state. The machine's own state comes last.</param>
    /// <exception cref="WireFormatException">The machine does not take the bytes.</exception>
    public void Restore(ref WireReader reader, bool hasLocations)
    {
        try
        {
            _reader.Forget();
            Prepared?.Clear();
            _machine = factory.Create();
            _transfer.Restore(ref reader);
            Locations.Restore(ref reader, hasLocations);
            _machine.RestoreRest(ref reader);
        }
        catch (Exception exception) when (exception is not (WireFormatException or SnapshotException or IDiskFailure or OutOfMemoryException))
        {
            throw new WireFormatException($"machine '{factory.Definition.Name}' does not take its snapshot: {exception.GetType().Name}: {exception.Message}");
        }
    }

    private static bool IsGroupOperation(Invocation invocation) => invocation.Operation.Name[0] == '$';

    private Outcome ExecuteGroupOperation(Invocation invocation, in ApplyContext context) =>
        Locations.TryExecute(invocation, _machine, context, factory.Level)
        ?? ExecuteTransfer(invocation, context, isCommit: invocation.Operation.Name == TransferOperations.Commit);

    private Outcome ExecuteTransfer(Invocation invocation, in ApplyContext context, bool isCommit)
    {
        var outcome = _transfer.Execute(invocation, context, ref _machine, Locations);
        _isStateReplaced = isCommit && outcome.IsDone && factory.Level >= Replay.RestoreEndsAnswers;
        return outcome;
    }

    /// <summary>Finds the state machine with all keys of an invocation; null if there is none.</summary>
    private IStateMachine? FindMachine(Invocation invocation, GroupId originalGroup) =>
        originalGroup != self ? Locations.FindReceivedMachine(originalGroup)
        : Locations.IsEmpty || GetKey(invocation) is not null || Locations.HasAllOwnKeys ? _machine
        : null;

    /// <summary>Null if the invocation has several keys, or none.</summary>
    public static string? GetKey(Invocation invocation) =>
        invocation.Operation.KeyParameters is [var only] && invocation[only] is { IsNull: false } key ? key.ToString() : null;

    public Invocation? Read(ReadOnlyMemory<byte> packed, out GroupId originalGroup) => _reader.Read(packed, out originalGroup);
}
