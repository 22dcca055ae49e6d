using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Composition.Programs;

/// <summary>Finds the level from which groups can read steps. Replicas of an earlier release cannot decode newer ones.</summary>
internal static class ProgramLevels
{
    /// <summary>Finds the highest level that any call of an operation can need.</summary>
    public static int Of(IEnumerable<StepPlan> steps) => steps.Aggregate(Levels.First, static (level, step) => Math.Max(level, Of(step)));

    /// <summary>Each replica asks this for each atomic call, so constants need no allocation.</summary>
    public static int Of(IReadOnlyList<ProgramStep> steps)
    {
        var level = Levels.First;
        for (var i = 0; i < steps.Count; i++)
        {
            level = Math.Max(level, OfStep(steps[i].When, steps[i].Require, steps[i].MayFail, steps[i].Store, steps[i].TellsAnswer));
            level = Math.Max(level, steps[i].PassesStates ? Replay.JoinsEntities : Levels.First);
            for (var argument = 0; argument < steps[i].Arguments.Count; argument++)
            {
                level = Math.Max(level, Of(steps[i].Arguments[argument].Expression));
            }
        }

        return level;
    }

    private static int Of(StepPlan step) => Math.Max(
        OfStep(step.CheckedWhen, step.Require, step.MayFail, step.Store, step.TellsAnswer),
        Math.Max(step.Operation.Level, OfAll(step.Arguments)));

    private static int OfStep(Expression? when, Expression? require, bool mayFail, StoreGroups? store, bool tellsAnswer) => Math.Max(
        Math.Max(Math.Max(Of(when), Of(require)), mayFail ? Replay.FaultsTakeStepsBack : Levels.First),
        Math.Max(store is null ? Levels.First : Replay.SpreadsOperations, tellsAnswer ? Replay.RefusalsTellAnswers : Levels.First));

    private static int Of(Expression? expression) => expression switch
    {
        null or ConstantExpression or FieldExpression => Levels.First,
        CheckExpression => Levels.HoldsRules,
        CastExpression or MemberExpression { IsUndeclared: true } => Math.Max(Replay.StepsReadMembers, OfAll(expression.Parts())),
        GatherExpression gather => Math.Max(gather.Level, OfAll(expression.Parts())),
        ArithmeticExpression { NamesFraction: true } or ComparisonExpression { NamesFraction: true } => Replay.ExactNumbers,
        ArithmeticExpression { Operator: Arithmetic.Times } => Math.Max(Replay.StepsMultiply, OfAll(expression.Parts())),
        _ => OfAll(expression.Parts()),
    };

    private static int OfAll(IEnumerable<Expression> expressions) =>
        expressions.Aggregate(Levels.First, static (level, expression) => Math.Max(level, Of(expression)));
}
