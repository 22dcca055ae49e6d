using System.Runtime.CompilerServices;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>Reads a cut (R1) at any replica that has it. Its parts are the same at all replicas, so another replica can go on if one fails.</summary>
/// <param name="plan">The plan.</param>
/// <param name="groups">The way to the groups.</param>
/// <param name="silos">Where the silos are.</param>
/// <param name="grains">Makes references.</param>
/// <param name="clock">The time.</param>
internal sealed class CutReader(Plan plan, GroupClient groups, SiloMap silos, IGrainFactory grains, TimeProvider clock)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Reads all parts of a group's cut.</summary>
    /// <param name="group">The group.</param>
    /// <param name="id">The id of the cut.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>The parts.</returns>
    /// <exception cref="NotDoneException">No replica has the cut any more.</exception>
    public async IAsyncEnumerable<byte[]> ReadAsync(GroupId group, string id, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reading = ReadPartAsync(group, id, part: 0, groups[group].Leaders.Known?.Node, end.Token);
        try
        {
            for (var next = 1L; await reading is (var node, { } bytes); next++)
            {
                // The replica makes the next part while the caller uses this one.
                reading = ReadPartAsync(group, id, next, node, end.Token);
                yield return bytes;
            }
        }
        finally
        {
            reading.Ignore();
            await end.CancelAsync();
        }
    }

    /// <summary>Tells all replicas that cuts are still needed, or not any more.</summary>
    /// <param name="cut">The groups.</param>
    /// <param name="id">The id of the cuts.</param>
    /// <param name="isWanted">Whether they are needed.</param>
    public void Hold(IEnumerable<GroupId> cut, string id, bool isWanted)
    {
        foreach (var group in cut)
        {
            foreach (var node in Nodes(first: null))
            {
                _ = GetReplica(node, group).HoldCutAsync(id, isWanted);
            }
        }
    }

    private async Task<(string Node, byte[]? Bytes)> ReadPartAsync(GroupId group, string id, long part, string? first, CancellationToken cancellationToken)
    {
        var begun = clock.GetTimestamp();
        var reason = "none of its replicas has it any more: they were started again, or many checkpoints were made at once";

        // Another replica must first pass the parts before this one.
        while (clock.GetElapsedTime(begun) < ScanTimes.FindLimit(Patience, part * StateCut.PartBytes))
        {
            foreach (var node in Nodes(first))
            {
                try
                {
                    if (await GetReplica(node, group).ReadCutAsync(id, part).WaitAsync(cancellationToken) is { IsKnown: true } read)
                    {
                        return (node, read.Bytes);
                    }
                }
                catch (Exception cause) when (cause is not OperationCanceledException)
                {
                    // Another replica has the cut too.
                    reason = cause.Message;
                }
            }

            await Task.Delay(Pause, clock, cancellationToken);
        }

        throw new NotDoneException($"the cut of group {group} cannot be read: {reason}. Make the checkpoint again");
    }

    private IEnumerable<string> Nodes(string? first) => plan.Nodes
        .Where(node => silos.Find(node) is not null)
        .OrderBy(node => !string.Equals(node, first, StringComparison.Ordinal));

    private IPaxosLogGrain GetReplica(string node, GroupId group) => grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group));
}
