using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Grains.Replicas.Builds;

/// <summary>
/// G14: leads all items that the group of a shard has of its service through the gate of a build, while the group goes on.
/// </summary>
internal interface IStateScan
{
    /// <summary>Returns the gate's first refusal, or why the group cannot be read now. Both are null if all items fit.</summary>
    Task<(string? Refusal, string? Obstacle)> PassAsync(ShardPlan shard, IDataGate gate);
}
