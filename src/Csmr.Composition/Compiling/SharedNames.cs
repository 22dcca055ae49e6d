using Csmr.Composition.Findings;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Decides between two operations with one name.</summary>
internal static class SharedNames
{
    /// <summary>Chooses the operation that is offered. A manifest stays good if a later release gives a built-in machine a name that is in use.</summary>
    /// <param name="present">The operation that has the name so far; null if there is none.</param>
    /// <param name="added">The other one.</param>
    /// <param name="position">The place that adds it.</param>
    /// <param name="findings">Receives a warning.</param>
    /// <returns>The operation; null if both have the same right to the name.</returns>
    public static OperationPlan? Choose(OperationPlan? present, OperationPlan added, Position position, FindingList findings)
    {
        if (present is null || present.RemovedReason is not null || added.RemovedReason is not null)
        {
            return present is null || added.RemovedReason is null ? added : present;
        }

        if (present.NameSince == added.NameSince)
        {
            return null;
        }

        var (older, newer) = present.NameSince < added.NameSince ? (present, added) : (added, present);
        findings.Add(
            FindingCodes.NameTaken,
            position,
            $"operation '{newer.Name}' of '{newer.Steps[0].Service}' is not offered, because an older operation has its name",
            "in a composition with 'add', rename one of them ('rename: {old: new}') or leave one out ('except')");
        return older;
    }
}
