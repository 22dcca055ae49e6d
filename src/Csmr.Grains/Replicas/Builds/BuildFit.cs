using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Grains.Replicas.Builds;

/// <summary>
/// G14: finds out whether the data of a group fit its server's build, and keeps the answer. The group goes on meanwhile. What its build
/// writes after the scan's cut has all members of that build, and the comparison of the two builds covers it.
/// </summary>
internal sealed class BuildFit(GroupPlan group, IStateScan scan)
{
    private (string From, BuildMisfit? Misfit)? _compared;

    /// <summary>Returns the misfit, or why the states cannot be read now. Both are null if the data fit.</summary>
    /// <param name="from">The id of the group's build.</param>
    /// <param name="running">The machine in that build.</param>
    public async Task<(BuildMisfit? Misfit, string? Obstacle)> FindAsync(string from, IStateMachineType running)
    {
        if (group.Machine is not IComparedBuild next || _compared?.From == from)
        {
            return (_compared?.Misfit, null);
        }

        var gate = await Task.Run(() => next.OpenGate(running, group.IsCalledByWorkflows));
        var (refusal, obstacle) = gate is { Misfit: null, NeedsItems: true } ? await Task.Run(() => scan.PassAsync(group, gate)) : default;
        var misfit = refusal is null ? gate.Misfit : new BuildMisfit(refusal);
        _compared = obstacle is null ? (from, misfit) : null;
        return (misfit, obstacle);
    }
}
