using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

internal static class StepFootprints
{
    /// <summary>Computes what the steps of one group touch.</summary>
    public static Footprint GetFootprint(this Executor executor, ICompositeRun run, int group)
    {
        var items = new List<FootprintItem>();
        for (var step = 0; step < run.StepCount; step++)
        {
            if (run.GetGroup(step) != group)
            {
                continue;
            }

            var footprint = run.Preview(step) is not { } preview ? Footprint.Everything
                : run.IsFirstPhase(step) ? executor.FootprintToRollBack(preview)
                : executor.GetFootprint(preview);
            if (footprint.IsEverything)
            {
                return footprint;
            }

            items.AddRange(footprint.Items);
        }

        return Footprint.Of([.. items]);
    }
}
