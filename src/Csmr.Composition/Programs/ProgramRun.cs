using Csmr.Composition.Json;
using Csmr.Composition.Methods;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>A step that can be executed or decided.</summary>
/// <param name="Index">The step.</param>
/// <param name="Arguments">Its arguments; empty if its result is already decided.</param>
/// <param name="Decided">Its result if there is nothing to execute: skipped, not reached, or refused because of invalid arguments.</param>
public readonly record struct StepTurn(int Index, Value[] Arguments, StepEnd? Decided);

/// <summary>
/// A run of a program at one of its groups or at the gateway. It does no I/O. The results of the steps only depend on the program and the outcomes, not on
/// the process that executes them or on the order in which results arrive. Not thread-safe.
/// </summary>
/// <remarks>
/// In an undoable program each group runs its first-phase steps (<see cref="TryNext"/>, <see cref="Judge"/>, <see cref="Settle"/>) and votes (<see cref="FindVote"/>). When all groups with
/// such steps have voted, every group takes the verdict (<see cref="Decide"/>) and goes on with its other steps.
/// </remarks>
/// <param name="program">The program.</param>
public sealed class ProgramRun(CompositeProgram program) : IEvaluationScope
{
    /// <summary>The code of the refusal of a step whose result does not meet the condition that it requires.</summary>
    public const string NotMet = "step.not-met";

    /// <summary>The code of the refusal of a step whose argument does not fit its parameter.</summary>
    public const string InvalidArgument = "step.invalid-argument";

    /// <summary>The code of the refusal of a step with a number that does not fit 64 bits.</summary>
    public const string Overflow = "step.overflow";

    /// <summary>The code of the fault of a group whose machine could not roll a step back.</summary>
    public const string UndoFailed = "undo-failed";

    private readonly StepEnd?[] _ends = new StepEnd?[program.Steps.Count];
    private bool? _isKept;

    // The step that was next at the last question. All earlier steps of its group have ended.
    private (int Group, int Step) _last;

    /// <summary>The program.</summary>
    public CompositeProgram Program { get; } = program;

    /// <summary>At a replica: returns the group's level, which may rise between two steps. Null at a gateway.</summary>
    public Func<int>? GetLevel { get; init; }

    int IEvaluationScope.Level => GetLevel?.Invoke() ?? Levels.Newest;

    int IEvaluationScope.BuiltBytesMax => GetLevel?.Invoke() < Levels.BoundsResults ? int.MaxValue : LongResults.ArgumentBytesMax;

    /// <summary>Whether every step has ended.</summary>
    public bool IsOver => Array.TrueForAll(_ends, static end => end is not null);

    /// <summary>Returns the result of a step.</summary>
    /// <param name="step">The step.</param>
    /// <returns>The result; null if there is none yet.</returns>
    public StepEnd? GetEnd(int step) => _ends[step];

    /// <summary>Returns the next unfinished step of a group, in the plan's order, unless it waits for other steps.</summary>
    /// <param name="group">The group.</param>
    /// <param name="turn">The step.</param>
    /// <returns>Whether there is a step.</returns>
    public bool TryNext(int group, out StepTurn turn)
    {
        for (var i = group == _last.Group ? _last.Step : 0; i < _ends.Length; i++)
        {
            if (Program.Steps[i].Group == group && _ends[i] is null)
            {
                _last = (group, i);
                return _isKept is null && Program.IsUndoable && !Program.IsFirstPhase(i) ? None(out turn) : TryDecide(i, out turn);
            }
        }

        return None(out turn);
    }

    /// <summary>Decides a step, unless it waits for other steps.</summary>
    /// <param name="step">The step.</param>
    /// <param name="turn">The decision.</param>
    /// <returns>Whether the step can be decided.</returns>
    public bool TryDecide(int step, out StepTurn turn)
    {
        turn = new StepTurn(step, [], StepEnd.NotReached);
        if (Program.IsUndoable && IsGivenUp(step))
        {
            return true;
        }

        var isReached = true;
        foreach (var awaited in Program.AwaitedBy(step))
        {
            if (_ends[awaited] is not { } end)
            {
                return false;
            }

            isReached &= end.State != StepState.NotReached && !IsEnding(awaited, end);
        }

        turn = isReached ? Execute(step) : turn;
        return true;
    }

    /// <summary>Holds the end of a step against the limit of long results, and against the condition that the step requires.</summary>
    /// <param name="step">The step, not settled yet.</param>
    /// <param name="end">How it was executed.</param>
    /// <returns>The end that counts: the same, a refusal or a fault.</returns>
    public StepEnd Judge(int step, StepEnd end)
    {
        if (LongResults.FindFailure(this, step, end.Outcome) is { } failure)
        {
            return StepEnd.Of(failure);
        }

        if (Program.Steps[step].Require is not { } condition || end.State != StepState.Done)
        {
            return end;
        }

        // The condition may refer to this step.
        _ends[step] = end;
        try
        {
            return condition.Holds(this) ? end : Refused(step, NotMet, $"does not meet its condition.{ToldAnswers.Write(this, step)}");
        }
        catch (OverflowException)
        {
            return Refused(step, Overflow, "has a condition with a number that does not fit 64 bits");
        }
        catch (MismatchException mismatch)
        {
            return Refused(step, InvalidArgument, $"cannot check its condition: {mismatch.Message}");
        }
        finally
        {
            _ends[step] = null;
        }
    }

    /// <summary>The vote of a group with first-phase steps.</summary>
    /// <param name="group">The group.</param>
    /// <returns>Whether none of them ended the operation; null while one of them has no end.</returns>
    public bool? FindVote(int group)
    {
        var isYes = true;
        for (var i = 0; i < _ends.Length; i++)
        {
            if (Program.Steps[i].Group == group && Program.IsFirstPhase(i))
            {
                if (_ends[i] is not { } end)
                {
                    return null;
                }

                isYes &= !IsEnding(i, end);
            }
        }

        return isYes;
    }

    /// <summary>Takes the verdict.</summary>
    /// <param name="isKept">Whether all votes are yes.</param>
    public void Decide(bool isKept) => _isKept = isKept;

    /// <summary>Receives the result of a step.</summary>
    /// <param name="step">The step.</param>
    /// <param name="end">Its result.</param>
    /// <exception cref="InvalidOperationException">The step already has a result.</exception>
    public void Settle(int step, StepEnd end)
    {
        if (_ends[step] is not null)
        {
            throw new InvalidOperationException($"Step {step} has ended already.");
        }

        _ends[step] = end;
    }

    /// <summary>Whether a later step of a group waits for a step.</summary>
    /// <param name="step">The step.</param>
    /// <param name="group">The group.</param>
    /// <returns>Whether there is such a step.</returns>
    public bool IsNeededBy(int step, int group)
    {
        for (var later = step + 1; later < Program.Steps.Count; later++)
        {
            if (Program.Steps[later].Group == group && Program.AwaitedBy(later).Contains(step))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether every step of a group has ended.</summary>
    /// <param name="group">The group.</param>
    /// <returns>Whether they have.</returns>
    public bool IsFinished(int group)
    {
        for (var i = 0; i < _ends.Length; i++)
        {
            if (Program.Steps[i].Group == group && _ends[i] is null)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The step whose refusal or fault is the operation's answer: the first one that ended it.</summary>
    /// <returns>Its position; null if none has.</returns>
    public int? FindEnding()
    {
        int? first = null;
        for (var i = 0; i < _ends.Length; i++)
        {
            if (_ends[i] is { } end && IsEnding(i, end))
            {
                // More important than why it was to be rolled back.
                if (end.Outcome?.Code == UndoFailed)
                {
                    return i;
                }

                first ??= i;
            }
        }

        return first;
    }

    /// <summary>The outcome that ended the operation.</summary>
    /// <returns>The refusal or fault; null where none has.</returns>
    public Outcome? Ending() => FindEnding() is { } step ? _ends[step]!.Value.Outcome : null;

    /// <summary>Returns the step that ended the operation before another one was reached.</summary>
    /// <param name="step">The step that was not reached.</param>
    /// <returns>The position of the ending step; null if the given step was reached or has no result yet.</returns>
    public int? EndedBy(int step)
    {
        if (_ends[step]?.State != StepState.NotReached)
        {
            return null;
        }

        foreach (var awaited in Program.AwaitedBy(step))
        {
            if (_ends[awaited] is { } end && IsEnding(awaited, end))
            {
                return awaited;
            }

            if (EndedBy(awaited) is { } cause)
            {
                return cause;
            }
        }

        return Program.IsUndoable ? FindEnding() : null;
    }

    /// <summary>Returns a step's arguments before it can run, for its footprint. Unknown arguments have an arbitrary value of their type.</summary>
    /// <param name="step">The step.</param>
    /// <returns>The arguments; null if an unknown one determines the state that the step uses.</returns>
    public Value[]? Preview(int step) => Program.Steps[step].NamesItsState
        ? [.. Program.Steps[step].Arguments.Select(static argument => argument.Expression is ConstantExpression known ? known.Constant : CreateSample(argument.Parameter!))]
        : null;

    /// <inheritdoc/>
    Value IEvaluationScope.Argument(int index) => Value.Null;

    /// <inheritdoc/>
    Value IEvaluationScope.Field(int step, int field) =>
        _ends[step]?.Outcome is { IsDone: true } outcome && field < outcome.Fields.Length ? outcome.Fields[field] : Value.Null;

    /// <inheritdoc/>
    Value IEvaluationScope.Refusal(int step) =>
        _ends[step]?.Outcome is { Kind: OutcomeKind.Refused } outcome ? Value.Of(outcome.Code) : Value.Null;

    private static bool None(out StepTurn turn)
    {
        turn = default;
        return false;
    }

    private bool IsEnding(int step, in StepEnd end) => StepOrder.Ends(end, Program.Steps[step].OnRefusal);

    /// <summary>Whether an undoable operation is to be rolled back, as far as the step's group knows by itself.</summary>
    private bool IsGivenUp(int step)
    {
        if (!Program.IsFirstPhase(step))
        {
            return _isKept == false;
        }

        for (var earlier = 0; earlier < step; earlier++)
        {
            if (Program.Steps[earlier].Group == Program.Steps[step].Group && _ends[earlier] is { } end && IsEnding(earlier, end))
            {
                return true;
            }
        }

        return false;
    }

    private StepTurn Execute(int index)
    {
        var step = Program.Steps[index];
        try
        {
            if (step.When is not null && !step.When.Holds(this))
            {
                return new StepTurn(index, [], StepEnd.Skipped);
            }

            if (PassedStates.AreTooMany(this, index))
            {
                return new StepTurn(index, [], StepEnd.Of(EntitySteps.TooManyBytes));
            }

            var arguments = new Value[step.Arguments.Count];
            for (var i = 0; i < arguments.Length; i++)
            {
                var (expression, parameter) = step.Arguments[i];
                arguments[i] = expression.Evaluate(this);
                if (parameter is not null && !PassedStates.IsState(Program, expression)
                    && ArgumentBounds.FindInStep(parameter, arguments[i]) is { } problem)
                {
                    return Refuse(index, InvalidArgument, $"cannot call {step.Service}.{step.Operation}: {problem.Message}");
                }
            }

            return new StepTurn(index, arguments, null);
        }
        catch (OverflowException)
        {
            return Refuse(index, Overflow, $"cannot call {step.Service}.{step.Operation}: a number does not fit 64 bits");
        }
        catch (MismatchException mismatch)
        {
            return Refuse(index, mismatch.Code, $"cannot call {step.Service}.{step.Operation}: {mismatch.Message}");
        }
    }

    private StepTurn Refuse(int index, string code, string message) => new(index, [], Refused(index, code, message));

    private StepEnd Refused(int index, string code, string message) => StepEnd.Of(Outcome.Refused(code, $"Step '{Program.Steps[index].Id}' {message}"));

    private static Value CreateSample(ParameterDefinition parameter) => parameter.Type.Carrier switch
    {
        ValueKind.Long => Value.Of(parameter.Minimum ?? parameter.Maximum ?? 0),
        ValueKind.Bool => Value.Of(false),
        ValueKind.Json => Value.OfJson("0"u8.ToArray()),
        _ => Value.Of(""),
    };
}
