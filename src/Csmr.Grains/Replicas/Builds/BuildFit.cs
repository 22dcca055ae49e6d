using Csmr.Composition.Plans;
using Csmr.Machines;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Builds;

/// <summary>
/// G14: finds out whether the data of a group fit its server's build, and keeps the answer. The group goes on meanwhile. What its build
/// writes after the scan's cut has all members of that build, and the comparison of the two builds covers it.
/// </summary>
internal sealed class BuildFit(GroupPlan group, IStateScan scan)
{
    private readonly Dictionary<(string From, string Service), BuildMisfit?> _compared = [];

    /// <summary>Finds the machine that a build has for a shard; null if it lacks the service.</summary>
    public static IStateMachineType? FindType(MachineBuild build, ShardPlan shard) =>
        build.ListShards(shard.Group).FirstOrDefault(code => code.Shard.Service.SequenceEqual(shard.Service))?.Type;

    /// <summary>Returns the misfit of each service that has one, or why the states cannot be read now.</summary>
    /// <param name="running">The group's build.</param>
    public async Task<(Dictionary<string, BuildMisfit> Misfits, string? Obstacle)> FindAsync(MachineBuild running)
    {
        var misfits = new Dictionary<string, BuildMisfit>();
        foreach (var shard in group.Shards)
        {
            if (!_compared.TryGetValue((running.Id, shard.Service), out var misfit))
            {
                (misfit, var obstacle) = await CompareAsync(shard, FindType(running, shard));
                if (obstacle is not null)
                {
                    return ([], obstacle);
                }

                _compared[(running.Id, shard.Service)] = misfit;
            }

            if (misfit is not null)
            {
                misfits[shard.Service] = misfit;
            }
        }

        return (misfits, null);
    }

    // A service that the running build lacks may have entities from an earlier one. They are compared like those of a checkpoint.
    private async Task<(BuildMisfit? Misfit, string? Obstacle)> CompareAsync(ShardPlan shard, IStateMachineType? running)
    {
        if (shard.Machine is not IComparedBuild next)
        {
            return default;
        }

        var gate = await Task.Run(() => next.OpenGate(running, shard.IsCalledByWorkflows));
        var needsItems = gate.Misfit is null && (gate.NeedsItems || running is null);
        var (refusal, obstacle) = needsItems ? await Task.Run(() => scan.PassAsync(shard, gate)) : default;
        return (refusal is null ? gate.Misfit : new BuildMisfit(refusal), obstacle);
    }
}
