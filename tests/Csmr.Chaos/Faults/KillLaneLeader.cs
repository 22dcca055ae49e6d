using Csmr.Chaos.Clusters;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.Chaos.Faults;

/// <summary>SIGKILL of the leader of each lane in turn. It gives the run services with lanes, which other faults meet too.</summary>
public sealed class KillLaneLeader : KillOne, IFault
{
    private static readonly TimeSpan SpreadLimit = TimeSpan.FromMinutes(2);

    public override string Name => "kill-lane-leader";

    public override string Summary => "SIGKILL of the leader of each lane in turn, when three replicas lead the lanes";

    public Task PrepareAsync(ServerClusterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Manifest = ChaosManifest.TextWithLanes;
        return Task.CompletedTask;
    }

    protected override async Task<ClusterServer> PickAsync(FaultContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        IReadOnlyList<string> leaders = [];
        var areSpread = await Wait.SparinglyAsync(
            SpreadLimit,
            async () =>
            {
                leaders = (await context.Cluster.GroupAsync("audit", context.Cancellation)).LaneLeaders;
                return leaders.Except([""]).Count() == 3;
            },
            context.Cancellation);
        HarnessException.Require(areSpread, () => $"O5: after {SpreadLimit}, the lanes are led by {string.Join(", ", leaders)}");
        var lane = context.Turn % leaders.Count;
        context.Log($"{leaders[lane]}, leader of lane {lane + 1} of audit");
        return context.Cluster[leaders[lane]];
    }
}
