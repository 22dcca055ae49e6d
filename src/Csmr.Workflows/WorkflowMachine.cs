using System.Collections.Frozen;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Machines.RowMachines;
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
        OnDiskSince = Levels.StoresWork,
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
    : RowMachine<WorkflowState>(Replay.RunsWorkflows), ITimedStateMachine, IMessageSender, IMessageReceiver
{
    public Outbox Outbox => State.Outbox;

    public long FailingCalls => 0;

    public long DueAtMs => State.Indexes.FindDueTime(settings.GetExpiryDelayMs(State.Chosen));

    // An event for an instance that is missing is retried, because its start may be on another way.
    public MessageFailure? Receive(Message message, in ApplyContext context)
    {
        var arrived = WorkflowEvent.Read(message.Body);
        if (State.Level < Replay.EndsWorkflows && EventTypes.IsOfLevel10(arrived.Type))
        {
            return new MessageFailure($"The receiver's group has not reached level {Replay.EndsWorkflows} yet.", IsTemporary: true);
        }

        var outcome = Run(message.To.Key, context.TimeMs, instance => instance.Accept(arrived));
        return outcome.IsDone ? null : MessageFailure.Of(outcome, isTemporary: false);
    }

    public override Footprint FootprintOf(Invocation invocation) => invocation.Operation switch
    {
        { IsHint: true } => Footprint.None,
        { KeyParameters: [] } whole => Footprint.Of(new FootprintItem("", FootprintItem.End, whole.Access == OperationAccess.Update)),
        { Access: OperationAccess.Read } => Footprint.Read(invocation[0].AsString()),
        _ => Footprint.Write(invocation[0].AsString()),
    };

    public IEnumerable<Invocation> FindDue(long nowMs) => State.Indexes.ListDueKeys(nowMs, settings.GetExpiryDelayMs(State.Chosen))
        .Select(static key => new Invocation(HubOperations.Wake, [Value.Of(key)]));

    protected override Outcome Execute(Invocation invocation, in ApplyContext context)
    {
        var operation = WorkflowMachineType.Operations[invocation.Operation.Name];
        return Run(FindOwner(invocation) ?? "", context.TimeMs, instance => operation.Apply(instance, invocation));
    }

    protected override byte[] GetFirstRead(string owner) => new RowKey(owner, Table.Instance, 0).Pack();

    private Outcome Run(string key, long nowMs, Func<Instance, Outcome> rule)
    {
        try
        {
            return rule(new Instance(State, settings, key, nowMs));
        }
        finally
        {
            State.EndCall();
        }
    }
}
