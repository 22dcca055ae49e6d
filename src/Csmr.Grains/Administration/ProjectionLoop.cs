using Csmr.Composition.Plans;
using Csmr.Grains.Calls;

namespace Csmr.Grains.Administration;

/// <summary>
/// Tells each node the names of the projections that report to this gateway. The gateway may have no disk, or may go for good. An erasure
/// must name their tables even so.
/// </summary>
internal sealed class ProjectionLoop(Plan plan, CallRunner calls, ClusterSilos silos, LoopContext context)
    : BackgroundLoop("projection", OnFailure.Retry(Pause), context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly HashSet<(string Node, string Projection)> _told = [];

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        var untold = calls.Projections.List().Where(static one => !one.IsSilent)
            .SelectMany(one => plan.Nodes.Select(node => (Node: node, Projection: one.Name)))
            .Except(_told).ToArray();
        var answers = await Task.WhenAll(untold.Select(
            one => silos.TryAskAsync(one.Node, (IHistoryGrain grain) => grain.KeepProjectionAsync(one.Projection)))).WaitAsync(stopping);
        _told.UnionWith(untold.Where((_, at) => answers[at] is { Answer: true }));
        return Pause;
    }
}
