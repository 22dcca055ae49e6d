using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Replicas.Membership;

/// <summary>
/// Finds out whether a group exists, for a silo that has no data of it on its disk. The replicas of a group form it once. A silo may have no data because the
/// manifest has moved the group, or because its disk was lost. If the silos of the manifest formed the group again then, two groups would have one name.
/// </summary>
internal static class GroupDiscovery
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseOfGroup = TimeSpan.FromMilliseconds(1);

    // With a shorter pause, silos with hundreds of new groups would be busy with these questions.
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Asks all nodes of the manifest until one knows the group, or all have answered that they do not. A group in memory begins anew if all its replicas have
    /// restarted. So it needs the answers of its own nodes only.
    /// </summary>
    /// <param name="known">The members that the last call has found; empty for the first call.</param>
    /// <param name="awaits">Takes the nodes without an answer, after each round of questions.</param>
    /// <returns>
    /// The members in the newest configuration that a node has, or those of the plan if all disks are lost; null if the group does not
    /// exist; empty if this silo stops before it knows.
    /// </returns>
    public static async Task<IReadOnlyList<MemberEntry>?> FindAsync(
        GroupPlan group, IReadOnlyList<MemberEntry> known, LocalReplicas local, SiloMap silos, IGrainFactory grains, TimeProvider clock,
        Action<string[]> awaits)
    {
        var others = local.Nodes.Where(node => !string.Equals(node, local.Silo, StringComparison.Ordinal)).ToArray();
        var replicas = Array.ConvertAll(others, node => grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group.Id)));
        var isInMemory = group.Durability == Durability.Memory;
        var isNeeded = Array.ConvertAll(others, node => !isInMemory || group.Replicas.Select(static replica => replica.Node).Concat(known.Select(static member => member.Node)).Contains(node, StringComparer.Ordinal));
        var (shortest, pause) = (PauseMin + (local.Groups.Count * PauseOfGroup), TimeSpan.Zero);
        while (!local.IsStopping)
        {
            var changed = silos.Changed;
            var answers = await Task.WhenAll(
                replicas.Select(async other => (await LeaderFinder.AskAsync(other, AnswerLimit, clock)).Status));
            if (answers.Where(static answer => answer is { Role: "leader" or "follower" or "candidate" or "pre-candidate" or "learner" }).MaxBy(static member => member!.Configuration) is { } member)
            {
                awaits([]);
                return member.Members;
            }

            // A node without an answer may have the group. So may a node with an older manifest, which does not know the group's name.
            var awaited = others.Where((_, i) => isNeeded[i] && !HasNoData(answers[i])).ToArray();
            awaits(awaited);
            if (awaited.Length == 0)
            {
                var isLost = !isInMemory && (local.Formed.Contains(group.Id) || Array.Exists(answers, GroupExistence.KnowsGroup));
                var planned = group.Replicas.Select(static one => new MemberEntry(one.Id.Ordinal, one.Node, one.IsWitness, false));
                return isLost ? [.. planned] : null;
            }

            // A node that has just joined answers in a moment.
            await Task.Delay(shortest, clock);
            await changed.WaitAsync(pause, clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            pause = changed.IsCompleted ? TimeSpan.Zero : TimeSpan.FromTicks(Math.Min((pause + shortest).Ticks * 2, PauseMax.Ticks));
        }

        return [];

        bool HasNoData(ReplicaStatus? answer) => GroupExistence.HasNoData(answer) && !(isInMemory && answer!.Role == "removed");
    }
}
