using System.Globalization;
using Csmr.Composition.Plans;
using Csmr.Grains.Routing;
using Csmr.Replication.Verifying;

namespace Csmr.Grains.Groups;

/// <summary>Says why no replica serves as the leader of a group, by the answers of its replicas. Only this type judges that.</summary>
internal static class GroupTrouble
{
    /// <summary>Looks for the reason.</summary>
    /// <param name="group">The group.</param>
    /// <param name="asked">The nodes that may have a replica of it, each with its answer; null if it has not answered.</param>
    /// <returns>One or two sentences that say what to do; null if a replica serves.</returns>
    public static string? Of(GroupPlan group, IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        if (asked.FirstOrDefault(static answer => answer.Status is { IsServing: true }).Status is { } leader)
        {
            return leader.Level >= Levels.Floor ? null
                : $"It is at level {leader.Level}, and takes calls when it is raised. If that takes long, see 'csmr upgrade status'.";
        }

        if (GroupExistence.IsLost(group, asked))
        {
            return GroupExistence.DescribeLoss(group.Id, asked);
        }

        var hangs = asked.Select(static answer => answer.Status?.Hang).OfType<LongCall>();
        var named = string.Concat(hangs.Select(static hang => $"{hang.Describe(showsKey: false)} "));
        var executing = asked.Select(static answer => answer.Status).Where(Executes);
        var isCause = named.Length > 0 && executing.All(static status => status!.Hang is not null);
        return named + (isCause ? "No other replica can lead. The server's log says what to do." : Explain(group, asked));
    }

    /// <summary>Whether a replica is a voter that runs.</summary>
    public static bool Votes(ReplicaStatus? status) => status?.Role is "follower" or "leader" or "candidate" or "pre-candidate";

    /// <summary>Whether a replica votes, and nothing keeps it from executing its log.</summary>
    public static bool CanLead(ReplicaStatus? status) =>
        Votes(status) && Executes(status) && status is { Hang: null, Trust: not Trust.Wrong, Code: null or { Missing: null } };

    /// <summary>Whether a replica is neither a witness nor a learner.</summary>
    public static bool Executes(ReplicaStatus? status) =>
        status is not null && status.Members.Any(member => member.Id == status.Replica && member is { IsWitness: false, IsLearner: false });

    private static string Explain(GroupPlan group, IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        var leaders = asked.Where(static answer => answer.Status is { Role: "leader", Hang: null });
        if (leaders.FirstOrDefault(static answer => answer.Status!.AppliedUpTo < answer.Status.ChosenUpTo) is (var node, { } replaying))
        {
            return string.Create(CultureInfo.InvariantCulture, $"Its leader {node} replays its log: slot {replaying.AppliedUpTo:N0} of {replaying.ChosenUpTo:N0}. It serves when it is done.");
        }

        // A replica that belongs to the group knows its members. One that forms the group knows only the plan of its node.
        var members = asked
            .Select(static answer => answer.Status)
            .Where(static status => status is { Members.Count: > 0, Role: not "forming" })
            .MaxBy(static status => status!.Configuration)?.Members;
        return members is null && asked.Any(static answer => answer.Status is { Role: "forming" }) && !asked.Any(WasFormed)
            ? ExplainNew(asked)
            : ExplainFormed(members ?? [.. group.Replicas.Select(static replica => new MemberEntry(replica.Id.Ordinal, replica.Node, replica.IsWitness, IsLearner: false))], asked);
    }

    /// <summary>A group is formed once, when every node that could know it has answered. Its replicas know which node has not.</summary>
    private static string ExplainNew(IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        string[] awaited = [.. asked.SelectMany(static answer => answer.Status?.AwaitedNodes ?? []).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        return awaited.Length == 0
            ? "The group is new and is being formed."
            : $"The group is new. Before it serves for the first time, each of its nodes must run this composition once: start {Join(awaited)}.";
    }

    private static string ExplainFormed(IReadOnlyList<MemberEntry> members, IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        var voters = members.Where(static member => !member.IsLearner).ToArray();
        var states = voters.Select(member => (member.Node, State: ExplainAbsence(asked.FirstOrDefault(answer => string.Equals(answer.Node, member.Node, StringComparison.Ordinal)).Status, member))).ToArray();
        var quorum = (voters.Length / 2) + 1;
        var missing = states.Where(static replica => replica.State is not null).ToArray();
        return voters.Length - missing.Length >= quorum
            ? ExplainState(asked) ?? ExplainBuild(asked) ?? ExplainVerdict(asked) ?? ExplainReplay(asked)
                ?? "A majority of its replicas is there: they elect a leader."
            : $"{quorum} of its {voters.Length} replicas must be there, and {voters.Length - missing.Length} {(voters.Length - missing.Length == 1 ? "is" : "are")}: "
                + string.Join(", ", missing.Select(static replica => $"{replica.Node} {replica.State}")) + ".";
    }

    private static string? ExplainState(IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        var running = asked.Where(static answer => Votes(answer.Status)).ToArray();
        return running.Length > 0 && Array.TrueForAll(running, static answer => answer.Status!.HasLostSnapshot)
            ? $"Its snapshot is missing or damaged on {Join([.. running.Select(static answer => answer.Node)])}. "
                + "Start its other servers. If they have no state either, the group is lost (docs/operate/failures.md)."
            : null;
    }

    // L3: a replica with much left to execute does not stand for election.
    private static string? ExplainReplay(IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        var (node, first) = asked.Where(static answer => CanLead(answer.Status))
            .OrderBy(static answer => answer.Status!.ChosenUpTo - answer.Status.AppliedUpTo).FirstOrDefault();
        return first is null || first.AppliedUpTo >= first.ChosenUpTo
            ? null
            : string.Create(
                CultureInfo.InvariantCulture,
                $"Each replica replays its log: {node} is at slot {first.AppliedUpTo:N0} of {first.ChosenUpTo:N0}. Then one of them leads.");
    }

    private static string? ExplainBuild(IReadOnlyList<(string Node, ReplicaStatus? Status)> asked)
    {
        var lacking = asked.Where(static answer => Votes(answer.Status) && answer.Status!.Code?.Missing is not null)
            .GroupBy(static answer => answer.Status!.Code!.Missing, static answer => answer.Node, StringComparer.Ordinal).FirstOrDefault();
        return lacking is null || asked.Any(static answer => CanLead(answer.Status)) ? null
            : $"No replica can lead, because build {lacking.Key} is missing on {Join([.. lacking])}. "
                + $"Start {lacking.First()} once with that build.";
    }

    private static string? ExplainVerdict(IReadOnlyList<(string Node, ReplicaStatus? Status)> asked) =>
        asked.Any(static answer => answer.Status?.Trust == Trust.Wrong) && !asked.Any(static answer => CanLead(answer.Status))
            ? "A verification has found its running replicas wrong, so they do not lead. Start the server of a right one."
            : null;

    /// <summary>Why a member does not vote; null if it does.</summary>
    private static string? ExplainAbsence(ReplicaStatus? status, MemberEntry member) => status switch
    {
        null => "does not answer",
        { Role: "follower" or "leader" or "candidate" or "pre-candidate" } when status.Replica == member.Id => null,
        { Role: "starting" } => "starts",
        { Role: "outcast" } => "has lost its disk",
        { Role: "stopped" } => "has stopped",
        _ => "has no replica",
    };

    private static bool WasFormed((string Node, ReplicaStatus? Status) answer) => answer.Status is { WasFormed: true };

    private static string Join(string[] nodes) => nodes.Length == 1 ? nodes[0] : $"{string.Join(", ", nodes[..^1])} and {nodes[^1]}";
}
