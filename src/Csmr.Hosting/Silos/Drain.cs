using System.Diagnostics;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Prepares a silo for its stop. It reports that it is not ready, so that load balancers stop sending new clients, and continues to serve calls. A gateway
/// does so for a fixed time. A replica does so until its groups have a majority without it.
/// </summary>
internal static class Drain
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Drains the silos of this process.</summary>
    /// <param name="silos">The process's silos.</param>
    /// <param name="limit">The maximum time.</param>
    /// <param name="output">Receives messages about the wait.</param>
    /// <returns>Completes when the silos may stop.</returns>
    public static async Task RunAsync(SiloSet silos, TimeSpan limit, TextWriter output)
    {
        if (silos.Services.GetService<ServingState>() is { } state)
        {
            state.IsDraining = true;
        }

        if (limit == TimeSpan.Zero)
        {
            return;
        }

        var silo = silos.Settings[0];
        await output.WriteLineAsync($"Received a signal to stop. {silo.Name} continues to serve calls for at most {limit.TotalSeconds:0} s.");
        await output.FlushAsync();
        await (silo.Directory is null ? Task.Delay(limit) : WaitForMajorityAsync(
            silos.Services.GetRequiredService<IClusterView>(), silos.Services.GetRequiredService<IClusterAdmin>(), silo.Name, limit, output));
    }

    /// <summary>Whether the voters of a group that run and stay are a majority without those of a node.</summary>
    /// <param name="group">The group.</param>
    /// <param name="node">The node.</param>
    /// <returns>Also true if the node has no voter of the group, or its only one, because a wait would not help.</returns>
    internal static bool HasMajorityWithout(GroupStatus group, string node)
    {
        var voters = group.Replicas.Where(static replica => replica.Status?.Role is not "learner").ToArray();
        var others = voters.Count(replica => replica.Node != node && replica is { IsReachable: true, Status: { Role: "leader" or "follower", IsLeaving: false } });
        return voters.Length == 1 || Array.TrueForAll(voters, voter => voter.Node != node) || others > voters.Length / 2;
    }

    /// <summary>
    /// Waits until a node may stop. Several nodes may get their signals at once. So a node announces its stop, and then looks again: of two nodes that
    /// count on each other, at least one sees the other's announcement. It takes its own back, and tries again after a random pause.
    /// </summary>
    internal static async Task WaitForMajorityAsync(IClusterView view, IClusterAdmin admin, string node, TimeSpan limit, TextWriter output)
    {
        var watch = Stopwatch.StartNew();
        while (true)
        {
            var begun = watch.Elapsed;
            var needing = await FindNeedingAsync(view, node);
            if (needing.Length == 0)
            {
                admin.AnnounceStop(isLeaving: true);
                needing = await FindNeedingAsync(view, node);
            }

            if (needing.Length == 0)
            {
                return;
            }

            var isOver = watch.Elapsed >= limit;
            admin.AnnounceStop(isOver);
            if (isOver)
            {
                await output.WriteLineAsync($"{node} stops, although these groups have no majority without it: {string.Join(", ", needing)}.");
                return;
            }

            await Task.Delay((Pause + watch.Elapsed - begun) * (0.5 + Random.Shared.NextDouble()));
        }
    }

    private static async Task<string[]> FindNeedingAsync(IClusterView view, string node) =>
        [.. (await view.GetStatusAsync()).Groups.Where(group => !HasMajorityWithout(group, node)).Select(static group => group.Id.Name)];
}
