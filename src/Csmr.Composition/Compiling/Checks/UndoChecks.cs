using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Composition.Compiling.Checks;

/// <summary>Checks what a refusal of one step means to the other steps of an atomic operation.</summary>
/// <param name="findings">Takes what is wrong.</param>
internal sealed class UndoChecks(FindingList findings)
{
    /// <summary>Checks an operation. Warns if a refusal would leave a step done.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="nodes">For each step the one of the manifest that it was made for.</param>
    /// <returns>Whether nothing was wrong.</returns>
    public bool Check(OperationPlan plan, IReadOnlyList<StepNode> nodes)
    {
        if (plan.Consistency == Consistency.Independent)
        {
            return true;
        }

        if (plan.OnRefusal == UndoRule.Keep)
        {
            WarnOfDoneSteps(plan, nodes);
            return true;
        }

        var isFirst = UndoRules.FindFirstPhase(plan);
        var early = Enumerable.Range(0, nodes.Count).FirstOrDefault(step => isFirst[step] && plan.Steps[step].Operation.CannotBeTakenBack, -1);
        if (early < 0)
        {
            return true;
        }

        findings.Add(
            FindingCodes.CannotBeRolledBack,
            nodes[early].Operation.Position,
            $"step '{plan.Steps[early].Id}' cannot be rolled back, but runs while other steps may still be refused",
            "let no step that may be refused refer to it or come after it in its group, or write 'onRefusal: keep' at the operation");
        return false;
    }

    /// <summary>Steps of one operation that is called were warned of there.</summary>
    private void WarnOfDoneSteps(OperationPlan plan, IReadOnlyList<StepNode> nodes)
    {
        StepRisk[] risks = [.. plan.Steps.Select(StepRisk.Of)];
        for (var refused = 1; refused < nodes.Count; refused++)
        {
            if (!risks[refused].MayEnd)
            {
                continue;
            }

            for (var done = 0; done < refused; done++)
            {
                if ((!ReferenceEquals(nodes[done], nodes[refused]) || nodes[done].ForEach is not null) && risks[done].Writes && !plan.Steps[done].Operation.ChangesNothing)
                {
                    findings.Add(
                        FindingCodes.StaysDone,
                        nodes[done].Operation.Position,
                        $"step '{plan.Steps[done].Id}' stays done if step '{plan.Steps[refused].Id}' is refused",
                        "write 'onRefusal: undo' at the operation");
                    return;
                }
            }
        }
    }
}
