using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>A call of an operation: its groups, and the program that they run. It only depends on the plan and the arguments.</summary>
public sealed class CompositeCall
{
    private CompositeCall(IReadOnlyList<GroupId> destinations, CompositeProgram program, IReadOnlyList<int> planSteps) =>
        (Destinations, Program, PlanSteps) = (destinations, program, planSteps);

    /// <summary>The groups, sorted by name: the destinations D(m). Empty if all conditions are false for these arguments.</summary>
    public IReadOnlyList<GroupId> Destinations { get; }

    /// <summary>The program. It refers to groups by their positions in <see cref="Destinations"/>.</summary>
    public CompositeProgram Program { get; }

    /// <summary>The position in the plan for each step of the program.</summary>
    public IReadOnlyList<int> PlanSteps { get; }

    /// <summary>Whether a step uses a moved key.</summary>
    public bool HasMovedKeys => Program.Steps.Any(static step => step.Location is { Epoch: > 0 });

    /// <summary>Whether a step uses a moved key, or a shard of a shared group.</summary>
    public bool NamesShards => Program.Steps.Any(static step => step.Location is not null);

    /// <summary>Whether its steps have the marks of <see cref="LongResults"/>.</summary>
    internal bool IsMarked { get; private init; }

    /// <summary>Creates the call of an operation.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="arguments">One value for each parameter, from <see cref="ArgumentBinder"/>.</param>
    /// <param name="locations">The groups of moved keys; null if no key was moved.</param>
    /// <returns>The call.</returns>
    public static CompositeCall Of(OperationPlan plan, Value[] arguments, IKeyLocations? locations = null) =>
        Of(plan, arguments, locations, mayMark: true);

    /// <summary>Creates the call that stands for a request. The marks of <see cref="LongResults"/> are no part of that.</summary>
    internal static CompositeCall OfRequest(OperationPlan plan, Value[] arguments) => Of(plan, arguments, locations: null, mayMark: false);

    private static CompositeCall Of(OperationPlan plan, Value[] arguments, IKeyLocations? locations, bool mayMark)
    {
        var positions = new int[plan.Steps.Count];
        var evaluation = new PartialEvaluation(GivenNull.Remove(arguments), positions);
        var reached = new List<(ProgramStep Step, GroupId Group)>(positions.Length);
        var planSteps = new List<int>(positions.Length);
        for (var i = 0; i < positions.Length; i++)
        {
            var when = plan.Steps[i].CheckedWhen is { } condition ? evaluation.ReduceWhen(condition, plan) : null;
            if (when is ConstantExpression known && known.Constant != Value.Of(true))
            {
                positions[i] = -1;
                continue;
            }

            positions[i] = reached.Count;
            planSteps.Add(i);
            reached.Add(Reach(plan.Steps[i], when is ConstantExpression ? null : when, evaluation, arguments, locations));
        }

        GroupId[] destinations = [.. reached.Select(static pair => pair.Group).Distinct().OrderBy(static group => group.Name, StringComparer.Ordinal)];
        ProgramStep[] steps = [.. reached.Select(pair => pair.Step with { Group = Array.IndexOf(destinations, pair.Group) })];
        StepPlan[] plans = plan.RollsStepsBack ? [.. planSteps.Select(step => plan.Steps[step])] : [];
        var isMarked = mayMark && plan is { RollsStepsBack: true, IsSpread: false }
            && LongResults.NeedMarks(plans, steps, destinations.Length);
        var undoable = plan.RollsStepsBack ? UndoRules.MakeUndoable(plans, steps, isMarked) : null;
        var program = new CompositeProgram(destinations.Length, undoable ?? steps, isUndoable: undoable is not null);
        return new CompositeCall(destinations, program, planSteps) { IsMarked = isMarked };
    }

    /// <summary>
    /// Whether a step may end the operation, as far as the plan determines it. Values that only depend on the client's arguments are
    /// assumed to be valid.
    /// </summary>
    /// <param name="step">The step.</param>
    /// <returns>Whether it may.</returns>
    public static bool MayEnd(StepPlan step) => step.MayFail || (step.OnRefusal == RefusalRule.Stop
        && (step.Refusals.Any(refusal => refusal.Argument < 0 || !step.Arguments[refusal.Argument].IsKnownAtStart())
            || step.CheckedWhen?.MayRefuse() == true
            || step.Arguments.Select(static (expression, index) => (expression, index)).Any(argument =>
                !argument.expression.IsKnownAtStart()
                && (ArgumentBounds.Has(step.Operation.Parameters[argument.index]) || argument.expression.MayRefuse()))));

    private static (ProgramStep Step, GroupId Group) Reach(
        StepPlan step, Expression? when, PartialEvaluation evaluation, Value[] given, IKeyLocations? locations)
    {
        var parameters = step.Operation.Parameters;
        var arguments = new ProgramArgument[parameters.Count];
        var known = new Value[parameters.Count];
        var mayNotFit = when is not null && when.MayRefuse();
        for (var i = 0; i < arguments.Length; i++)
        {
            // To conditions and computations, a given null is a missing argument.
            if (parameters[i].Null == NullMeaning.Value && step.Arguments[i] is ArgumentExpression own && GivenNull.Is(given[own.Index]))
            {
                arguments[i] = new ProgramArgument(new ConstantExpression(GivenNull.Value, ValueType.Json), null);
                continue;
            }

            var expression = evaluation.Reduce(step.Arguments[i]);
            known[i] = expression is ConstantExpression constant ? constant.Constant : Value.Null;
            var fits = expression is ConstantExpression && ArgumentBounds.FindInStep(parameters[i], known[i]) is null;
            arguments[i] = new ProgramArgument(expression, fits ? null : parameters[i]);
            mayNotFit |= !fits && (expression is ConstantExpression || ArgumentBounds.Has(parameters[i]) || expression.MayRefuse());
        }

        var written = CountToWrite(step.Operation, arguments);
        var version = written == 0 ? step.Operation.Since : Math.Max(step.Operation.Since, parameters[written - 1].Since);
        var keys = step.Operation.KeyParameters.Select(step.Operation.IndexOf);
        var location = KeyLocation.Find(locations, step.Router.Route(known), step.Operation, known);
        var program = new ProgramStep
        {
            Group = 0, // Set when all groups are known.
            Id = step.Id,
            Service = step.Service,
            Operation = step.Operation.Signature ?? step.Operation.Name,
            Arguments = written == arguments.Length ? arguments : arguments[..written],
            When = when,
            Require = step.Require is { } require && evaluation.Reduce(require) is var left && !IsTrue(left) ? left : null,
            OnRefusal = step.OnRefusal,
            MayBeRefused = mayNotFit || step.Refusals.Any(refusal => refusal.Since <= version && MayCome(refusal, arguments)),
            MayFail = step.MayFail,
            Store = step.Store,
            TellsAnswer = step.TellsAnswer,
            PassesStates = step.Operation.PassesStates,
            Location = location.NamesShard && step.Store is null ? location : null,
            NamesItsState = (step.Operation.KeyParameters.Count > 0 ? keys.Select(key => arguments[key]) : arguments).All(IsConstant),
        };
        return (program, location.Group);
    }

    /// <summary>Returns the number of written arguments. As in <see cref="OperationDefinition.CountToWrite"/>, newer ones that are not given are omitted, so that older machine versions can read the call.</summary>
    private static int CountToWrite(OperationDefinition operation, ProgramArgument[] arguments)
    {
        var count = arguments.Length;
        while (count > 0 && operation.Parameters[count - 1].Since > operation.Since && arguments[count - 1].Expression is ConstantExpression { Constant.IsNull: true })
        {
            count--;
        }

        return count;
    }

    private static bool MayCome(in StepRefusal refusal, ProgramArgument[] arguments) =>
        refusal.Argument < 0 || arguments[refusal.Argument].Expression is not ConstantExpression known
        || ArgumentBounds.GetSize(known.Constant) > refusal.BytesMax;

    private static bool IsTrue(Expression condition) => condition is ConstantExpression known && known.Constant == Value.Of(true);

    private static bool IsConstant(ProgramArgument argument) => argument.Expression is ConstantExpression;
}
