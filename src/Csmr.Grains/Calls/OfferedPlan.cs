using Csmr.Composition.Plans;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Calls;

/// <summary>The operations that all their groups can execute. The others appear when the upgrade of the cluster is finished.</summary>
/// <param name="plan">The whole plan.</param>
/// <param name="groups">The way to the groups.</param>
internal sealed class OfferedPlan(Plan plan, GroupClient groups)
{
    private readonly FirstLocations _first = new(plan);
    private volatile bool _isWhole = plan.Operations.All(static operation => operation.Versions.Count == 0);

    /// <summary>The plan with the operations that are enabled, and whether these are all.</summary>
    public (Plan Plan, bool IsWhole) Now
    {
        get
        {
            if (_isWhole)
            {
                return (plan, true);
            }

            // A group never gives up a level that it has reached.
            var offered = plan.GetOffered(shard => groups[_first.FindFirst(shard).Group].Leaders.MachineVersion);
            _isWhole = offered.Operations.Count == plan.Operations.Count;
            return _isWhole ? (plan, true) : (offered, false);
        }
    }
}
