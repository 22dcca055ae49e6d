using Csmr.Composition.Compiling.Checks;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Compiles a composite operation of an extension.</summary>
/// <param name="context">The shared state of the compilation.</param>
/// <param name="extended">The extended service.</param>
/// <param name="defaults">The default promise.</param>
internal sealed class OperationCompiler(CompilationContext context, CompiledService extended, OperationPromise defaults)
{
    private const int StepsMax = 64;
    private const int ExpressionsMax = 1000;
    private const int DepthMax = 80;

    private readonly FindingList _findings = context.Findings;

    /// <summary>Compiles the operation.</summary>
    /// <param name="node">Its definition.</param>
    /// <returns>The plan; null if there is an error, which is reported.</returns>
    public OperationPlan? Compile(OperationNode node)
    {
        var inherited = extended.Find(node.Name.Value) is { RemovedReason: null } offered ? offered : null;
        if (node.Arguments is null && inherited is null && extended.IsReported(node.Name.Value))
        {
            // The arguments come from an operation with a reported error, so references to them cannot be checked.
            return null;
        }

        var declared = node.Arguments?.Select(static argument => argument.Parameter) ?? inherited?.Parameters ?? [];
        var plan = Compile(node, inherited, declared);
        if (plan is null || node.Arguments is not null)
        {
            return plan;
        }

        // A caller must not get the impression that an inherited argument, such as an expected version, has counted.
        var used = UnusedArguments.ListUsed(plan);
        return used.Count == plan.Parameters.Count ? plan : Compile(node, inherited, declared.Where(one => used.Contains(one.Name)));
    }

    private OperationPlan? Compile(OperationNode node, OperationPlan? inherited, IEnumerable<ParameterDefinition> declared)
    {
        var scope = new StepScope(
            [.. declared.OrderBy(static parameter => parameter.IsOptional)], [.. node.Steps.Select(static step => step.Id.Value)])
        {
        };
        var isWhole = !node.IsBroken && node.Steps.Count > 0;
        var promise = GetPromise(node);
        var steps = new StepCompiler(context, scope, promise);
        var nodes = new List<StepNode>();
        foreach (var step in node.Steps)
        {
            if (scope.TryFind(step.Id.Value, out _))
            {
                isWhole = false;
                _findings.Add(FindingCodes.DefinedTwice, step.Id.Position, $"two steps have the id '{step.Id.Value}'", "give one of them another 'id'");
            }

            isWhole &= steps.Compile(step);
            nodes.AddRange(Enumerable.Repeat(step, scope.Steps.Count - nodes.Count));
            if (scope.Steps.Count > StepsMax)
            {
                _findings.Add(FindingCodes.TooComplex, node.Name.Position, $"operation '{node.Name.Value}' has more than {StepsMax} steps", "nest less");
                return null;
            }
        }

        Expression[] referred = [.. scope.Referred];
        if (Answer(node, scope) is not { } answer || !isWhole)
        {
            return null;
        }

        var unseen = new UnseenConditions(scope, nodes, referred) { Outputs = answer.Outputs };
        scope.Replace(promise.RollsStepsBack ? unseen.Require() : unseen.StopBehind(_findings));
        var plan = Finish(node, scope, answer, inherited, promise);
        return plan is not null && new UndoChecks(_findings).Check(plan, nodes) ? plan : null;
    }

    /// <summary>Compiles the answer: the manifest's <c>return</c>, or else the answer of the only step, or of the step that calls the extended operation.</summary>
    private StepAnswer? Answer(OperationNode node, StepScope scope)
    {
        if (node.Return is not null)
        {
            var expression = new ExpressionCompiler(scope, _findings).Value(node.Return);
            return expression is null ? null : new StepAnswer([scope.CreateField(OutcomeJson.ResultName, expression)], [expression]);
        }

        var replaced = node.Steps.Where(step => step.Service.Value == extended.Name && step.Operation.Value == node.Name.Value).ToArray();
        var only = replaced.Length == 1 ? replaced[0] : node.Steps.Count == 1 ? node.Steps[0] : null;
        if (only is not null)
        {
            scope.TryFind(only.Id.Value, out var answer);
            return answer is null ? null : answer with
            {
                Fields = [.. answer.Fields.Select((field, index) => field with { IsNullable = scope.Facts(null).MayBeNull(answer.Outputs[index]) })],
            };
        }

        if (!node.IsBroken)
        {
            _findings.Add(
                FindingCodes.NoReturn,
                node.Name.Position,
                $"operation '{node.Name.Value}' has several steps and no 'return'",
                "define the client's answer: 'return: {ok: $step.ok}'");
        }

        return null;
    }

    private OperationPlan? Finish(OperationNode node, StepScope scope, StepAnswer answer, OperationPlan? inherited, OperationPromise promise)
    {
        var expressions = scope.Steps.SelectMany(static step => step.Expressions).Concat(answer.Outputs);
        if (expressions.SelectMany(ExpressionExtensions.All).Take(ExpressionsMax + 1).Count() > ExpressionsMax || expressions.Any(static expression => expression.IsDeeperThan(DepthMax)))
        {
            _findings.Add(
                FindingCodes.TooComplex, node.Name.Position, $"operation '{node.Name.Value}' has more than {ExpressionsMax} expressions, or nests them deeper than {DepthMax}", "nest less");
            return null;
        }

        if (NarrowParameters(node, scope) is not { } parameters)
        {
            return null;
        }

        var isPlain = scope.Steps is [{ When: null, OnRefusal: RefusalRule.Stop }] && answer.Outputs.All(static (output) => output is FieldExpression) && node.Return is null;
        var plan = new OperationPlan
        {
            Name = node.Name.Value,
            Service = extended.Name,
            Summary = node.Summary ?? inherited?.Summary ?? $"Calls {string.Join(", then ", node.Steps.Select(static step => $"{step.Service.Value}.{step.Operation.Value}"))}.",
            Access = scope.Steps.Any(static step => step.Operation.Access == OperationAccess.Update) ? OperationAccess.Update : OperationAccess.Read,
            Parameters = parameters,
            Fields = answer.Fields,
            Refusals = NamedRefusals.Declare(scope.Steps),
            Consistency = promise.Consistency,
            OnRefusal = promise.OnRefusal,
            Steps = scope.Steps,
            Return = isPlain ? null : answer.Outputs,
        };
        UnusedArguments.Check(node, plan, _findings);
        return FailingSteps.Mark(plan with { Example = ExampleAnswer.Of(plan) }, context);
    }

    private OperationPromise GetPromise(OperationNode node)
    {
        var consistency = node.Consistency?.Value ?? defaults.Consistency;
        if (consistency == Consistency.Atomic)
        {
            return new OperationPromise(consistency, node.OnRefusal?.Value ?? defaults.OnRefusal);
        }

        if (node.OnRefusal?.Value == UndoRule.Undo)
        {
            _findings.Add(
                FindingCodes.UndoNotAtomic, node.OnRefusal.Position, $"'{node.Name.Value}' is independent, so a refusal cannot roll back its other steps", "make it atomic, or write 'onRefusal: keep'");
        }

        return new OperationPromise(consistency, UndoRule.Keep);
    }

    /// <summary>Returns the parameters with the additional bounds of the steps' parameters that receive their values.</summary>
    private ParameterDefinition[]? NarrowParameters(OperationNode node, StepScope scope)
    {
        var parameters = scope.Parameters.ToArray();
        foreach (var passed in scope.Passed)
        {
            passed.Narrow(parameters);
        }

        var clashing = parameters.FirstOrDefault(static parameter => !ParameterBounds.HasValue(parameter));
        if (clashing is null)
        {
            return parameters;
        }

        var position = node.Arguments?.First(argument => argument.Parameter.Name == clashing.Name).Position ?? node.Name.Position;
        _findings.Add(FindingCodes.ClashingBounds, position, $"no value of argument '{clashing.Name}' is within the bounds of all parameters that receive it", "change its bounds, or the steps that receive it");
        return null;
    }
}
