using Csmr.Composition.Plans;
using Csmr.Replication.Messages;

namespace Csmr.Calls.Messages;

/// <summary>Makes ordinary calls of <see cref="MessageOperations"/>. They follow moved keys as each call does.</summary>
internal static class MessagePlans
{
    private const string Name = "$messages";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Makes the atomic call that takes each part from its outbox, executes it, and removes it there.</summary>
    public static OperationPlan Deliver(IReadOnlyList<LinePart> parts) => ToPlan(
    [
        .. parts.Select(static part => AtSender(part, MessageOperations.Take, Given(Value.Of(part.Last)), Given(Value.Of(part.Bytes)))),
        .. parts.Select(static (part, at) => Step(part.To.Group, MessageOperations.Receive, Given(Value.Of(part.To.Key)), ResultOf(at))),
        .. parts.Select((part, at) => AtSender(part, MessageOperations.Settle, ResultOf(parts.Count + at))),
    ]);

    /// <summary>Makes the call that counts a failure for the first message of each part.</summary>
    public static OperationPlan FailUnrouted(IReadOnlyList<LinePart> parts) => ToPlan([.. parts.Select(static part =>
    {
        var reason = $"The manifest has no single service with the machine '{part.Line.Machine}'. Add one, or choose one with 'sendsTo'.";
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
        Level = Levels.SendsMessages,
        Steps = steps,
        Return = [ResultOf(steps.Length - 1)],
    };

    private static StepPlan AtSender(LinePart part, OperationDefinition operation, params Expression[] rest)
    {
        string[] line = [part.Line.Sender, part.Line.Machine, part.Line.Receiver];
        return Step(part.Line.OriginalGroup, operation, [.. line.Select(static text => Given(Value.Of(text))), .. rest]);
    }

    private static StepPlan Step(GroupId group, OperationDefinition operation, params Expression[] arguments) =>
        new() { Id = "", Service = "", Operation = operation, Arguments = arguments, Router = new SingleRouter(group), Refusals = [] };

    private static ConstantExpression Given(Value value) => new(value, value.Kind == ValueKind.Long ? ValueType.Long : ValueType.String);

    private static FieldExpression ResultOf(int step) => new(step, 0, ValueType.String);
}
