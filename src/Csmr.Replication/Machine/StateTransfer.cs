using Csmr.Machines;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>Executes <see cref="TransferOperations"/>.</summary>
/// <param name="factory">Makes the state machines.</param>
internal sealed class StateTransfer(MachineFactory factory)
{
    // These operations do not use the machine's state. The footprint orders them among each other and with operations that touch everything.
    private static readonly Footprint Staging = Footprint.Write("$staged");

    private StagedState? _staged;
    private Slot _erasedUpTo;
    private Slot _droppedUpTo;

    /// <summary>The state cuts that were made and not taken yet. Not part of the replicated state.</summary>
    public List<StateCut> Cuts { get; } = [];

    /// <summary>The ids of the verifications that were executed and not taken yet. Not part of the replicated state.</summary>
    public List<string> Verifications { get; } = [];

    /// <summary>R11: the parts with requests that this entry has brought. The session table takes them at its end.</summary>
    public List<IReadOnlyList<KnownRequests>> BroughtRequests { get; } = [];

    /// <summary>Captures the requests for a cut.</summary>
    public Func<IEnumerable<KnownRequests>> CaptureRequests { get; set; } = static () => [];

    /// <summary>The machine that a restore is filling; null if there is none.</summary>
    public IStateMachine? StagedMachine => _staged?.Machine;

    /// <summary>Returns the slot up to which this entry erases the kept answers, once; none outside of such an entry.</summary>
    public Slot TakeErased()
    {
        var upTo = _erasedUpTo;
        _erasedUpTo = Slot.None;
        return upTo;
    }

    /// <summary>The same for <see cref="TransferOperations.DropAnswers"/>.</summary>
    public Slot TakeDropped()
    {
        var upTo = _droppedUpTo;
        _droppedUpTo = Slot.None;
        return upTo;
    }

    /// <summary>The identity of the group's cluster; null before its first backup or its restore at the start. It never changes.</summary>
    public string? Identity { get; set; }

    /// <summary>Computes the footprint of an invocation.</summary>
    public static Footprint GetFootprint(Invocation invocation) => invocation.Operation.Name switch
    {
        // R1, R2: the cut contains exactly the operations that are ordered before it, at every group.
        TransferOperations.Cut or TransferOperations.Ready or TransferOperations.Commit => Footprint.Everything,

        // G1: no step of an atomic operation is executed by one build and rolled back by another.
        BuildSwitch.Operation => Footprint.Everything,
        TransferOperations.Verify or TransferOperations.Erase or TransferOperations.DropAnswers => Footprint.None,
        TransferOperations.Refuse => Footprint.None,
        _ => Staging,
    };

    /// <summary>Executes an invocation.</summary>
    /// <param name="invocation">One of the operations.</param>
    /// <param name="context">The entry.</param>
    /// <param name="machine">The machine; replaced by a restore.</param>
    /// <param name="locations">The group's key locations.</param>
    /// <returns>The outcome.</returns>
    public Outcome Execute(Invocation invocation, in ApplyContext context, ref IStateMachine machine, KeyLocations locations)
    {
        var slot = context.Slot;
        if (invocation.Operation.Name == TransferOperations.Identify)
        {
            Identify(invocation[0]);
            return Outcome.Done(Value.Of(Identity));
        }

        if (invocation.Operation.Name == TransferOperations.Erase)
        {
            _erasedUpTo = new Slot(Math.Max(_erasedUpTo.Number, invocation[0].AsLong()));
            return Outcome.Done(Value.Of(slot.Number));
        }

        if (invocation.Operation.Name == TransferOperations.DropAnswers)
        {
            _droppedUpTo = new Slot(Math.Max(_droppedUpTo.Number, invocation[0].AsLong()));
            return Outcome.Done();
        }

        var id = invocation[0].AsString();
        switch (invocation.Operation.Name)
        {
            case TransferOperations.Cut:
                return Cut(id, slot, machine, locations);
            case TransferOperations.Refuse:
                return _staged?.Id == id ? Bring(invocation[1].AsJson()) : Missing(id, 0);
            case TransferOperations.Verify:
                Verifications.Add(id);
                return Outcome.Done(Value.Of(slot.Number));
            case TransferOperations.Ready when !invocation[2].IsNull && IsUsed(machine, locations):
                return Outcome.Refused(
                    TransferOperations.Used, "The group has data, or has had some. Only a new cluster restores at its start.");
            case TransferOperations.Ready when !locations.HasAllOwnKeys:
                return Outcome.Refused(
                    TransferOperations.KeysMoved, $"Keys of this group live in {string.Join(", ", locations.ReceivingGroups)}: what is restored would not take their place. Move them back first (docs/moves.md).");
            case TransferOperations.Stage when invocation[1] is { IsNull: false } version && version.AsLong() > factory.Version:
                return Outcome.Refused("restore.newer", $"The state was written by version {version.AsLong()} of the machine, and this group is at {factory.Version}. Finish the upgrade first (csmr upgrade finish).");
            case TransferOperations.Stage
                when invocation[2] is { IsNull: false } build && factory.Build is { } own && own != build.AsString():
                return Outcome.Refused(
                    "restore.other-build",
                    $"It runs build {own}, and this server has build {build.AsString()}. Finish or undo the rollout first (csmr groups).");
            case TransferOperations.Stage:
                _staged = new StagedState(id, ParseVersion(invocation[1]), factory);
                return Outcome.Done();
            case BuildSwitch.Operation:
                return SwitchBuild(invocation, ref machine, locations);
            case TransferOperations.Load:
                return Load(id, invocation[1].AsLong(), invocation[2].AsJson());
            case TransferOperations.Ready:
                return Check(id, invocation[1].AsLong());
            case TransferOperations.Commit:
                return Commit(id, invocation[1], context, ref machine);
            default:
                _staged = _staged?.Id == id ? null : _staged;
                return Outcome.Done();
        }
    }

    /// <summary>Answers <see cref="TransferOperations.UsageQuery"/>. A defect of the machine must not stop the replica.</summary>
    public Outcome ReadUsage(IStateMachine machine, KeyLocations locations)
    {
        try
        {
            return Outcome.Done(Value.Of(Identity), Value.Of(IsUsed(machine, locations)));
        }
        catch (Exception exception) when (exception is not InvariantBrokenException)
        {
            return Outcome.Fault("machine-failed", $"The state of the machine cannot be read: {exception.GetType().Name}.");
        }
    }

    /// <summary>Captures the staged state; null if there is none.</summary>
    public StagedView? Capture(Func<IStateMachine, IStateView> capture) => _staged?.Capture(capture);

    /// <summary>Reads the staged state of a snapshot.</summary>
    /// <exception cref="WireFormatException">The bytes are none.</exception>
    public void Restore(ref WireReader reader) => _staged = reader.Bool() ? StagedState.Read(ref reader, factory) : null;

    private static int ParseVersion(Value version) => version.IsNull ? MachineDefinition.FirstVersion : (int)Math.Max(version.AsLong(), MachineDefinition.FirstVersion);

    private void Identify(Value identity) => Identity ??= identity.IsNull || identity.AsString().Length == 0 ? null : identity.AsString();

    /// <summary>R4: whether the group has an identity, or another state than a new one.</summary>
    private bool IsUsed(IStateMachine machine, KeyLocations locations) =>
        Identity is not null || !locations.IsEmpty || !StateCut.AreEqual(machine, factory.Create());

    // G14: a staged state was compared with the build that the group leaves.
    private Outcome SwitchBuild(Invocation invocation, ref IStateMachine machine, KeyLocations locations)
    {
        var left = factory.Build;
        var outcome = BuildSwitch.Execute(invocation, factory, ref machine, locations, _staged);
        if (factory.Level >= Levels.DescribesClasses && left is not null && left != factory.Build && factory.Definition.IsEntity)
        {
            _staged = null;
        }

        return outcome;
    }

    private Outcome Cut(string id, Slot slot, IStateMachine machine, KeyLocations locations)
    {
        var hasRequests = factory.Level >= Levels.KeepsKeys;
        Cuts.Add(StateCut.Make(id, slot, factory.Level, machine, locations, hasRequests ? CaptureRequests() : []));
        var ranges = locations.All.SelectMany(static place => new[] { Value.Of(place.OriginalGroup.Name), place.Range.ToValue() });
        Value[] last = hasRequests ? [Value.Of(factory.Version), Value.Of(true)]
            : factory.Level >= Replay.StagesVersions ? [Value.Of(factory.Version)]
            : [];
        return Outcome.Done([Value.Of(slot.Number), .. ranges, .. last]);
    }

    private Outcome Bring(byte[] requests)
    {
        try
        {
            BroughtRequests.Add(KnownRequests.Read(requests));
            return Outcome.Done();
        }
        catch (WireFormatException cause)
        {
            return Drop(cause);
        }
    }

    private Outcome Load(string id, long part, byte[] bytes)
    {
        if (_staged?.Id != id || _staged.Parts != part)
        {
            return Missing(id, part);
        }

        try
        {
            _staged.Load(bytes);
            return Outcome.Done();
        }
        catch (WireFormatException cause)
        {
            return Drop(cause);
        }
    }

    private Outcome Check(string id, long parts)
    {
        if (_staged?.Id != id || _staged.Parts != parts)
        {
            return Missing(id, parts);
        }

        try
        {
            _staged.Build();
            return Outcome.Done();
        }
        catch (WireFormatException cause)
        {
            return Drop(cause);
        }
    }

    private Outcome Commit(string id, Value identity, in ApplyContext context, ref IStateMachine machine)
    {
        if (_staged?.Id != id)
        {
            return Missing(id, 0);
        }

        var next = _staged.Build();
        (next as IItemizedStateMachine)?.Succeed(machine);
        if (factory.Level >= Levels.SkipsNumbers)
        {
            (next as INumberingStateMachine)?.SkipNumbers(context.TimeMs * TimeSpan.MicrosecondsPerMillisecond);
        }

        (machine, _staged) = (next, null);
        Identify(identity);
        return Outcome.Done(Value.Of(context.Slot.Number));
    }

    private Outcome Drop(WireFormatException cause)
    {
        _staged = null;
        return Outcome.Refused(TransferOperations.BadState, $"The machine does not take what was brought: {cause.Message}");
    }

    private Outcome Missing(string id, long part) => Outcome.Refused(
        TransferOperations.NotStaged,
        $"Part {part} of '{id}' has no place: {(_staged is null ? "nothing is being brought" : $"'{_staged.Id}' is being brought and has {_staged.Parts} parts")}. Restore again.");
}
