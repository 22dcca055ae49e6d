using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>The properties of a step that determine the order of execution.</summary>
/// <param name="Arguments">The step's arguments.</param>
/// <param name="When">Its condition.</param>
/// <param name="MayEnd">Whether a refusal is possible and would end the operation.</param>
public readonly record struct OrderedStep(IEnumerable<Expression> Arguments, Expression? When, bool MayEnd)
{
    /// <summary>The condition that it requires. It may refer to the step itself.</summary>
    public Expression? Require { get; init; }

    /// <summary>Its expressions, with all their parts.</summary>
    internal IEnumerable<Expression> Parts => Expressions.SelectMany(ExpressionExtensions.All);

    private IEnumerable<Expression> Expressions => When is null && Require is null ? Arguments : Arguments.Concat(((Expression?[])[When, Require]).OfType<Expression>());
}

/// <summary>
/// The rules for the order of steps. A step waits for each earlier step that its arguments or its condition refer to, and
/// for each earlier step that may be refused and thereby end the operation. It is not reached if such a step ended
/// the operation or was not reached itself. Steps that do not wait for each other may be executed at the same time in their
/// groups. The result is the same as in sequence.
/// </summary>
/// <remarks>
/// A fault of a state machine, and a refusal that its definition does not declare, also end the operation, but only for
/// the steps that wait for this one. All other steps are executed as if they had come first. The set of executed steps
/// therefore never depends on timing.
/// <para>
/// In an undoable program a step awaits only the steps that it refers to, because all steps can be rolled back. The steps that may be refused run in a first phase, together with all steps that
/// they need. The other steps run after the verdict.
/// </para>
/// </remarks>
public static class StepOrder
{
    /// <summary>Returns the earlier steps that each step waits for.</summary>
    /// <param name="steps">The steps, in the plan's order.</param>
    /// <param name="isUndoable">Whether a refusal rolls back the other steps.</param>
    /// <returns>Their positions, in ascending order.</returns>
    public static int[][] Awaited(IReadOnlyList<OrderedStep> steps, bool isUndoable = false)
    {
        var awaited = new int[steps.Count][];
        for (var i = 0; i < awaited.Length; i++)
        {
            var self = i;
            var positions = new SortedSet<int>(steps[i].Parts.Select(GetStep).Where(referred => referred >= 0 && referred != self));
            for (var earlier = 0; earlier < i; earlier++)
            {
                if (!isUndoable && steps[earlier].MayEnd)
                {
                    positions.Add(earlier);
                }
            }

            awaited[i] = [.. positions];
        }

        return awaited;
    }

    /// <summary>
    /// The steps of an undoable program that run before the verdict: those that may end the operation, the steps that these refer to, and earlier steps of the same groups.
    /// </summary>
    /// <param name="steps">The steps, in plan order.</param>
    /// <param name="awaited">What <see cref="Awaited"/> gives for them.</param>
    /// <param name="mayShareGroup">Whether two steps may be executed by the same group.</param>
    /// <returns>For each step whether it does.</returns>
    public static bool[] FirstPhase(IReadOnlyList<OrderedStep> steps, int[][] awaited, Func<int, int, bool> mayShareGroup)
    {
        var isFirst = new bool[steps.Count];
        for (var i = isFirst.Length - 1; i >= 0; i--)
        {
            isFirst[i] = steps[i].MayEnd;
            for (var later = i + 1; later < isFirst.Length && !isFirst[i]; later++)
            {
                isFirst[i] = isFirst[later] && (mayShareGroup(i, later) || awaited[later].Contains(i));
            }
        }

        return isFirst;
    }

    /// <summary>Whether the result of a step ends the operation for the steps that wait for it.</summary>
    /// <param name="end">The result.</param>
    /// <param name="rule">The effect of a refusal.</param>
    /// <returns>Whether it does.</returns>
    public static bool Ends(in StepEnd end, RefusalRule rule) =>
        end.State == StepState.Faulted
        || (end.State == StepState.Refused && (rule == RefusalRule.Stop || end.Outcome!.Code == LongResults.TooMuch));

    /// <summary>Returns the step whose result an expression is; else -1.</summary>
    internal static int GetStep(Expression expression) => expression switch
    {
        FieldExpression field => field.Step,
        RefusalExpression refusal => refusal.Step,
        _ => -1,
    };
}

/// <summary>The result of a step.</summary>
/// <param name="State">Skipped, not reached, done, refused, faulted or undone.</param>
/// <param name="Outcome">The outcome; null if the step was not executed.</param>
public readonly record struct StepEnd(StepState State, Outcome? Outcome)
{
    /// <summary>The step's condition was not true.</summary>
    public static StepEnd Skipped => new(StepState.Skipped, null);

    /// <summary>An earlier step ended the operation.</summary>
    public static StepEnd NotReached => new(StepState.NotReached, null);

    /// <summary>It was done and rolled back.</summary>
    public static StepEnd Undone => new(StepState.Undone, null);

    /// <summary>Creates the result for an outcome.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <returns>The result.</returns>
    public static StepEnd Of(Outcome outcome) => new(
        outcome.Kind switch
        {
            OutcomeKind.Done => StepState.Done,
            OutcomeKind.Refused => StepState.Refused,
            _ => StepState.Faulted,
        },
        outcome);
}
