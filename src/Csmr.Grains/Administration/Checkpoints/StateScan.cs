using Csmr.Composition.Plans;
using Csmr.Grains.Replicas.Builds;
using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>Reads the items of a group from a cut, as a checkpoint does.</summary>
internal sealed class StateScan(CheckpointService checkpoints) : IStateScan
{
    public async Task<(string? Refusal, string? Obstacle)> PassAsync(ShardPlan shard, IDataGate gate)
    {
        try
        {
            var items = checkpoints.Maker.ReadServiceAsync(shard).SelectMany(static part => StateCut.ReadItems(part));
            return (await items.Select(item => gate.Find(ref item)).FirstOrDefaultAsync(static refusal => refusal is not null), null);
        }
        catch (Exception cause) when (cause is NotDoneException or OutcomeUnknownException)
        {
            return (null, $"its states cannot be compared with the build yet: {cause.Message}");
        }
    }
}
