using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Machines;
using Csmr.Replication.Messages;

namespace Csmr.TestKit.Released;

/// <summary>Gives today's calls the forms that gateways made below the floor. Old logs have these, so replicas still execute them.</summary>
public static class EarlierCalls
{
    /// <summary>Returns a delivery of messages as it is sent at a level.</summary>
    public static OperationPlan OfDelivery(OperationPlan plan, int level) =>
        level >= Replay.BoundsDeliveries ? plan : plan with { Steps = [.. plan.Steps.Select(WithoutBudget)] };

    /// <summary>Returns a move of keys as it is sent at the first level. It does not tell followers where the keys come from.</summary>
    public static CompositeProgram OfMove(CompositeProgram move)
    {
        var (export, import, release) = (move.Steps[0], move.Steps[1], move.Steps[2]);
        return new CompositeProgram(2,
        [
            export,
            import with { Arguments = [.. import.Arguments.SkipLast(2).Select(AsJson)] },
            release with { Arguments = [.. release.Arguments.Select(AsJson)] },
        ]);
    }

    private static ProgramArgument AsJson(ProgramArgument argument) => argument.Parameter is { Name: ArgumentBounds.RawBytes } items
        ? argument with { Parameter = items with { Name = "packed" } }
        : argument;

    private static StepPlan WithoutBudget(StepPlan step) => step.Operation switch
    {
        var one when one == MessageOperations.TakeBatch => step with { Operation = MessageOperations.Take },
        var one when one == MessageOperations.SettleBatch => step with { Operation = MessageOperations.Settle },
        var one when one == MessageOperations.ReceiveBatch => step with
        {
            Operation = MessageOperations.Receive,
            Arguments = [step.Arguments[0], (FieldExpression)step.Arguments[1] with { Field = MessageOperations.Take.Fields.Count - 1 }],
        },
        _ => step,
    };
}
