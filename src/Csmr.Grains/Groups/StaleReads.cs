using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Groups;

/// <summary>
/// The reads of this silo that any replica of one group may answer, from a state that is not too old. While they are few, one replica answers them all, because three small
/// batches cost more than one. Silos choose different replicas. If many reads wait, the other replicas get their share.
/// </summary>
internal sealed class StaleReads(
    GroupPlan group, IEnumerable<string> nodes, SiloMap silos, IGrainFactory grains, GatewayOptions options, TimeProvider clock)
{
    private const int ManyReads = 64;

    private readonly StaleReadQueue[] _lines =
    [
        .. nodes.Select(node => new StaleReadQueue(node, grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group.Id)), options, clock)
        {
            Service = group.Family,
        }),
    ];

    private readonly int _home = Random.Shared.Next(short.MaxValue);

    /// <summary>Asks one replica after the other.</summary>
    /// <returns>The result; null if no replica has a state that is new enough, or the read meets pending operations over several groups.</returns>
    public async Task<GroupResult?> ReadAsync(Call call, byte[] invocation)
    {
        var first = First();
        for (var i = 0; i < _lines.Length; i++)
        {
            var line = _lines[(first + i) % _lines.Length];
            if (!IsOfUse(line))
            {
                continue;
            }

            try
            {
                if (await line.ReadAsync(invocation, call.AgeMsMax).WaitAsync(call.Deadline.Left, clock, call.Abandoned) is { } answer)
                {
                    return answer;
                }
            }
            catch (Exception cause) when (cause is TimeoutException or OperationCanceledException)
            {
                return new GroupResult(GroupResultKind.Unknown);
            }
        }

        return null;
    }

    /// <summary>The first replica, from this silo's own on, for which few reads wait. If many wait for all replicas, the one for which the fewest do.</summary>
    private int First()
    {
        var (best, fewest) = (_home, int.MaxValue);
        for (var i = _home; i < _home + _lines.Length && fewest >= ManyReads; i++)
        {
            var line = _lines[i % _lines.Length];
            if (line.Waiting < fewest && IsOfUse(line))
            {
                (best, fewest) = (i, line.Waiting);
            }
        }

        return best;
    }

    private bool IsOfUse(StaleReadQueue line) => !line.IsResting && silos.Find(line.Node) is not null;
}
