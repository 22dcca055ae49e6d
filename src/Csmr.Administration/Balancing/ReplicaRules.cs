using Csmr.Composition.Plans;

namespace Csmr.Administration.Balancing;

/// <summary>The rules that add and remove replicas.</summary>
internal sealed class ReplicaRules
{
    // Each learner copies a whole state, which takes the disks and links that calls need.
    private const int LearnersMax = 4;

    private readonly BalanceView _view;
    private readonly List<string> _obstacles;
    private readonly Dictionary<string, NodeView> _nodes;
    private readonly Dictionary<string, int> _counts;
    private readonly GroupView[] _groups;
    private readonly int _learners;

    public ReplicaRules(BalanceView view, List<string> obstacles)
    {
        (_view, _obstacles) = (view, obstacles);
        _nodes = view.Nodes.ToDictionary(static node => node.Name, StringComparer.Ordinal);
        _groups = [.. view.Groups.Where(static group => group.MayChange)];
        _counts = view.Groups.SelectMany(static group => group.Members).CountBy(static member => member.Node).ToDictionary();
        _learners = _groups.SelectMany(static group => group.Members).Count(static member => member is { IsLearner: true, Answers: true });
    }

    /// <summary>Gives each group its wanted replicas on nodes that may have them. Groups with the fewest replicas come first.</summary>
    public BalanceStep? Repair()
    {
        var steps = _groups.OrderBy(static group => group.Members.Count(static member => member.Answers) - group.Plan.Replicas.Count);
        return steps.Select(Repair).ToArray().FirstOrDefault(static step => step is not null);
    }

    /// <summary>Begins the move of a replica that spreads a group over more zones, or else one that evens out the nodes.</summary>
    public BalanceStep? EvenOut()
    {
        // Z2: a server that restarts would look like a node without room.
        var members = _groups.Where(IsDurable).SelectMany(static group => group.Members);
        if (_learners > 0 || members.Any(member => !IsUp(member) && !IsDead(member)))
        {
            return null;
        }

        var moves =
            from candidate in _groups
            where IsDurable(candidate) && !candidate.Differs && IsWhole(candidate)
            let before = CountZonePairs(candidate.Members.Select(static member => member.Node))
            from old in FindRemovable(candidate)
            from node in FindFreeNodes(candidate)
            let pairs = CountZonePairs(NodesWithout(candidate, old).Append(node)) - before
            let gap = CountReplicas(old.Node) - CountReplicas(node)
            where pairs < 0 || (pairs == 0 && gap >= 2)
            select new { Group = candidate, Old = old, Node = node, Pairs = pairs, Gap = gap };
        if (moves.MinBy(static move => (move.Pairs, -move.Gap)) is not { } best)
        {
            return null;
        }

        var reason = best.Pairs < 0
            ? DescribeZone(best.Group, best.Old)
            : $"{Describe(best.Old.Node)}, {best.Node} has {CountReplicas(best.Node)}";
        return new AddStep(best.Group, best.Node, best.Old.IsWitness, reason);
    }

    // A group in memory begins anew when its servers restart, and must share its nodes with the groups of its atomic calls.
    private static bool IsDurable(GroupView group) => group.Plan.Durability == Durability.Fsync;

    private static int CountWanted(GroupView group, bool isWitness) => group.Plan.Replicas.Count(replica => replica.IsWitness == isWitness);

    private static bool HasTooMany(GroupView group, bool isWitness) =>
        group.Members.Count(member => member.IsWitness == isWitness) > CountWanted(group, isWitness);

    private static IEnumerable<string> NodesWithout(GroupView group, MemberView old) =>
        group.Members.Where(member => member != old).Select(static member => member.Node);

    // Z4: a pinned leader stays.
    private static IEnumerable<MemberView> FindRemovable(GroupView group) =>
        group.Members.Where(member => !(group.IsPinned && member.Node == group.Leader));

    private BalanceStep? Repair(GroupView group)
    {
        var leaving = group.Members.Select(member => (Member: member, Reason: FindReasonToLeave(group, member)))
            .Where(static one => one.Reason is not null).OrderBy(static one => one.Member.Answers).ToArray();
        if (!IsDurable(group))
        {
            return leaving.Where(static one => one.Member.Answers).ToArray() is [var first, ..]
                ? Block<BalanceStep>(group, $"{first.Reason}, but the balancer moves no replica of a group in memory")
                : null;
        }

        // Such a member holds nothing that the group needs.
        if (leaving.Where(static one => one.Member.IsLost || one.Member.IsLearner).ToArray() is [var useless, ..])
        {
            return new RemoveStep(group, useless.Member, useless.Reason!);
        }

        // K2: dead suspects leave before they are replaced. They stay if another suspect lives, because they may be the right ones.
        if (group.Members.Where(static member => member.IsSuspect).ToArray() is [var wrong, ..] suspects && suspects.All(IsDead))
        {
            return new RemoveStep(group, wrong, $"{FindReasonToLeave(group, wrong)}, and its state has differed");
        }

        if (group.Members.Any(static member => member.IsLearner))
        {
            return null;
        }

        if (leaving.Where(one => HasTooMany(group, one.Member.IsWitness)).ToArray() is [var replaced, ..]
            && (!replaced.Member.Answers || group.Members.Count > group.Plan.Replicas.Count)
            && Remove(group, replaced.Member, replaced.Reason!) is { } removal)
        {
            return removal;
        }

        MemberView[] staying = [.. group.Members.Except(leaving.Select(static one => one.Member))];

        // Z5: the manifests may differ in the kinds of the members.
        if (_view.Disagreement is not null && staying.Length >= group.Plan.Replicas.Count)
        {
            return null;
        }

        foreach (var isWitness in (ReadOnlySpan<bool>)[false, true])
        {
            if (staying.Count(member => member.IsWitness == isWitness) is var has && has < CountWanted(group, isWitness))
            {
                var reason = leaving.FirstOrDefault(one => one.Member.IsWitness == isWitness).Reason
                    ?? $"the group has {has} of {CountWanted(group, isWitness)} {(isWitness ? "witnesses" : "replicas with a state")}";

                // A surplus member of the other kind may stand on the only node that is left.
                return (BalanceStep?)(FindFreeNodes(group).Any() ? null : RemoveSurplus(group)) ?? Add(group, staying, isWitness, reason);
            }
        }

        return leaving.Length == 0 ? RemoveSurplus(group) : null;
    }

    private AddStep? Add(GroupView group, MemberView[] staying, bool isWitness, string reason)
    {
        var node = FindFreeNodes(group)
            .MinBy(node => (CountZonePairs(staying.Select(static member => member.Node).Append(node)), CountReplicas(node)));
        return node is null ? Block<AddStep>(group, $"{reason}, but no other node can take a replica. Add a node")
            : group.Differs ? Block<AddStep>(group, $"{reason}, but the replicas differ. See: csmr verify {group.Id}")
            : _learners < LearnersMax ? new AddStep(group, node, isWitness, reason)
            : null;
    }

    // Z3: the best removal gains at least as much as the one for which the replica was added. So no step takes another one back.
    private RemoveStep? RemoveSurplus(GroupView group)
    {
        var old = FindRemovable(group).Where(member => HasTooMany(group, member.IsWitness))
            .MinBy(member => (CountZonePairs(NodesWithout(group, member)), -CountReplicas(member.Node), member.Node == group.Leader));
        return old is null || _view.Disagreement is not null || !group.Members.All(IsUp)
            ? null
            : Remove(group, old, $"the group has {group.Members.Count} of {group.Plan.Replicas.Count} replicas, and {Describe(old.Node)}");
    }

    private RemoveStep? Remove(GroupView group, MemberView old, string reason)
    {
        var step = new RemoveStep(group, old, reason);
        var others = group.Members.Count(member => member != old && member.Answers);
        return !old.Answers ? step
            : others < step.VotersKept ? Block<RemoveStep>(group, $"{reason}, but only {others} other replicas answer")
            : group.Differs ? Block<RemoveStep>(group, $"{reason}, but the replicas differ. See: csmr verify {group.Id}")
            : step;
    }

    private string? FindReasonToLeave(GroupView group, MemberView member) =>
        member.IsLost ? $"{member.Node} has lost its disk"
        : IsDead(member) ? $"{member} has been silent for {(int)member.SilentFor!.Value.TotalMinutes} min"
        : _view.Disagreement is not null ? null
        : !_nodes.TryGetValue(member.Node, out var node) ? $"{member.Node} is not in the manifest"
        : node.IsDrained ? $"{member.Node} is drained"
        : group.Plan.AllowedNodes?.Contains(member.Node) == false ? $"{member.Node} is not in the placement of the service"
        : null;

    // Z4: a server that has just returned may answer for its replicas before it has told its zone.
    private bool IsUp(MemberView member) => member.Answers && _nodes.GetValueOrDefault(member.Node)?.IsUp != false;

    // Z2.
    private bool IsDead(MemberView member) => member.SilentFor >= _view.Settings.DeadAfter;

    private bool IsWhole(GroupView group) => group.Members.Count == group.Plan.Replicas.Count && !HasTooMany(group, isWitness: true)
        && !HasTooMany(group, isWitness: false) && group.Members.All(member => member.Answers && FindReasonToLeave(group, member) is null);

    private IEnumerable<string> FindFreeNodes(GroupView group) => _view.Nodes
        .Where(static node => node.TakesWork).Select(static node => node.Name)
        .Where(node => group.Plan.AllowedNodes?.Contains(node) != false && group.Members.All(member => member.Node != node));

    /// <summary>
    /// Z4: counts the pairs of nodes that one zone takes with it. With the fewest pairs, each zone has the smallest share.
    /// </summary>
    private int CountZonePairs(IEnumerable<string> nodes) =>
        nodes.Select(FindZone).OfType<string>().CountBy(static zone => zone).Sum(static zone => zone.Value * (zone.Value - 1) / 2);

    private string? FindZone(string node) => _nodes.GetValueOrDefault(node)?.Zone;

    private int CountReplicas(string node) => _counts.GetValueOrDefault(node);

    private string Describe(string node) => $"{node} has {CountReplicas(node)} {(CountReplicas(node) == 1 ? "replica" : "replicas")}";

    private string DescribeZone(GroupView group, MemberView old) =>
        $"zone {FindZone(old.Node)} has {group.Members.Count(one => FindZone(one.Node) == FindZone(old.Node))} of the group's replicas";

    private T? Block<T>(GroupView group, string obstacle)
        where T : BalanceStep
    {
        _obstacles.Add($"{group.Id}: {obstacle}");
        return null;
    }
}
