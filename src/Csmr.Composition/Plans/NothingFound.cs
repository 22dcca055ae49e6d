namespace Csmr.Composition.Plans;

/// <summary>
/// Whether an answer says that there is nothing (the tag <c>none</c>): the key does not exist, another client holds the lock, the queue has no job. The definitions
/// of the operations say so, not the text of the answer, because a key may hold false or an empty list.
/// </summary>
public static class NothingFound
{
    private enum Word
    {
        /// <summary>It says nothing about that, as an argument does.</summary>
        None,
        Nothing,
        Something,
    }

    /// <summary>Checks an answer.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="run">Its run, which is over.</param>
    /// <param name="answer">Its answer.</param>
    /// <returns>Whether there is nothing.</returns>
    public static bool In(OperationPlan plan, PlanRun run, Outcome answer) =>
        answer.Fields is not [{ Kind: ValueKind.Long or ValueKind.String }, ..]
        && (plan.Return is { Count: > 0 } made
            ? Judge(made[0], plan, run) == Word.Nothing || (made[0] is RecordExpression && HasMissed(plan, run))
            : IsNothing(plan.Steps[0].Operation, answer));

    /// <summary>Whether a step wanted to take something that is not there. Some other member of a record may still have a value.</summary>
    private static bool HasMissed(OperationPlan plan, PlanRun run)
    {
        for (var step = 0; step < plan.Steps.Count; step++)
        {
            if (plan.Steps[step].Operation.Takes != TakenPart.None && run.GetTrace(step).Outcome is { IsNegative: true })
            {
                return true;
            }
        }

        return false;
    }

    private static Word Judge(Expression expression, OperationPlan plan, PlanRun run) => expression switch
    {
        ArgumentExpression or ConstantExpression => Word.None,
        RecordExpression record => Together(record.Members.Select(member => Judge(member.Expression, plan, run))),
        FirstExpression first => Together(first.Choices.Select(choice => Judge(choice, plan, run))),
        WhenExpression guarded => guarded.Condition.Holds(run) ? Judge(guarded.Then, plan, run) : Word.Nothing,
        JsonExpression json => Judge(json.Source, plan, run),
        CastExpression cast => Judge(cast.Source, plan, run),
        FieldExpression { Type.Name: not ("bool" or "list") } field =>
            run.GetTrace(field.Step).Outcome is { IsDone: true } outcome && !IsNothing(plan.Steps[field.Step].Operation, outcome) ? Word.Something : Word.Nothing,
        _ => IsEmpty(expression.Type, expression.Evaluate(run)) ? Word.Nothing : Word.Something,
    };

    private static Word Together(IEnumerable<Word> words) => words.Aggregate(Word.None, static (all, word) => word > all ? word : all);

    /// <summary>Whether the outcome of a machine's operation says so, by its first field. If no result can come, that is something.</summary>
    private static bool IsNothing(OperationDefinition operation, Outcome outcome) =>
        outcome.Fields is not [var result, ..] || (IsEmpty(operation.Fields[0].Type, result) && operation.IsFinal?.Invoke(outcome) != true);

    private static bool IsEmpty(ValueType type, in Value value) => value.Kind switch
    {
        ValueKind.Null => true,
        ValueKind.Bool => !value.AsBool(),
        ValueKind.Json => type.Name == "list" && value.AsJson().AsSpan().SequenceEqual("[]"u8),
        _ => false,
    };
}
