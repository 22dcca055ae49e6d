using Csmr.Calls;
using Csmr.Composition.Model;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Calls;

/// <summary>
/// Finds out that an atomic call will be refused, before its program is made. Making it is much of the work of a refusal, and an
/// overloaded gateway refuses most calls.
/// </summary>
internal sealed class OverloadCheck(GroupClient groups, KnownLocations locations)
{
    /// <summary>Finds an overloaded group that each call of the operation updates, whatever its arguments are.</summary>
    public GroupId? FindGroup(Call call)
    {
        if (call.Plan is not { Consistency: Consistency.Atomic, Steps: { Count: > 1 } steps })
        {
            return null;
        }

        // The group that had a moved key may keep the answer of this call.
        if (call.Identity.IsRepeatable && !locations.IsEmpty)
        {
            return null;
        }

        for (var i = 0; i < steps.Count; i++)
        {
            if (steps[i] is { When: null, Operation: { Access: OperationAccess.Update } operation, Router.Groups: [var shard] }
                && (operation.KeyParameters.Count == 0 || locations.IsEmpty)
                && locations.FindFirst(shard).Group is var group
                && groups.Find(group)?.GetLimit(isOrdered: true).Admit(call.Deadline) == false)
            {
                return group;
            }
        }

        return null;
    }
}
