using Csmr.Composition.Plans;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Groups;

/// <summary>Tells by the answers of all nodes whether a group is new, or has lost its data. A node without an answer has null.</summary>
internal static class GroupExistence
{
    /// <summary>Why a replica on a disk that has come back too late does not run.</summary>
    public const string MissedReset = "its data are from before a reset of the group. Use the newer data directory, or an empty one";

    /// <summary>Whether the group was never formed, as far as the running nodes know.</summary>
    public static bool IsNew(IReadOnlyList<(string Node, ReplicaStatus? Status)> asked) =>
        asked.Any(static answer => answer.Status?.Role == "forming")
        && asked.All(static answer => answer.Status is null or { Role: "forming" or "none", WasFormed: false });

    /// <summary>Whether the group cannot serve without a reset, unless its disks come back.</summary>
    public static bool IsLost(GroupPlan group, IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        var statuses = asked.Select(static answer => answer.Status).ToArray();
        if (group.Durability == Durability.Memory || Array.Exists(statuses, static status => status is { IsServing: true }))
        {
            return false;
        }

        if (FindNewest(asked) is not { } newest)
        {
            return Array.TrueForAll(statuses, IsGone) && Array.Exists(statuses, KnowsGroup);
        }

        var voters = newest.Members.Where(static member => !member.IsLearner).ToArray();
        var gone = asked.Where(static one => one.Status?.Role != "forming" && IsGone(one.Status)).Select(static one => one.Node);
        var left = voters.Select(static member => member.Node).Except(gone);
        return left.Count() <= voters.Length / 2 || Array.Exists(statuses, static status => status is { AwaitsReset: true })
            || HasLostAllStates(asked);
    }

    /// <summary>Whether a node has answered, and has no data of the group.</summary>
    public static bool HasNoData(ReplicaStatus? status) => status?.Role is "none" or "forming" or "outcast" or "removed";

    /// <summary>Whether a node without a running replica knows that the group was formed.</summary>
    public static bool KnowsGroup(ReplicaStatus? status) => status is { WasFormed: true } or { Role: "outcast" or "removed" or "stopped" };

    public static string DescribeLoss(GroupId group, IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        if (asked.FirstOrDefault(static answer => answer.Status?.Stopped == MissedReset).Node is { } late)
        {
            return $"The data on {late} are from before a reset of the group. "
                + $"Start it with its newer data directory, or let the group begin empty: csmr reset-group {group}.";
        }

        if (HasLostAllStates(asked))
        {
            var damaged = string.Join(", ", asked.Where(static one => one.Status?.LostSlot > 0).Select(static one => one.Node));
            return $"The group is lost, because its state is missing or damaged on {damaged}, and no other replica has it. "
                + $"Let it begin empty, and then restore a backup of its service: csmr reset-group {group}.";
        }

        var nodes = string.Join(", ", asked.Where(static answer => answer.Status?.Role == "outcast").Select(static answer => answer.Node));
        return nodes.Length == 0 && asked.Any(static answer => answer.Status?.LastReset > 0)
            ? $"The reset of the group is not finished. If it has broken off, run it again: csmr reset-group {group}."
            : $"The group is lost, because its data are gone{(nodes.Length > 0 ? $" on {nodes}" : "")}. "
                + $"Bring the disks back, or let it begin empty: csmr reset-group {group}.";
    }

    private static ReplicaStatus? FindNewest(IReadOnlyList<(string Node, ReplicaStatus? Status)> asked) => asked
        .Select(static answer => answer.Status)
        .Where(static status => status is { Members.Count: > 0, Role: not "forming" })
        .MaxBy(static status => status!.Configuration);

    // S4: replicas without a state still vote. But none can lead, unless a member has a state that one of their logs continues.
    private static bool HasLostAllStates(IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        var members = FindNewest(asked)?.Members ?? [];
        var answers = members.Select(member => (member, asked.FirstOrDefault(one => one.Node == member.Node).Status)).ToArray();
        return answers.Where(static one => one.Status?.LostSlot > 0).Min(static one => one.Status?.LostSlot) is { } needed
            && !Array.Exists(answers, one => MayHaveState(one.member, one.Status, needed));
    }

    private static bool MayHaveState(MemberEntry member, ReplicaStatus? status, long needed) => status switch
    {
        _ when IsGone(status) => false,
        null or { Role: "starting" or "stopped" } => true,
        _ when status.SnapshotSlot >= needed => true,
        _ when member.IsWitness || status.LostSlot > 0 => false,
        _ => !member.IsLearner || status.LastSlot >= needed,
    };

    // With an earlier release, a lost group has begun empty. It stops when another group acknowledges messages that it has not sent.
    private static bool IsGone(ReplicaStatus? status) =>
        HasNoData(status) || status?.Stopped == MissedReset
        || status?.Stopped?.Contains("M1 is broken: upTo <= Trimmed", StringComparison.Ordinal) == true;
}
