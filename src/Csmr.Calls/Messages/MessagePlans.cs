using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;

namespace Csmr.Calls.Messages;

/// <summary>Makes ordinary calls of <see cref="MessageOperations"/>. They follow moved keys as each call does.</summary>
internal static class MessagePlans
{
    private const string Name = "$messages";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Makes the atomic call that takes each part from its outbox, executes it, and removes it there.</summary>
    public static OperationPlan Deliver(IReadOnlyList<BatchPart> parts)
    {
        var take = MessageOperations.TakeBatch;
        var receive = MessageOperations.ReceiveBatch;
        var settle = MessageOperations.SettleBatch;
        var batchField = take.Fields.Count - 1;
        return ToPlan(
        [
            .. parts.Select(part => AtSender(part, take, Given(Value.Of(part.Last)), Given(Value.Of(part.Bytes)))),
            .. parts.Select((part, at) => Step(part.To.Group, receive, Given(Value.Of(part.To.Key)), ResultOf(at, batchField))),
            .. parts.Select((part, at) => AtSender(part, settle, ResultOf(parts.Count + at))),
        ]);
    }

    /// <summary>Whether a program is a delivery from one group to one other. That has <see cref="GiveUpRule.UntilBegun"/>.</summary>
    public static bool IsDelivery(CompositeProgram program)
    {
        var steps = program.Steps;
        if (steps is not [var first, ..] || first.Operation != MessageOperations.TakeBatch.Name)
        {
            return false;
        }

        var receiver = steps[steps.Count / 3].Group;
        return receiver != first.Group
            && steps.All(step => step.Group == (step.Operation == MessageOperations.ReceiveBatch.Name ? receiver : first.Group));
    }

    /// <summary>Makes the call that counts a failure for the first message of each part.</summary>
    public static OperationPlan FailUnrouted(IReadOnlyList<BatchPart> parts) => ToPlan([.. parts.Select(static part =>
    {
        var reason = $"The manifest has no single service with the machine '{part.Due.Machine}'. Add one, or choose one with 'sendsTo'.";
        return AtSender(part, MessageOperations.Settle, Given(Receipt.OfUndeliverable(part.First, reason)));
    })]);

    /// <summary>Makes a call with one step.</summary>
    public static OperationPlan Single(GroupId group, OperationDefinition operation, params Value[] arguments) =>
        ToPlan([Step(group, operation, [.. arguments.Select(Given)])]);

    public static Call Bind(OperationPlan plan, IKeyLocations? locations, TimeProvider clock) =>
        new(plan, new PlanRun(plan, [], locations), isExplained: false, clock)
        {
            Identity = new RequestIdentity { Retention = CallLimits.Default.GetOwnRetention(Timeout) },
            Deadline = Deadline.After(Timeout, clock),
        };

    private static OperationPlan ToPlan(StepPlan[] steps) => new()
    {
        Name = Name,
        Service = Name,
        Summary = "",
        Access = steps[^1].Operation.Access,
        Parameters = [],
        Fields = steps[^1].Operation.Fields,
        Consistency = Consistency.Atomic,
        Steps = steps,
        Return = [ResultOf(steps.Length - 1)],
    };

    private static StepPlan AtSender(BatchPart part, OperationDefinition operation, params Expression[] rest)
    {
        string[] orderingKey = [part.Due.Sender, part.Due.Machine, part.Due.Receiver];
        return Step(part.Due.OriginalGroup, operation, [.. orderingKey.Select(static text => Given(Value.Of(text))), .. rest]);
    }

    private static StepPlan Step(GroupId group, OperationDefinition operation, params Expression[] arguments) =>
        new() { Id = "", Service = "", Operation = operation, Arguments = arguments, Router = new SingleRouter(group), Refusals = [] };

    private static ConstantExpression Given(Value value) => new(value, value.Kind == ValueKind.Long ? ValueType.Long : ValueType.String);

    private static FieldExpression ResultOf(int step, int field = 0) => new(step, field, ValueType.String);
}
