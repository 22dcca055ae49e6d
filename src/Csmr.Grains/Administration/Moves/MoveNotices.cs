using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Replicas;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Administration.Moves;

/// <summary>SH7: tells all servers how far a service has moved to a shared group.</summary>
internal sealed class MoveNotices(Plan plan, ClusterSilos silos, IGrainFactory grains)
{
    /// <summary>Tells each node, and each gateway that runs.</summary>
    /// <exception cref="NotDoneException">One of them does not answer, or its manifest lacks the move.</exception>
    public async Task TellAllAsync(ShardPlan shard, MoveStage stage)
    {
        var obstacles = await Task.WhenAll(plan.Nodes.Union(silos.List()).Select(silo => TellAsync(silo, shard, stage)));
        if (Array.Find(obstacles, static obstacle => obstacle is not null) is { } first)
        {
            throw new NotDoneException($"the move of '{shard.Service}' needs all servers, and {first}. Then run it again");
        }
    }

    private async Task<string?> TellAsync(string silo, ShardPlan shard, MoveStage stage)
    {
        try
        {
            return await grains.GetGrain<ISiloGrain>(ReplicaKey.OfSilo(silo)).NoteMoveAsync(shard.Id.Name, shard.MovesTo!, stage)
                ? null
                : $"the manifest of {silo} lacks 'movesTo: {shard.MovesTo}'. Finish the rollout";
        }
        catch (Exception cause)
        {
            return $"{silo} has not noted it ({cause.GetType().Name}). Start it with this version and this manifest";
        }
    }
}
