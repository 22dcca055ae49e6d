using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Administration.Upgrades;

/// <summary>Compares the states of all replicas at one slot of each group's log. Replicas that differ must not be raised, whatever the reason.</summary>
/// <param name="plan">The plan.</param>
/// <param name="callers">The way to the groups.</param>
/// <param name="silos">Where the silos are.</param>
/// <param name="view">Knows the replicas.</param>
/// <param name="grains">Makes references.</param>
/// <param name="clock">The time.</param>
internal sealed class GroupDigests(Plan plan, GroupClient callers, SiloMap silos, IClusterView view, IGrainFactory grains, TimeProvider clock)
{
    private const int GroupsAtOnceMax = 8;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly TransferClient _calls = new(callers, clock);
    private readonly CutReader _cuts = new(plan, callers, silos, grains, clock);

    /// <summary>Compares them.</summary>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>The differences; none if all replicas of each group are equal.</returns>
    public async Task<IReadOnlyList<string>> CompareAsync(CancellationToken cancellationToken)
    {
        var problems = new List<string>();
        foreach (var groups in plan.Groups.Chunk(GroupsAtOnceMax))
        {
            problems.AddRange((await Task.WhenAll(groups.Select(group => CompareAsync(group.Id, cancellationToken)))).OfType<string>());
        }

        return problems;
    }

    private async Task<string?> CompareAsync(GroupId group, CancellationToken cancellationToken)
    {
        var request = new RequestId(new GatewaySession().Id, 1, 0);
        var cut = request.Session.ToString();
        try
        {
            await _calls.ExecuteAsync(group, request, TransferOperations.Pack(TransferOperations.Cut, Value.Of(cut)));
            var status = await view.GetGroupAsync(group, cancellationToken);
            var executing = status!.Replicas.Where(static replica => !replica.IsWitness).Select(static replica => replica.Node).ToArray();
            var digests = await Task.WhenAll(executing.Select(node => DigestAsync(group, node, cut, cancellationToken)));
            return Array.IndexOf(digests, null) is >= 0 and var silent
                ? $"the replica of group '{group}' on {executing[silent]} has not executed everything yet: try again when it has"
                : digests.Distinct(StringComparer.Ordinal).Count() > 1
                    ? $"the replicas of group '{group}' differ ({string.Join(", ", executing.Zip(digests, static (node, digest) => $"{node}: {digest}"))}): replace the one that is alone (csmr remove-replica, csmr add-replica)"
                    : null;
        }
        catch (NotDoneException cause)
        {
            return $"the replicas of group '{group}' cannot be compared: {cause.Message}";
        }
        finally
        {
            _cuts.Hold([group], cut, isWanted: false);
        }
    }

    // The cut is an entry of the log, and a replica may execute it a little later.
    private async Task<string?> DigestAsync(GroupId group, string node, string cut, CancellationToken cancellationToken)
    {
        var begun = clock.GetTimestamp();
        var replica = grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group));
        while (true)
        {
            string? digest = null;
            try
            {
                digest = await replica.DigestCutAsync(cut).WaitAsync(cancellationToken);
            }
            catch (Exception cause) when (cause is not OperationCanceledException && clock.GetElapsedTime(begun) < Patience)
            {
                // The loop asks again.
            }

            if (digest is not null || clock.GetElapsedTime(begun) > Patience)
            {
                return digest;
            }

            await Task.Delay(Pause, clock, cancellationToken);
        }
    }
}
