using System.Buffers;
using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Replication.Changes;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>Executes <see cref="TransferOperations"/>.</summary>
internal sealed class StateTransfer(MachineFactory factory, GroupId self, KeyLocations locations)
{
    // These operations do not use the machine's state. The footprint orders them among each other and with operations that touch everything.
    private static readonly Footprint Staging = Footprint.Write("$staged");

    private readonly StagedStates _staged = new(self, factory, locations.Shards);

    // What this entry has brought for the session table, which takes it at the entry's end.
    private readonly List<ErasureStep> _erasures = [];
    private readonly List<IReadOnlyList<KnownRequests>> _broughtRequests = [];
    private Slot _droppedUpTo;

    /// <summary>The state cuts that were made and not taken yet. Not part of the replicated state.</summary>
    public List<StateCut> Cuts { get; } = [];

    /// <summary>The ids of the verifications that were executed and not taken yet. Not part of the replicated state.</summary>
    public List<string> Verifications { get; } = [];

    /// <summary>Captures the requests for a cut.</summary>
    public Func<IEnumerable<KnownRequests>> CaptureRequests { get; set; } = static () => [];

    /// <summary>The machines that a restore is filling.</summary>
    public IEnumerable<IStateMachine?> StagedMachines => _staged.All.Select(static staged => staged.Machine);

    /// <inheritdoc cref="SessionTable.FindNextErasureStep"/>
    public Func<SessionId, SessionId?> FindNextErasureStep { get; set; } = static _ => null;

    /// <summary>The identity of the group's cluster; null before its first backup or its restore at the start. It never changes.</summary>
    public string? Identity { get; set; }

    /// <summary>Computes the footprint of an invocation.</summary>
    public static Footprint GetFootprint(Invocation invocation) => invocation.Operation.Name switch
    {
        // R1, R2: the cut contains exactly the operations that are ordered before it, at every group.
        TransferOperations.Cut or TransferOperations.Ready or TransferOperations.Commit => Footprint.Everything,

        // G1: no step of an atomic operation is executed by one build and rolled back by another.
        BuildSwitch.Operation or TransferOperations.DropService => Footprint.Everything,
        TransferOperations.Verify or TransferOperations.Erase or TransferOperations.DropAnswers => Footprint.None,
        TransferOperations.Refuse => Footprint.None,
        _ => Staging,
    };

    /// <summary>Executes an invocation.</summary>
    /// <param name="invocation">One of the operations.</param>
    /// <param name="shard">The shard that a restore replaces.</param>
    /// <param name="context">The entry.</param>
    /// <returns>The outcome.</returns>
    public Outcome Execute(Invocation invocation, GroupId shard, in ApplyContext context)
    {
        var slot = context.Slot;
        if (invocation.Operation.Name == TransferOperations.Identify)
        {
            Identify(invocation[0]);
            return Outcome.Done(Value.Of(Identity));
        }

        if (invocation.Operation.Name == TransferOperations.Erase)
        {
            return Erase(new Slot(Math.Max(invocation[0].AsLong(), 0)), invocation[1], slot);
        }

        if (invocation.Operation.Name == TransferOperations.DropAnswers)
        {
            _droppedUpTo = new Slot(Math.Max(_droppedUpTo.Number, invocation[0].AsLong()));
            return Outcome.Done();
        }

        return ExecuteNamed(invocation, shard, context);
    }

    // The operations whose first argument names a checkpoint, a build or a service.
    private Outcome ExecuteNamed(Invocation invocation, GroupId shard, in ApplyContext context)
    {
        var slot = context.Slot;
        var id = invocation[0].AsString();
        switch (invocation.Operation.Name)
        {
            case TransferOperations.Cut:
                return Cut(id, slot, invocation[1]);
            case TransferOperations.Refuse:
                return _staged.Find(shard)?.Id == id ? Bring(shard, invocation[1].AsJson()) : Missing(shard, id, 0);
            case TransferOperations.Verify:
                Verifications.Add(id);
                return Outcome.Done(Value.Of(slot.Number));
            case TransferOperations.Ready when !invocation[2].IsNull && IsUsed():
                return Outcome.Refused(
                    TransferOperations.Used, "The group has data, or has had some. Only a new cluster restores at its start.");
            case TransferOperations.Ready when !locations.HasAllKeysOf(shard):
                return Outcome.Refused(
                    TransferOperations.KeysMoved, $"Keys of this group live in {string.Join(", ", locations.ListReceivingGroups(shard))}: "
                        + "what is restored would not take their place. Move them back first (docs/moves.md).");
            case TransferOperations.Stage when invocation[1] is { IsNull: false } version && version.AsLong() > factory.Version:
                return Outcome.Refused("restore.newer", $"The state was written by version {version.AsLong()} of the machine, and this group is at {factory.Version}. Finish the upgrade first (csmr upgrade finish).");
            case TransferOperations.Stage
                when invocation[2] is { IsNull: false } build && factory.Build is { } own && own != build.AsString():
                return Outcome.Refused(
                    "restore.other-build",
                    $"It runs build {own}, and this server has build {build.AsString()}. Finish or undo the rollout first (csmr groups).");
            case TransferOperations.Stage when locations.Shards.FindCode(shard) is null:
                return NamedCalls.Refuse(shard.Service.ToString());
            case TransferOperations.Stage:
                _staged.Begin(shard, id, ParseVersion(invocation[1]));
                return Outcome.Done();
            case BuildSwitch.Operation:
                return SwitchBuild(invocation);
            case TransferOperations.DropService:
                return DropService(id);
            case TransferOperations.Load:
                return Load(shard, id, invocation[1].AsLong(), invocation[2].AsJson());
            case TransferOperations.Ready:
                return Check(shard, id, invocation[1].AsLong());
            case TransferOperations.Commit:
                return Commit(shard, id, invocation[1], context);
            default:
                if (_staged.Find(shard)?.Id == id)
                {
                    _staged.Remove(shard);
                }

                return Outcome.Done();
        }
    }

    /// <summary>Erases and drops the answers, and refuses the requests (R11), that the operations of this entry have named.</summary>
    public void EndEntry(SessionTable sessions, ChangeHistory? changes)
    {
        foreach (var step in _erasures)
        {
            sessions.Erase(step);
            changes?.EraseUpTo(step.UpTo.Number);
        }

        if (_droppedUpTo != Slot.None)
        {
            sessions.DropUpTo(_droppedUpTo);
        }

        foreach (var part in _broughtRequests)
        {
            sessions.Refuse(part);
        }

        _erasures.Clear();
        _broughtRequests.Clear();
        _droppedUpTo = Slot.None;
    }

    /// <summary>Answers <see cref="TransferOperations.UsageQuery"/>. A defect of the machine must not stop the replica.</summary>
    public Outcome ReadUsage()
    {
        try
        {
            return Outcome.Done([Value.Of(Identity), Value.Of(IsUsed()), .. ListIdleServices().Select(Value.Of)]);
        }
        catch (Exception exception) when (exception is not InvariantBrokenException)
        {
            return Outcome.Fault("machine-failed", $"The state of the machine cannot be read: {exception.GetType().Name}.");
        }
    }

    /// <summary>Captures the staged states.</summary>
    public Action<IBufferWriter<byte>> Capture(Func<IStateMachine, IStateView> capture) => _staged.Capture(capture);

    /// <summary>Reads the staged state of a snapshot.</summary>
    /// <exception cref="WireFormatException">The bytes are none.</exception>
    public void Restore(ref WireReader reader) => _staged.Restore(ref reader);

    private static int ParseVersion(Value version) => version.IsNull ? MachineDefinition.FirstVersion : (int)Math.Max(version.AsLong(), MachineDefinition.FirstVersion);

    private void Identify(Value identity) => Identity ??= identity.IsNull || identity.AsString().Length == 0 ? null : identity.AsString();

    /// <summary>R4: whether the group has an identity, or another state than a new one.</summary>
    private bool IsUsed() => Identity is not null || locations.HasMoves
        || Array.Exists(locations.Machines, one => !StateCut.AreEqual(one.Machine, locations.Shards.Create(one.OriginalGroup)));

    // The own machine of a shared group is idle from the start, if no service has its name.
    private IEnumerable<string> ListIdleServices() => locations.Machines
        .Where(one => locations.Shards.FindCode(one.OriginalGroup) is null)
        .Where(one => one.OriginalGroup != self || one.Machine is IHeirStateMachine { HasEverStored: true })
        .Select(static one => one.OriginalGroup.Service.ToString())
        .Distinct();

    private Outcome Erase(Slot upTo, Value from, Slot slot)
    {
        var isFirstStep = upTo > Slot.None && from.IsNull;
        if (isFirstStep && Array.Exists(locations.Machines, static one => one.Machine is IStoredStateMachine { HasPurgedRows: true }))
        {
            return Outcome.Refused(TransferOperations.Purging, "still removes the jobs of a purge");
        }

        var first = !from.IsNull && SessionId.TryParse(from.AsString(), out var given) ? given : SessionId.None;
        var end = factory.Level >= Levels.StoresWork ? FindNextErasureStep(first) : null;
        if (upTo > Slot.None)
        {
            _erasures.Add(new ErasureStep(upTo, first, end));
        }

        return end is null ? Outcome.Done(Value.Of(slot.Number)) : Outcome.Done(Value.Of(slot.Number), Value.Of($"{end}"));
    }

    private Outcome DropService(string service)
    {
        if (locations.Shards.FindCode(new GroupId(service)) is not null || factory.AwaitsBuild)
        {
            return Outcome.Done(Value.Of(false));
        }

        var known = locations.All.Select(static place => place.OriginalGroup).Prepend(self).Distinct();
        known.Where(shard => shard.Service.SequenceEqual(service)).ToList().ForEach(locations.Drop);
        return Outcome.Done(Value.Of(true));
    }

    // G14: a staged state was compared with the build that the group leaves.
    private Outcome SwitchBuild(Invocation invocation)
    {
        var left = factory.Build;
        var outcome = BuildSwitch.Execute(invocation, factory, locations, _staged.All);
        if (factory.Level >= Levels.DescribesClasses && left is not null && left != factory.Build && factory.Definition.IsEntity)
        {
            _staged.Clear();
        }

        return outcome;
    }

    private Outcome Cut(string id, Slot slot, Value services)
    {
        var hasRequests = factory.Level >= Levels.KeepsKeys;
        var wanted = services.IsNull ? null : services.AsString().Split(' ');
        Cuts.Add(StateCut.Make(id, slot, factory.Level, locations, wanted, hasRequests ? CaptureRequests() : []));
        var ranges = locations.All.SelectMany(static place => new[] { Value.Of(place.OriginalGroup.Name), place.Range.ToValue() });
        Value[] last = hasRequests ? [Value.Of(factory.Version), Value.Of(true)]
            : factory.Level >= Replay.StagesVersions ? [Value.Of(factory.Version)]
            : [];
        return Outcome.Done([Value.Of(slot.Number), .. ranges, .. last]);
    }

    private Outcome Bring(GroupId shard, byte[] requests)
    {
        try
        {
            _broughtRequests.Add(KnownRequests.Read(requests));
            return Outcome.Done();
        }
        catch (WireFormatException cause)
        {
            return Drop(shard, cause);
        }
    }

    private Outcome Load(GroupId shard, string id, long part, byte[] bytes)
    {
        if (_staged.Find(shard) is not { } staged || staged.Id != id || staged.Parts != part)
        {
            return Missing(shard, id, part);
        }

        try
        {
            staged.Load(bytes);
            return Outcome.Done();
        }
        catch (WireFormatException cause)
        {
            return Drop(shard, cause);
        }
    }

    private Outcome Check(GroupId shard, string id, long parts)
    {
        if (_staged.Find(shard) is not { } staged || staged.Id != id || staged.Parts != parts)
        {
            return Missing(shard, id, parts);
        }

        try
        {
            staged.Build();
            return Outcome.Done();
        }
        catch (WireFormatException cause)
        {
            return Drop(shard, cause);
        }
    }

    private Outcome Commit(GroupId shard, string id, Value identity, in ApplyContext context)
    {
        if (_staged.Find(shard) is not { } staged || staged.Id != id)
        {
            return Missing(shard, id, 0);
        }

        var next = staged.Build();
        (next as IItemizedStateMachine)?.Succeed(locations.FindMachine(shard)!);
        if (factory.Level >= Levels.SkipsNumbers)
        {
            (next as INumberingStateMachine)?.SkipNumbers(context.TimeMs * TimeSpan.MicrosecondsPerMillisecond);
        }

        locations.SetMachine(shard, next);
        _staged.Remove(shard);
        Identify(identity);
        return Outcome.Done(Value.Of(context.Slot.Number));
    }

    private Outcome Drop(GroupId shard, WireFormatException cause)
    {
        _staged.Remove(shard);
        return Outcome.Refused(TransferOperations.BadState, $"The machine does not take what was brought: {cause.Message}");
    }

    private Outcome Missing(GroupId shard, string id, long part)
    {
        var state = _staged.Find(shard) is { } staged ? $"'{staged.Id}' is being brought and has {staged.Parts} parts"
            : "nothing is being brought";
        return Outcome.Refused(TransferOperations.NotStaged, $"Part {part} of '{id}' has no place: {state}. Restore again.");
    }
}
