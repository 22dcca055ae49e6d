using System.Globalization;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Administration;

/// <summary>The answer of another node about its replica.</summary>
/// <param name="Status">Null if it has given none.</param>
/// <param name="IsSilent">Whether the node runs, and has not answered in time.</param>
internal readonly record struct PeerAnswer(string Node, ReplicaStatus? Status, bool IsSilent = false);

/// <summary>
/// Tells whether a rollout may go on to the next server, as far as one group of this server is concerned (G11). The log is not enough for
/// that: the replica must vote, and must have executed the log. Not thread-safe.
/// </summary>
/// <param name="node">This server.</param>
/// <param name="hasEmptyDisk">Whether it has started without data.</param>
internal sealed class RolloutGuard(string node, GroupPlan group, bool hasEmptyDisk)
{
    // Until this server votes, or knows that the group does not miss it. A group in memory begins anew instead.
    private bool _mayBeMissed = hasEmptyDisk && group.Durability != Durability.Memory;
    private bool _hadReplica = group.Replicas.Any(replica => replica.Node == node);

    // The end of the log when the replica had caught up with it. Later lag is load, and makes no server unready.
    private long? _replayEnd;

    /// <summary>Whether <see cref="Explain"/> needs the answers of the other nodes.</summary>
    public bool NeedsPeers(ReplicaStatus? own, long? chosenUpTo) =>
        own is { Code.Missing: not null } || (chosenUpTo is null && own is { Role: "outcast" } or { HasLostSnapshot: true })
        || (_mayBeMissed && IsAbsent(own));

    /// <summary>Takes one check.</summary>
    /// <param name="own">The status of this server's replica; null if it does not answer.</param>
    /// <param name="chosenUpTo">The slots that it must know; null if no leader is reached.</param>
    /// <returns>Why the rollout must wait; null if it need not.</returns>
    public string? Explain(ReplicaStatus? own, long? chosenUpTo, IReadOnlyList<PeerAnswer> peers)
    {
        var absence = ReplicaWatch.ExplainAbsence(own, chosenUpTo, group.Durability);
        if (own is null)
        {
            return absence;
        }

        var votes = GroupTrouble.Votes(own);
        _mayBeMissed &= !votes;
        _hadReplica |= own.Role is "outcast" or "learner";
        _replayEnd = votes && own.Code?.Missing is null ? _replayEnd : null;
        return own switch
        {
            { Code.Missing: { } build } => ExplainBuild(own, build, peers) ?? absence,
            { Role: "outcast" } when chosenUpTo is null && IsLost(peers) => null,
            { HasLostSnapshot: true } when chosenUpTo is null && GroupExistence.IsLost(group, ListAnswers(own, peers)) => null,
            { Role: "follower" } when chosenUpTo is not null && GroupTrouble.Executes(own) => absence ?? ExplainReplay(own),
            _ => _mayBeMissed && IsAbsent(own) ? ExplainEmpty(peers) : absence,
        };
    }

    private static bool IsAbsent(ReplicaStatus? status) => status?.Role is "none" or "removed" or "forming";

    private static bool HasData(PeerAnswer peer) =>
        GroupTrouble.Votes(peer.Status) || peer.Status?.Role is "learner" or "starting" or "stopped";

    // A rollout of a new build must get past one such replica, because the group switches only when all servers run that build.
    private static string? ExplainBuild(ReplicaStatus own, string build, IReadOnlyList<PeerAnswer> peers)
    {
        var needed = Math.Max(2, (own.Members.Count(static member => !member.IsLearner) + 1) / 2);
        return peers.Count(static peer => GroupTrouble.CanLead(peer.Status)) >= needed
            ? null
            : $"lacks build {build}, and too few other replicas execute. Start this server once with that build";
    }

    // No replica is left to protect, and waiting cures nothing. The server stays in use for its other groups.
    private bool IsLost(IReadOnlyList<PeerAnswer> peers) => !peers.Any(peer =>
        HasData(peer) || peer.IsSilent || (peer.Status is null && group.Replicas.Any(replica => replica.Node == peer.Node)));

    private (string Node, ReplicaStatus? Status)[] ListAnswers(ReplicaStatus own, IReadOnlyList<PeerAnswer> peers) =>
        [(node, own), .. peers.Select(static peer => (peer.Node, peer.Status))];

    private string? ExplainReplay(ReplicaStatus own) => own.AppliedUpTo >= (_replayEnd ??= own.ChosenUpTo)
        ? null
        : string.Create(CultureInfo.InvariantCulture, $"replays its log: slot {own.AppliedUpTo} of {_replayEnd}");

    private string? ExplainEmpty(IReadOnlyList<PeerAnswer> peers)
    {
        var members = peers.Where(HasData).Select(static peer => peer.Status!).Where(static status => status.Members.Count > 0)
            .MaxBy(static status => status.Configuration)?.Members;
        if (members is null)
        {
            // A new group waits for nodes that do not run yet, and they may start only when this one is ready.
            return peers.Any(peer => (_hadReplica && HasData(peer)) || peer.IsSilent) ? "looks for its group" : null;
        }

        // A replacement removes the lost replica first. An odd number of voters is a whole group, also if the manifest wants a larger one.
        var isMember = members.Any(member => member.Node == node);
        var voters = members.Count(static member => !member.IsLearner);
        _hadReplica |= isMember;
        _mayBeMissed = isMember || (_hadReplica && voters % 2 == 0 && voters < group.Replicas.Count);
        return isMember ? "looks for its group"
            : _mayBeMissed ? "waits for a new replica. Without a balancer, run csmr add-replica"
            : null;
    }
}
