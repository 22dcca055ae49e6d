using Csmr.Composition.Findings;
using Csmr.Composition.Methods;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>The arguments and earlier steps that the expressions of a composite operation can refer to.</summary>
/// <param name="parameters">The client's parameters.</param>
/// <param name="stepIds">The ids of all steps, in order.</param>
internal sealed class StepScope(IReadOnlyList<ParameterDefinition> parameters, IReadOnlyList<string> stepIds)
{
    private readonly Dictionary<string, StepAnswer?> _answers = new(StringComparer.Ordinal);
    private readonly List<StepPlan> _steps = [];
    private readonly List<PassedValue> _passed = [];

    public IReadOnlyList<ParameterDefinition> Parameters => parameters;

    /// <summary>The values of the arguments if a caller has sent them with its transaction; null if only a call gives them.</summary>
    public GivenValues? Given { get; init; }

    /// <summary>The steps so far. A nested operation is replaced by its steps.</summary>
    public IReadOnlyList<StepPlan> Steps => _steps;

    public DeclaredSchemas Schemas => field ??= new DeclaredSchemas(parameters, _steps);

    /// <summary>The values that the steps so far pass to their operations.</summary>
    public IReadOnlyList<PassedValue> Passed => _passed;

    /// <summary>The parts of answers that the text has referred to so far.</summary>
    public List<Expression> Referred { get; } = [];

    /// <summary>The meaning of <c>$item</c> in the current step; null if there is no item.</summary>
    public Expression? Item { get; set; }

    /// <summary>The names that are allowed after a <c>$</c>.</summary>
    public IEnumerable<string> Names => _answers.Keys.Prepend(Item is null ? "in" : "item").Prepend("in").Distinct();

    /// <summary>Adds a compiled step.</summary>
    public void Add(string id, IReadOnlyList<FieldDefinition> fields, InlinedSteps inlined)
    {
        int? refusable = inlined.Steps is [{ OnRefusal: RefusalRule.Continue }] ? _steps.Count : null;
        _steps.AddRange(inlined.Steps);
        _answers.TryAdd(id, new StepAnswer(fields, inlined.Outputs) { Refusable = refusable });
    }

    /// <summary>Adds steps without a name. <see cref="Name"/> adds their answer.</summary>
    public void Add(InlinedSteps inlined) => _steps.AddRange(inlined.Steps);

    /// <summary>Adds a name for the answer of earlier steps.</summary>
    public void Name(string id, StepAnswer answer) => _answers.TryAdd(id, answer);

    /// <summary>Takes a name back, so that it can be given anew.</summary>
    public void Unname(string id) => _answers.Remove(id);

    /// <summary>Gives the last step a condition that must hold when it has ended, beside those that it has.</summary>
    public void Require(Expression condition, bool isUnnamed)
    {
        var last = _steps.FindLastIndex(static step => !EntitySteps.IsStore(step.Operation));
        _steps[last] = _steps[last] with
        {
            Require = StepInliner.Both(_steps[last].Require, condition),
            HasUnnamedRequire = _steps[last].HasUnnamedRequire || isUnnamed,
        };
    }

    /// <summary>Replaces the steps by ones with further conditions.</summary>
    public void Replace(StepPlan[] steps)
    {
        _steps.Clear();
        _steps.AddRange(steps);
    }

    /// <summary>Records a passed value.</summary>
    public void Pass(PassedValue passed) => _passed.Add(passed);

    /// <summary>Adds a step with a reported error. References to it cause no further errors.</summary>
    public void AddBroken(string id) => _answers.TryAdd(id, null);

    /// <summary>Whether there is an earlier step with this id. Its answer is null if the step has a reported error.</summary>
    public bool TryFind(string id, out StepAnswer? answer) => _answers.TryGetValue(id, out answer);

    /// <summary>Whether the current or a later step has this id.</summary>
    public bool IsLater(string id) => !_answers.ContainsKey(id) && stepIds.Contains(id);

    /// <summary>Refers to an argument. The argument of a transaction is a constant.</summary>
    public Expression GetArgument(int index) => Given is null ? new ArgumentExpression(index, parameters[index].Type) : Given.Take(index);

    /// <summary>Determines which values may be null under a condition.</summary>
    public NullFacts Facts(Expression? condition) => new(parameters, _steps, condition);

    /// <summary>Creates the definition of an answer's field. Its documentation comes from the step's field or the argument that contains the value.</summary>
    public FieldDefinition CreateField(string name, Expression expression)
    {
        var isNullable = Facts(null).MayBeNull(expression);
        var source = expression;
        while (source is WhenExpression or FirstExpression)
        {
            source = source is WhenExpression guarded ? guarded.Then : ((FirstExpression)source).Choices[0];
        }

        return source switch
        {
            FieldExpression field when _steps[field.Step].Operation.Fields[field.Field] is var original =>
                original with { Name = name, IsNullable = isNullable },
            ArgumentExpression argument => new FieldDefinition(name, expression.Type, parameters[argument.Index].Summary, isNullable),
            ArithmeticExpression when Schemas.MayHaveFraction(source) =>
                new FieldDefinition(name, ValueType.Json, "", isNullable) { Schema = ExactNumber.Schema },
            _ => new FieldDefinition(name, expression.Type, "", isNullable),
        };
    }
}

/// <summary>The answer of a step.</summary>
/// <param name="Fields">The fields of the called operation.</param>
/// <param name="Outputs">One expression for each field.</param>
internal sealed record StepAnswer(IReadOnlyList<FieldDefinition> Fields, IReadOnlyList<Expression> Outputs)
{
    /// <summary>The step whose refusal does not end the operation, so that later steps can refer to it; null if there is none.</summary>
    public int? Refusable { get; init; }
}
