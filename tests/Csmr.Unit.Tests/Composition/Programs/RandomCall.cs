using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Machines;

namespace Csmr.Unit.Tests.Composition.Programs;

/// <summary>
/// A random operation with arguments, and machines that answer any invocation by a fixed function of it: with values, refusals
/// that are declared or not, and faults.
/// </summary>
internal sealed class RandomCall
{
    private const int Groups = 3;

    private static readonly ParameterDefinition[] Parameters =
    [
        new("text", ValueType.String, ""), new("number", ValueType.Long, ""), new("flag", ValueType.Bool, "") { IsOptional = true },
        new("any", ValueType.Json, "") { IsOptional = true },
    ];

    private static readonly FieldDefinition[] Fields =
        [new("ok", ValueType.Bool, ""), new("count", ValueType.Long, "", IsNullable: true), new("name", ValueType.String, ""), new("value", ValueType.Json, "", IsNullable: true)];

    private const int BytesMax = 30;

    private readonly Random _random;
    private readonly int _seed;
    private readonly bool _isThird;
    private readonly Lazy<Dictionary<string, ProgramStep>> _steps;

    /// <summary>Makes one.</summary>
    /// <param name="seed">Decides everything.</param>
    /// <param name="rollsStepsBack">Whether a refusal rolls back the steps. Then steps may require something, and machines have no defects: they refuse only what their operations declare.</param>
    /// <param name="level">The level of its expressions. From level 8 on, the machines of marked steps may throw.</param>
    public RandomCall(int seed, bool rollsStepsBack = false, int level = Levels.First)
    {
        (_seed, _random, _isThird) = (seed, new Random(seed), level >= Replay.ThirdManifestVersion);
        _steps = new(() => CompositeCall.Of(Plan!, Arguments!).Program.Steps.ToDictionary(static step => step.Operation, StringComparer.Ordinal));
        var steps = new List<StepPlan>();
        for (var count = _random.Next(1, 9); steps.Count < count;)
        {
            steps.Add(Step(steps.Count));
        }

        Plan = new OperationPlan
        {
            Name = "x",
            Service = "s",
            Summary = "",
            Access = OperationAccess.Update,
            Parameters = Parameters,
            Fields = Fields,
            Consistency = Consistency.Atomic,
            Steps = steps,
            Return = [.. Fields.Select(field => Of(field.Type, steps.Count, 3))],
        };
        Arguments =
        [
            Value.Of(Text()), Value.Of(Number()), _random.Next(3) == 0 ? Value.Null : Value.Of(_random.Next(2) == 0),
            _random.Next(3) == 0 ? Value.Null : Value.OfJson("""{"count":3,"list":[1]}"""u8.ToArray()),
        ];
        if (rollsStepsBack)
        {
            Plan = Plan with { OnRefusal = UndoRule.Undo, Steps = [.. steps.Select(Undoable)] };
        }
    }

    public OperationPlan Plan { get; }

    public Value[] Arguments { get; }

    /// <summary>What the machines answer: the same whenever they are asked the same.</summary>
    public Outcome Answer(string operation, ReadOnlySpan<Value> arguments)
    {
        var hash = new HashCodeOfText(_seed);
        hash.Add(operation);
        foreach (var argument in arguments)
        {
            hash.Add($"{argument.Kind}:{argument}");
        }

        var random = new Random(hash.Value);
        return random.Next(12) switch
        {
            0 or 1 => Outcome.Refused($"refused.{random.Next(3)}", "no"),
            2 => Outcome.Fault("machine-failed", "defect"),
            _ => Outcome.Done(
                Value.Of(random.Next(3) > 0),
                random.Next(4) == 0 ? Value.Null : Value.Of(random.Next(10) == 0 ? long.MaxValue : random.Next(20)),
                Value.Of($"n{random.Next(5)}"),
                random.Next(4) == 0 ? Value.Null : Value.OfJson("""{"count":7}"""u8.ToArray())),
        };
    }

    /// <summary>What the machines of an operation that rolls back its steps answer.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="state">The state of the group.</param>
    /// <returns>The same outcome whenever they are asked the same.</returns>
    public Outcome Answer(string operation, ReadOnlySpan<Value> arguments, string state)
    {
        var step = Plan.Steps.Single(step => step.Operation.Name == operation);
        if (step.Refusals is [{ Argument: >= 0 and var limited }] && ArgumentBounds.GetSize(arguments[limited]) > BytesMax)
        {
            return Outcome.Refused("too-large", "no");
        }

        var outcome = Answer(operation + state, arguments);
        var knowsKey = step.Operation.KeyParameters.Count > 0 && _steps.Value[operation].Arguments[0].Expression is ConstantExpression { Constant.IsNull: false };
        return outcome.IsDone ? state.Length % 2 == 0 ? outcome : Outcome.Done(outcome.Fields[0], outcome.Fields[1], Value.Of(new string('n', BytesMax)), Value.OfJson("""{"more":"than most steps take"}"""u8.ToArray()))
            : step.MayFail ? outcome
            : step.Refusals is [{ Argument: < 0 }] || (step.HasMovableKeys && !knowsKey) ? Outcome.Refused("refused.0", "no")
            : Outcome.Done(Value.Of(true), Value.Of(1), Value.Of("n"), Value.Null);
    }

    private StepPlan Undoable(StepPlan step, int index)
    {
        var operation = step.Operation with
        {
            Access = _random.Next(3) == 0 ? OperationAccess.Read : OperationAccess.Update,
            KeyParameters = _random.Next(2) == 0 ? ["text"] : [],
            Parameters = [.. step.Operation.Parameters.Select(parameter => parameter with
            {
                IsOptional = true,
                BytesMax = ReferenceEquals(parameter.Type, ValueType.Json) && _random.Next(3) == 0 ? BytesMax : parameter.BytesMax,
            })],
        };
        var made = step with
        {
            Operation = operation,
            Refusals = _random.Next(4) switch
            {
                0 => [new StepRefusal("refused.0", -1, 0)],
                1 when operation.Parameters.Count == Parameters.Length => [new StepRefusal("too-large", Parameters.Length - 1, BytesMax)],
                _ => [],
            },
            MayFail = _isThird && _random.Next(3) == 0,
            HasMovableKeys = _random.Next(8) == 0,
            Require = _random.Next(10) == 0 ? Condition(index + 1, 2) : null,
            OnRefusal = _random.Next(6) == 0 ? RefusalRule.Continue : RefusalRule.Stop,
        };
        return made.OnRefusal == RefusalRule.Continue ? made with { Require = null } : made;
    }

    private StepPlan Step(int index)
    {
        var declares = _random.Next(2) == 0;
        var operation = new OperationDefinition
        {
            Name = $"o{index}",
            Summary = "",
            Access = OperationAccess.Update,
            Parameters = [.. Parameters.Take(_random.Next(1, Parameters.Length + 1)).Select(Bounded)],
            Fields = Fields,
            Refusals = declares ? [new RefusalDefinition("refused.0", "")] : [],
        };
        return new StepPlan
        {
            Id = $"s{index}",
            Service = "s",
            Operation = operation,
            Arguments = [.. operation.Parameters.Select(parameter => Of(parameter.Type, index, 3))],
            When = _random.Next(3) == 0 ? Condition(index, 3) : null,
            OnRefusal = _random.Next(3) == 0 ? RefusalRule.Continue : RefusalRule.Stop,
            Router = new SingleRouter(new GroupId($"g{_random.Next(Groups)}")),
        };
    }

    private ParameterDefinition Bounded(ParameterDefinition parameter) => _random.Next(3) > 0 ? parameter
        : ReferenceEquals(parameter.Type, ValueType.Long) ? parameter with { Minimum = 0, Maximum = 40 }
        : ReferenceEquals(parameter.Type, ValueType.String) ? parameter with { BytesMax = 12 } : parameter;

    private Expression Of(ValueType type, int steps, int depth)
    {
        if (_isThird && depth > 0 && _random.Next(8) == 0)
        {
            return OfThirdVersion(type, steps, depth - 1);
        }

        if (depth > 0 && _random.Next(5) == 0)
        {
            return _random.Next(2) == 0
                ? new WhenExpression(Condition(steps, depth - 1), Of(type, steps, depth - 1))
                : new FirstExpression([Of(type, steps, depth - 1), Of(type, steps, depth - 1)]);
        }

        return type.Name switch
        {
            "bool" => Condition(steps, depth),
            "long" => Integer(steps, depth),
            "string" => Name(steps, depth),
            _ => Json(steps, depth),
        };
    }

    private Expression OfThirdVersion(ValueType type, int steps, int depth)
    {
        var name = _random.Next(4) switch { 0 => "name", 1 => "list", _ => "count" };
        var member = new MemberExpression(Json(steps, depth), name, ValueType.Json) { IsUndeclared = true };
        var isRequired = _random.Next(3) == 0;
        return (type.Name, _random.Next(3)) switch
        {
            ("long", 0) => new ArithmeticExpression(Arithmetic.Times, Integer(steps, depth), member),
            ("json", 0) => member,
            ("json", 1) => new CastExpression(member, ValueType.ListOf(ValueType.Long), isRequired, name),
            ("json", _) => new CastExpression(Json(steps, depth), ValueType.Record(Fields[1]), isRequired, name),
            _ => new CastExpression(member, type, isRequired, name),
        };
    }

    private Expression Condition(int steps, int depth) => _random.Next(depth > 0 ? 8 : 3) switch
    {
        0 => new ArgumentExpression(2, ValueType.Bool),
        1 or 2 when steps > 0 => new FieldExpression(_random.Next(steps), 0, ValueType.Bool),
        3 => new NotExpression(Condition(steps, depth - 1)),
        4 => new EqualsExpression(Of(ValueType.Long, steps, depth - 1), Of(ValueType.Long, steps, depth - 1)),
        5 => new AllExpression([Condition(steps, depth - 1), Condition(steps, depth - 1)]),
        6 => new AnyExpression([Condition(steps, depth - 1), Condition(steps, depth - 1)]),
        7 => new ComparisonExpression((Comparison)_random.Next(4), Integer(steps, depth - 1), Integer(steps, depth - 1)),
        _ => new ConstantExpression(Value.Of(_random.Next(4) > 0), ValueType.Bool),
    };

    private Expression Integer(int steps, int depth) => _random.Next(depth > 0 ? 6 : 3) switch
    {
        0 => new ArgumentExpression(1, ValueType.Long),
        1 or 2 when steps > 0 => new FieldExpression(_random.Next(steps), 1, ValueType.Long),
        3 => new ArithmeticExpression((Arithmetic)_random.Next(2), Integer(steps, depth - 1), Integer(steps, depth - 1)),
        4 => new MemberExpression(Json(steps, depth - 1), "count", ValueType.Long),
        _ => new ConstantExpression(Value.Of(Number()), ValueType.Long),
    };

    private Expression Name(int steps, int depth) => _random.Next(depth > 0 ? 6 : 3) switch
    {
        0 => new ArgumentExpression(0, ValueType.String),
        1 or 2 when steps > 0 => new FieldExpression(_random.Next(steps), 2, ValueType.String),
        3 => new TemplateExpression([new ConstantExpression(Value.Of("t"), ValueType.String), Of(ValueType.Long, steps, depth - 1)]),
        4 when steps > 0 => new RefusalExpression(_random.Next(steps)),
        _ => new ConstantExpression(Value.Of(Text()), ValueType.String),
    };

    private Expression Json(int steps, int depth) => _random.Next(depth > 0 ? 6 : 3) switch
    {
        0 => new ArgumentExpression(3, ValueType.Json),
        1 or 2 when steps > 0 => new FieldExpression(_random.Next(steps), 3, ValueType.Json),
        3 => new RecordExpression([new("count", Integer(steps, depth - 1)), new("name", Name(steps, depth - 1))], ValueType.Json),
        4 => new ListExpression([Integer(steps, depth - 1), Condition(steps, depth - 1)], ValueType.Json),
        _ => new JsonExpression(Of(ValueType.Long, steps, depth - 1)),
    };

    private string Text() => new('k', _random.Next(16));

    private long Number() => _random.Next(8) == 0 ? long.MaxValue : _random.Next(-5, 50);

    /// <summary>A hash that is the same in every process.</summary>
    private sealed class HashCodeOfText(int seed)
    {
        public int Value { get; private set; } = seed;

        public void Add(string text) => Value = (Value * 31) + (int)HashPartitions.Hash(text);
    }
}
