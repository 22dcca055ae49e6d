using System.Globalization;
using Csmr.Composition.Compiling.Checks;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles the steps of a composite operation.</summary>
internal sealed class StepCompiler(CompilationContext context, StepScope scope, OperationPromise promise)
{
    private readonly FindingList _findings = context.Findings;
    private readonly ExpressionCompiler _expressions = new(scope, context.Findings);
    private readonly ArgumentCasts _casts = new(context, scope);
    private readonly RequirementCompiler _requirements = new(scope, promise, new ExpressionCompiler(scope, context.Findings), context.Findings);

    /// <summary>Compiles a step and adds it to the scope. If the step calls a composite operation, that operation's steps are added.</summary>
    /// <param name="step">The step.</param>
    /// <returns>Whether there was no error.</returns>
    public bool Compile(StepNode step)
    {
        var callee = Callee(step);
        if (step.ForEach is { } each)
        {
            var isWhole = Each(step, each, callee);
            scope.Item = null;
            return isWhole;
        }

        var when = step.When is null ? null : _expressions.Condition(step.When);
        var arguments = callee is null ? null : Arguments(step, callee, when);
        if (callee is null || arguments is null || (step.When is not null && when is null))
        {
            scope.AddBroken(step.Id.Value);
            return false;
        }

        var id = step.Id.Value;
        var inlined = StepInliner.Inline(
            callee, scope.Steps.Count, when, own => arguments[own.Index], inner => callee.Steps.Count == 1 ? id : $"{id}.{inner}", step.OnRefusal?.Value);
        scope.Add(id, callee.Fields, inlined.RefuseAs(step.RefuseAs).Check(ComputedBounds.List(callee, arguments)));
        return _requirements.Compile(step, callee);
    }

    /// <summary>
    /// Creates a step for each possible item of a list. Such a step is executed only if the list has that item. After the compilation, there are only
    /// ordinary steps.
    /// </summary>
    private bool Each(StepNode step, Located<string> each, OperationPlan? callee)
    {
        var outputs = new List<IReadOnlyList<Expression>>();
        NullFacts? facts = null;
        var list = callee is null ? null : FindList(step, each);
        var itemsMax = list is null ? 0 : scope.Parameters[list.Index].ItemsMax ?? 0;
        for (var i = 0; i < itemsMax; i++)
        {
            var item = new ItemExpression(list!, i, list!.Type.Element!);
            scope.Item = item;
            var condition = step.When is null ? null : _expressions.Condition(step.When);
            var when = StepInliner.Both(new NotExpression(new EqualsExpression(item, ConstantExpression.Null)), condition);
            var arguments = step.When is not null && condition is null ? null : Arguments(step, callee!, when);
            if (arguments is null)
            {
                break; // The same error would be reported for each further item.
            }

            var id = string.Create(CultureInfo.InvariantCulture, $"{step.Id.Value}.{i + 1}");
            var inlined = StepInliner.Inline(
                callee!, scope.Steps.Count, when, own => arguments[own.Index], inner => callee!.Steps.Count == 1 ? id : $"{id}.{inner}")
                .RefuseAs(step.RefuseAs)
                .Check(ComputedBounds.List(callee!, arguments));
            scope.Add(inlined with { Steps = [.. inlined.Steps.Select(made => made with { Item = i + 1 })] });
            if (!RequireOfItem(step, callee!, inlined))
            {
                break;
            }

            outputs.Add(inlined.Outputs);
            facts ??= scope.Facts(new NotExpression(new EqualsExpression(item, ConstantExpression.Null)));
        }

        if (outputs.Count == 0 || outputs.Count < itemsMax)
        {
            scope.AddBroken(step.Id.Value);
            return false;
        }

        var results = callee!.Fields
            .Select((field, index) => new EachExpression(
                list!,
                [.. outputs.Select(output => output[index])],
                facts!.MayBeNull(outputs[0][index]) ? ValueType.Json : field.Type))
            .ToArray();
        scope.Name(step.Id.Value, new StepAnswer([.. callee.Fields.Select((field, index) => field with { Type = results[index].Type, IsNullable = false })], results));
        return true;
    }

    /// <summary>The condition of one item's step: there, the step's name stands for the answer about this item.</summary>
    private bool RequireOfItem(StepNode step, OperationPlan callee, InlinedSteps inlined)
    {
        scope.Name(step.Id.Value, new StepAnswer(callee.Fields, inlined.Outputs));
        var isWhole = _requirements.Compile(step, callee);
        scope.Unname(step.Id.Value);
        return isWhole;
    }

    /// <summary>Returns the client's list of a <c>forEach</c>; null if there is an error, which is reported.</summary>
    private ArgumentExpression? FindList(StepNode step, Located<string> each)
    {
        if (step.OnRefusal is not null)
        {
            _findings.Add(FindingCodes.BadRefusalRule, step.OnRefusal.Position, "'onRefusal' is only allowed for a single call, but this step calls the operation for each item", "remove one of them");
            return null;
        }

        if (_expressions.Value(new YamlScalar(each.Position, each.Value, IsPlain: true)) is not { } expression)
        {
            return null;
        }

        if (expression is ArgumentExpression list && scope.Parameters[list.Index] is { ItemsMax: not null, Type.Element: not null })
        {
            return list;
        }

        _findings.Add(
            FindingCodes.BadForEach,
            each.Position,
            "'forEach' needs a list among the client's arguments, because the groups must be known at the start",
            "declare an argument '{type: list, of: string, itemsMax: 16}' and write 'forEach: $in.argument'");
        return null;
    }

    private OperationPlan? Callee(StepNode step)
    {
        var plan = context.Require(step.Service)?.Require(step.Operation, _findings);
        if (plan?.RemovedReason is null)
        {
            return plan is null || (MayBeCalled(step, plan) && _requirements.MayCall(step, plan)) ? plan : null;
        }

        _findings.Add(
            FindingCodes.RemovedOperation,
            step.Operation.Position,
            $"'{plan.Service}' has removed '{plan.Name}': {plan.RemovedReason}",
            "call the lower service that still offers it");
        return null;
    }

    private bool MayBeCalled(StepNode step, OperationPlan plan)
    {
        if (plan.Steps.Count == 1)
        {
            return true;
        }

        if (step.OnRefusal is not null)
        {
            _findings.Add(
                FindingCodes.BadRefusalRule,
                step.OnRefusal.Position,
                $"'{plan.Service}.{plan.Name}' has {plan.Steps.Count} steps, but 'onRefusal' is only allowed for a single one",
                plan.IsSpread ? "leave it out: the store has several groups" : "write it at the steps of that operation");
            return false;
        }

        if (promise.Consistency == Consistency.Independent && plan.Consistency == Consistency.Atomic)
        {
            _findings.Add(
                FindingCodes.AtomicBroken,
                step.Operation.Position,
                $"'{plan.Service}.{plan.Name}' is atomic, but this operation is independent, so its steps would not be atomic",
                "make this operation atomic too, or make the called one independent");
            return false;
        }

        return true;
    }

    /// <summary>Compiles one expression for each parameter of the called operation; null if there is an error, which is reported.</summary>
    private Expression[]? Arguments(StepNode step, OperationPlan callee, Expression? when)
    {
        var given = step.With is null ? SameNamed(step, callee) : With(step, callee);
        if (given is null)
        {
            return null;
        }

        var facts = scope.Facts(when);
        var keys = Destinations.KeyArguments(callee);
        var arguments = new Expression[callee.Parameters.Count];
        var isWhole = true;
        for (var i = 0; i < arguments.Length; i++)
        {
            var parameter = callee.Parameters[i];
            if (given.TryGetValue(parameter.Name, out var argument))
            {
                isWhole &= scope.Given is null ? CheckNull(parameter, argument) : GivenValues.CheckNull(parameter, argument, _findings);
                isWhole &= Fit(parameter, argument, facts, keys.Contains(i), out arguments[i])
                    && PassOn(parameter, arguments[i], argument.Position);
                continue;
            }

            arguments[i] = ConstantExpression.Null;
            if (!parameter.IsOptional)
            {
                isWhole = false;
                _findings.Add(
                    FindingCodes.MissingArgument,
                    step.Operation.Position,
                    $"'{step.Service.Value}.{callee.Name}' needs the argument '{parameter.Name}' ({parameter.Type})",
                    step.With is null ? "add it under 'with', because the client has no argument with that name" : "add it under 'with'");
            }
        }

        return isWhole ? arguments : null;
    }

    /// <summary>Returns the default for <c>with</c>: the client's arguments with the same names.</summary>
    private Dictionary<string, Located<Expression>> SameNamed(StepNode step, OperationPlan callee)
    {
        var given = new Dictionary<string, Located<Expression>>(StringComparer.Ordinal);
        foreach (var (parameter, index) in scope.Parameters.Select(static (parameter, index) => (parameter, index)))
        {
            if (callee.Parameters.Any(wanted => wanted.Name == parameter.Name))
            {
                given.Add(parameter.Name, new Located<Expression>(scope.GetArgument(index), step.Operation.Position));
            }
        }

        return given;
    }

    private Dictionary<string, Located<Expression>>? With(StepNode step, OperationPlan callee)
    {
        var given = new Dictionary<string, Located<Expression>>(StringComparer.Ordinal);
        var isWhole = true;
        foreach (var entry in step.With!.Entries)
        {
            if (!callee.Parameters.Any(parameter => parameter.Name == entry.Key))
            {
                isWhole = false;
                _findings.Add(
                    FindingCodes.UnknownArgument,
                    entry.KeyPosition,
                    $"'{step.Service.Value}.{callee.Name}' has no argument '{Suggestion.Shown(entry.Key)}'",
                    Suggestion.Among(entry.Key, "it has", callee.Parameters.Select(static parameter => parameter.Name)));
            }

            var expression = _expressions.Value(entry.Value);
            isWhole &= expression is not null;
            if (expression is not null)
            {
                given[entry.Key] = new Located<Expression>(expression, entry.Value.Position);
            }
        }

        return isWhole ? given : null;
    }

    private bool Fit(ParameterDefinition parameter, Located<Expression> argument, NullFacts facts, bool isKey, out Expression fitted)
    {
        var expression = _casts.Apply(parameter, argument.Value, facts);
        var position = argument.Position;
        fitted = expression;
        var isNull = expression is ConstantExpression { Constant.IsNull: true };
        if (!isNull && !parameter.Type.Accepts(expression.Type))
        {
            _findings.Add(
                FindingCodes.WrongType,
                position,
                ArgumentChecks.DescribeWrongType(parameter, expression),
                ArgumentChecks.AdviseOnType(expression));
            return false;
        }

        if (!parameter.IsOptional && facts.MayBeNull(expression))
        {
            _findings.Add(
                FindingCodes.MaybeNull,
                position,
                $"argument '{parameter.Name}' is required, but this may be null",
                isNull ? "write a value" : "add a condition with 'when': a result of the step that the value comes from, or '{not: {equals: [it, null]}}'");
            return false;
        }

        if (isKey && (!expression.IsKnownAtStart() || expression.MayRefuse()))
        {
            _findings.Add(
                FindingCodes.KeyNotFromClient,
                position,
                $"argument '{parameter.Name}' determines the called group, so it must come only from the client's arguments, without arithmetic",
                expression is CastExpression ? "use an argument of type string under 'in', not a part of a JSON value" : "use '$in'");
            return false;
        }

        if (parameter.ItemsMax is { } itemsMax && !IsKnownList(expression, itemsMax))
        {
            _findings.Add(
                FindingCodes.BadForEach,
                position,
                $"the called operation has steps for each item of argument '{parameter.Name}', so it must be a list of at most {itemsMax} items that comes only from the client's arguments",
                "pass a client's list, or a list of '$in' values");
            return false;
        }

        fitted = _casts.Guard(parameter, parameter.Type.Carrier == ValueKind.Json ? AsJson(expression) : expression, facts);
        if (fitted is ConstantExpression constant && ArgumentBounds.Find(parameter, constant.Constant) is { } problem && !isNull)
        {
            _findings.Add(FindingCodes.ConstantOutOfBounds, position, problem.Message);
            return false;
        }

        return CheckKnownValue(parameter, expression, position);
    }

    private bool CheckNull(ParameterDefinition parameter, Located<Expression> argument)
    {
        if (!parameter.IsGuard || argument.Value is not ConstantExpression { Constant.IsNull: true })
        {
            return true;
        }

        _findings.Add(FindingCodes.MaybeNull, argument.Position, $"argument '{parameter.Name}' cannot be null", "leave it out");
        return false;
    }

    private bool CheckKnownValue(ParameterDefinition parameter, Expression expression, Position position)
    {
        if (ArgumentChecks.FindNeverRight(parameter, expression) is { } wrong)
        {
            _findings.Add(FindingCodes.NeverRight, position, wrong);
        }

        if (ArgumentChecks.FindBadText(parameter, expression) is not { } flaw)
        {
            return true;
        }

        _findings.Add(FindingCodes.BadText, position, flaw);
        return false;
    }

    /// <summary>Records the passed values, for the bounds of the client's arguments. A constant must be within its bounds.</summary>
    private bool PassOn(ParameterDefinition parameter, Expression argument, Position position)
    {
        var isWhole = true;
        foreach (var passed in PassedValue.Of(argument, parameter with { IsGuard = false }))
        {
            scope.Pass(passed);
            if (passed.Value is ConstantExpression { Constant: { IsNull: false } constant }
                && ArgumentBounds.Find(passed.Parameter, constant) is { } problem)
            {
                isWhole = false;
                _findings.Add(FindingCodes.ConstantOutOfBounds, position, problem.Message);
            }
        }

        return isWhole;
    }

    private bool IsKnownList(Expression expression, int itemsMax) => expression switch
    {
        ArgumentExpression argument => scope.Parameters[argument.Index].ItemsMax is not null,
        ListExpression list => list.Items.Count <= itemsMax && list.IsKnownAtStart() && !list.MayRefuse(),
        _ => expression is ConstantExpression,
    };

    private static Expression AsJson(Expression expression) => expression switch
    {
        ConstantExpression constant => new ConstantExpression(JsonExpression.Of(constant.Constant), constant.Type),
        _ when expression.Type.Carrier != ValueKind.Json => new JsonExpression(expression),
        _ => expression,
    };
}
