using System.Buffers;
using System.Collections.Frozen;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Csmr.Workflows.Rules;
using Csmr.Workflows.State;

namespace Csmr.Workflows;

/// <summary>The <c>workflow</c> machine: the instances of Durable Task, each with its history and the work that it waits for.</summary>
public sealed class WorkflowMachineType : IStateMachineType
{
    private static readonly WorkflowOperation[] All = [.. ClientOperations.All, .. HubOperations.All, .. OperatorOperations.All];

    private static readonly MachineDefinition Machine = new(
        Receiver.Workflow,
        "Workflows of Durable Task: processes that go on after each crash.",
        Array.ConvertAll(All, static operation => operation.Definition),
        WorkflowSettings.Definitions)
    {
        Version = Levels.Newest,
        IsPartOfPlatform = true,
        Receivers = [Receiver.Workflow],
    };

    /// <inheritdoc/>
    public MachineDefinition Definition => Machine;

    internal static FrozenDictionary<string, WorkflowOperation> Operations { get; } =
        All.ToFrozenDictionary(static operation => operation.Definition.Name, StringComparer.Ordinal);

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new WorkflowMachine(new WorkflowSettings(settings));
}

internal sealed class WorkflowMachine(WorkflowSettings settings)
    : IDivisibleStateMachine, ITimedStateMachine, IMessageSender, IMessageReceiver, IStreamedStateMachine, ISizedStateMachine
{
    private WorkflowState _state = new();
    private int _level = Replay.RunsWorkflows;

    public long DueAtMs => _state.Indexes.FindDueTime(settings.GetExpiryDelayMs(_state.Chosen));

    public Outbox Outbox => _state.Outbox;

    public long DataBytes => _state.Bytes;

    public Outcome Apply(Invocation invocation, in ApplyContext context) => Apply(_state, invocation, context.TimeMs);

    public void Raise(int version) => _level = version;

    // An event for an instance that is missing is retried, because its start may be on another way.
    public MessageFailure? Receive(Message message, in ApplyContext context)
    {
        var arrived = WorkflowEvent.Read(message.Body);
        if (_level < Replay.EndsWorkflows && EventTypes.IsOfLevel10(arrived.Type))
        {
            return new MessageFailure($"The receiver's group has not reached level {Replay.EndsWorkflows} yet.", IsTemporary: true);
        }

        var outcome = new Instance(_state, settings, message.To.Key, context.TimeMs) { Level = _level }.Accept(arrived);
        return outcome.IsDone ? null : MessageFailure.Of(outcome, isTemporary: false);
    }

    public Footprint FootprintOf(Invocation invocation) => invocation.Operation switch
    {
        { IsHint: true } => Footprint.None,
        { KeyParameters: [] } whole => Footprint.Of(new FootprintItem("", FootprintItem.End, whole.Access == OperationAccess.Update)),
        { Access: OperationAccess.Read } => Footprint.Read(invocation[0].AsString()),
        _ => Footprint.Write(invocation[0].AsString()),
    };

    public IEnumerable<Invocation> FindDue(long nowMs) => _state.Indexes.ListDueKeys(nowMs, settings.GetExpiryDelayMs(_state.Chosen))
        .Select(static key => new Invocation(HubOperations.Wake, [Value.Of(key)]));

    public void Snapshot(IBufferWriter<byte> output) => WorkflowCodec.Write(_state, output);

    public IStateView Capture() => new View(_state.Copy());

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader) => _state = WorkflowCodec.Read(ref reader, _level);

    public IEnumerable<StateItem> CaptureItems() => WorkflowCodec.ListItems(_state.Copy(), "", to: null);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => WorkflowCodec.ListItems(_state, from, to);

    public void Take(StateItem item) => WorkflowCodec.Take(item, _state, _level);

    public void Forget(string key)
    {
        _state.Remove(key);
        Outbox.RemoveAfter(key, 0);
    }

    public void Succeed(IStateMachine former)
    {
        var before = ((WorkflowMachine)former)._state;
        _state.LastNumber = Math.Max(_state.LastNumber, before.LastNumber);
        _state.Chosen = _state.Chosen.OrLater(before.Chosen);
    }

    /// <summary>Executes the update on a copy, which costs little, to see which rows it replaces.</summary>
    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context)
    {
        var trial = _state.Copy();
        trial.Replaced = [];
        Apply(trial, invocation, context.TimeMs);
        return WorkflowCodec.Save(GetKey(invocation), _state, hasKey: invocation.Operation.KeyParameters.Count > 0, trial.Replaced);
    }

    public void PutBack(ReadOnlyMemory<byte> saved) => WorkflowCodec.PutBack(saved, _state, _level);

    /// <inheritdoc cref="RowIndexes.CheckIndexes"/>
    public void CheckIndexes() => _state.Indexes.CheckIndexes(_state.ListFrom(""));

    private static string GetKey(Invocation invocation) => invocation.Operation.KeyParameters.Count > 0 ? invocation[0].AsString() : "";

    private Outcome Apply(WorkflowState state, Invocation invocation, long nowMs)
    {
        var instance = new Instance(state, settings, GetKey(invocation), nowMs) { Level = _level };
        return WorkflowMachineType.Operations[invocation.Operation.Name].Apply(instance, invocation);
    }

    private sealed class View(WorkflowState state) : IStateView
    {
        public void Write(IBufferWriter<byte> output) => WorkflowCodec.Write(state, output);
    }
}
