using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Methods;
using Csmr.Composition.Plans;
using Csmr.Composition.Yaml;

namespace Csmr.Composition.Compiling;

/// <summary>Makes the conditions that steps require, and checks that the operation can roll its steps back.</summary>
/// <param name="scope">The steps so far.</param>
/// <param name="promise">What the operation promises.</param>
/// <param name="expressions">Makes the conditions.</param>
/// <param name="findings">Takes what is wrong.</param>
internal sealed class RequirementCompiler(StepScope scope, OperationPromise promise, ExpressionCompiler expressions, FindingList findings)
{
    /// <summary>Gives the last step of the scope the condition that the manifest requires of it.</summary>
    /// <param name="step">What the manifest says.</param>
    /// <param name="callee">The operation that it calls.</param>
    /// <returns>Whether nothing was wrong.</returns>
    public bool Compile(StepNode step, OperationPlan callee)
    {
        // An operation that keeps its steps can say only this: go on after each answer.
        if (step.Require is null || (step.Require is YamlScalar { Bool: true } && !promise.RollsStepsBack))
        {
            return true;
        }

        if (!MayRequire(step, callee) || expressions.Condition(step.Require) is not { } condition)
        {
            return false;
        }

        scope.Require(condition, isUnnamed: step is { RefuseAs: null, Require: not YamlScalar { Bool: true } });
        return true;
    }

    /// <summary>Checks that an operation which rolls steps back may be a part of this one.</summary>
    /// <param name="step">The step that calls it.</param>
    /// <param name="callee">The operation.</param>
    /// <returns>Whether it may.</returns>
    public bool MayCall(StepNode step, OperationPlan callee)
    {
        if (callee.OnRefusal != UndoRule.Undo || callee.Steps is [{ Require: null }])
        {
            return true;
        }

        if (!promise.RollsStepsBack)
        {
            findings.Add(
                FindingCodes.UndoBroken,
                step.Operation.Position,
                $"'{callee.Service}.{callee.Name}' rolls back its steps if one is refused, but this operation keeps them",
                promise.Consistency == Consistency.Atomic ? "write 'onRefusal: undo' at this operation, or 'onRefusal: keep' at the one that it calls" : "make this operation atomic");
            return false;
        }

        if (step.OnRefusal?.Value == RefusalRule.Continue && callee.Steps is [{ Require: not null }])
        {
            findings.Add(
                FindingCodes.BadRequire,
                step.OnRefusal.Position,
                $"'{callee.Service}.{callee.Name}' has a step with 'require', which always ends the operation",
                "leave 'onRefusal: continue' out");
            return false;
        }

        return true;
    }

    private bool MayRequire(StepNode step, OperationPlan callee)
    {
        var position = step.Require!.Position;
        if (promise.Consistency == Consistency.Independent)
        {
            findings.Add(FindingCodes.UndoNotAtomic, position, "'require' rolls back other steps, but an independent operation cannot do that", "make the operation atomic, or use 'when' at later steps");
            return false;
        }

        if (promise.OnRefusal == UndoRule.Keep)
        {
            findings.Add(FindingCodes.BadRequire, position, "'require' rolls back other steps, but this operation keeps them", "write 'onRefusal: undo' at the operation");
            return false;
        }

        if (step.OnRefusal?.Value == RefusalRule.Continue)
        {
            findings.Add(FindingCodes.BadRequire, position, "'require' ends the operation, but 'onRefusal: continue' goes on", "leave one of them out");
            return false;
        }

        var last = callee.Steps.Last(static own => !EntitySteps.IsStore(own.Operation));
        if (last.When is not null && step.Require is not YamlScalar { Bool: true })
        {
            findings.Add(
                FindingCodes.BadRequire,
                position,
                $"'require' is checked when '{callee.Service}.{callee.Name}' has ended, but its last step may be skipped",
                "say it at the steps inside");
            return false;
        }

        return true;
    }
}
