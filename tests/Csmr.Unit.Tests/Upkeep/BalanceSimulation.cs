using Csmr.Administration.Balancing;
using Csmr.Composition.Plans;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Composition;

namespace Csmr.Unit.Tests.Upkeep;

/// <summary>
/// Two balancers look at a cluster every ten seconds, and their steps arrive late. Nodes join, restart, die, are drained and lose disks.
/// Some die with wrong states. A leader takes a change by the rules of the core and by <see cref="ChangeGuard"/>.
/// </summary>
internal sealed class BalanceSimulation
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);
    private static readonly BalanceSettings Settings = new();

    private static readonly IReadOnlyList<GroupPlan> Plans = ShippedCompiler.CompileText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: simulated}
        nodes: [n0, n1, n2, n3, n4]
        balance: {}
        services:
          a: {machine: kv, partitions: {hash: {groups: 4}}}
          b: {machine: kv, witnesses: 1}
          c: {machine: kv, f: 2, witnesses: 1}
          d: {machine: kv, placement: {nodes: [n0, n1, n2, n3, n4]}}
        expose: [a, b, c, d]
        """).Plan!.Groups;

    private readonly SimulationRandom _random;
    private readonly bool _hasZones;
    private readonly List<Node> _nodes = [];
    private readonly Group[] _groups;
    private readonly Balancer[] _balancers = [new(), new()];
    private TimeSpan _now;
    private TimeSpan _disagreesUntil;

    public BalanceSimulation(ulong seed)
    {
        _random = new SimulationRandom(seed);
        _hasZones = _random.Chance(600);
        while (_nodes.Count < 5)
        {
            Join();
        }

        _groups = [.. Plans.Select(plan => new Group(plan, _random.Chance(200) ? plan.Replicas[0].Node : null))];
    }

    public int Steps { get; private set; }

    public int Refusals { get; private set; }

    public void RunWithFaults(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            var node = _nodes[_random.Below(_nodes.Count)];
            switch (_random.Below(100))
            {
                case < 2 when _nodes.Count < 9:
                    Join();
                    _disagreesUntil = _now + (Period * _random.Below(6));
                    break;
                case < 12:
                    Restart(node);
                    break;
                case < 14 when MayLose(node) && MaySpare(node):
                    node.DownUntil = _random.Chance(500) ? TimeSpan.MaxValue : _now + (Settings.DeadAfter * 2);
                    node.HasWrongStates = round % 2 == 0;
                    break;
                case < 16 when MayLose(node):
                    Array.ForEach(_groups, group => group.Lost.UnionWith(group.On(node.Name)));
                    break;
                case < 18 when MaySpare(node):
                    node.IsDrained = true;
                    break;
                default:
                    break;
            }

            Round();
        }
    }

    /// <summary>Z2.</summary>
    public void RunWithRestarts(int rounds)
    {
        var before = Steps;
        for (var round = 0; round < rounds; round++)
        {
            if (_nodes[_random.Below(_nodes.Count)] is var node && _now > node.DownUntil + (2 * Period)
                && node.DownUntil < TimeSpan.MaxValue)
            {
                Restart(node);
            }

            Round();
        }

        Assert.True(Steps == before, "Z2: a restart has moved data");
    }

    /// <summary>Z3: the steps end, and then all is in order.</summary>
    public void Settle()
    {
        _nodes.RemoveAll(node => node.DownUntil == TimeSpan.MaxValue && !_groups.Any(group => group.On(node.Name).Any()));
        var (rounds, quiet) = (0, 0);
        for (; quiet < 2 * Settings.DeadAfter / Period; rounds++)
        {
            var before = Steps;
            Round();
            quiet = Steps == before && _nodes.TrueForAll(node => IsUp(node.Name) || node.DownUntil == TimeSpan.MaxValue) ? quiet + 1 : 0;
            Assert.True(rounds < 2000, "Z3: the steps do not end");
        }

        _nodes.RemoveAll(static node => node.DownUntil == TimeSpan.MaxValue);
        Array.ForEach(_groups, RequireWhole);
        var counts = _nodes.Where(static node => !node.IsDrained).Select(node => _groups.Count(group => group.On(node.Name).Any()))
            .ToArray();
        Assert.True(_hasZones || counts.Max() - counts.Min() <= 1, $"Z3: the nodes have {string.Join(", ", counts)} replicas");
    }

    private void RequireWhole(Group group)
    {
        var members = group.Members.Members;
        Assert.True(
            members.Count == group.Plan.Replicas.Count
                && members.Count(static one => one.IsWitness) == group.Plan.Replicas.Count(static one => one.IsWitness),
            $"Z3: {group.Plan.Id} stays with {string.Join(", ", members)}");
        Assert.All(members, member => Assert.True(!member.IsLearner && Answers(group, member.Id) && !Find(member.Node).IsDrained));

        // Z4: with enough nodes in three zones, the loss of one leaves a majority.
        var usable = _nodes.Where(node => !node.IsDrained && group.Plan.AllowedNodes?.Contains(node.Name) != false);
        if (_hasZones && usable.CountBy(static node => node.Zone!).Sum(zone => Math.Min(zone.Value, group.Plan.F)) >= members.Count)
        {
            Assert.True(members.CountBy(member => Find(member.Node).Zone!).Max(static zone => zone.Value) <= group.Plan.F,
                $"Z4: one zone stops {group.Plan.Id}");
        }
    }

    private void Join() => _nodes.Add(new Node($"n{_nodes.Count}", _hasZones ? $"z{_random.Below(3)}" : null));

    private void Restart(Node node) =>
        node.DownUntil = IsUp(node.Name) ? _now + (Period * _random.Below((int)(Settings.DeadAfter / Period) - 1)) : node.DownUntil;

    // No balancer can help a group that has lost its majority for good.
    private bool MayLose(Node node) => Array.TrueForAll(_groups, group =>
        group.Members.Members.Count == group.Plan.Replicas.Count
        && group.Members.Members.All(member => !member.IsLearner && Answers(group, member.Id))
        && IsUp(node.Name) && Array.TrueForAll(_balancers, static balancer => balancer.Step is null));

    private bool MaySpare(Node node) => Array.TrueForAll(_groups, group => group.Plan.Replicas.Count <= _nodes.Count(other =>
        other != node && !other.IsDrained && other.DownUntil < TimeSpan.MaxValue
            && group.Plan.AllowedNodes?.Contains(other.Name) != false));

    private Node Find(string name) => _nodes.Find(node => node.Name == name)!;

    private bool IsUp(string node) => Find(node)?.DownUntil <= _now;

    private bool Answers(Group group, ReplicaId id) =>
        group.Members.Find(id) is { } member && IsUp(member.Node) && !group.Lost.Contains(id);

    private bool IsSuspect(Member member) => !member.IsWitness && Find(member.Node) is { HasWrongStates: true };

    private bool HasQuorum(Group group, GroupConfiguration members) => members.Voters.Count(id => Answers(group, id)) >= members.Quorum;

    private void Round()
    {
        _now += Period;
        _nodes.ForEach(node => node.HasWrongStates &= !IsUp(node.Name));
        foreach (var group in _groups)
        {
            var able = group.Members.Members.Where(one => one is { IsWitness: false, IsLearner: false } && Answers(group, one.Id))
                .Select(static one => one.Node).ToArray();
            group.Leader = !HasQuorum(group, group.Members) ? null : able.Contains(group.Leader) ? group.Leader : able.FirstOrDefault();
            group.IsPinned &= group.Leader == group.Plan.Replicas[0].Node;
            if (group.Leader is not null && group.Members.Members.FirstOrDefault(one =>
                one.IsLearner && Answers(group, one.Id)) is { } learner && _random.Chance(500))
            {
                group.Members = group.Members.WithVoter(learner.Id);
            }
        }

        foreach (var balancer in _balancers)
        {
            if (balancer.Step is { } late && _random.Chance(600))
            {
                Take(late);
                balancer.Step = null;
            }

            var view = Look(balancer);
            if (balancer.Step is null && BalancePlanner.Decide(view).Step is { } step)
            {
                RequireReason(view, step);
                balancer.Step = step;
            }
        }
    }

    private BalanceView Look(Balancer balancer) => new(
        Settings,
        [.. _nodes.Select(node => new NodeView(node.Name, IsUp(node.Name), node.Zone, node.IsDrained))],
        [.. _groups.Select(group => Look(balancer, group))])
    {
        Disagreement = _now < _disagreesUntil ? "a new manifest rolls out" : null,
    };

    private GroupView Look(Balancer balancer, Group group)
    {
        var members = group.Members.Members;
        var silence = balancer.Silence.Note(group.Plan.Id, members.Where(one => !IsUp(one.Node)).Select(static one => one.Id), _now);
        return new GroupView(group.Plan, group.Leader, group.Members.Number,
        [
            .. members.Select(one => new MemberView(one.Id, one.Node, one.IsWitness, one.IsLearner)
            {
                SilentFor = silence.TryGetValue(one.Id, out var time) ? time : null,
                IsLost = IsUp(one.Node) && group.Lost.Contains(one.Id),
                IsSuspect = IsSuspect(one),
            }),
        ])
        {
            IsPinned = group.IsPinned,
        };
    }

    private void RequireReason(BalanceView view, BalanceStep step)
    {
        var (group, wanted) = (step.Group, step.Group.Plan.Replicas.Count);
        Assert.True(view.Disagreement is null || group.Members.Count < wanted
            || group.Members.Any(static one => !one.Answers), $"Z5: {step.Action}");
        if (step is AddStep add)
        {
            Assert.True(group.Plan.AllowedNodes?.Contains(add.Node) != false
                && !Find(add.Node).IsDrained, $"Z4: {add.Node} may have no replica");
            Assert.False(group.Members.Any(static one => one.IsSuspect), $"K2: {step.Action} while a wrong one is a member");
        }
        else if (step is RemoveStep { Member: { Answers: true, IsLearner: false } old } removal)
        {
            Assert.True(old.IsWitness || removal.NeedsVerification, "Z6: a state is deleted without a verification");
            int CountZonesWithout(MemberView gone) =>
                Math.Min(group.Members.Where(one => one != gone).DistinctBy(one => Find(one.Node).Zone ?? one.Node).Count(), wanted);
            var best = group.Members.Where(one => one.IsWitness == old.IsWitness && !(group.IsPinned && group.Leader == one.Node))
                .Append(old).Max(CountZonesWithout);
            Assert.True(Find(old.Node).IsDrained || CountZonesWithout(old) == best, $"Z4: {step.Action} costs a zone");
            Assert.True(Find(old.Node).IsDrained
                || !(group.IsPinned && group.Leader == old.Node), $"Z4: {step.Action} moves a pinned leader");
        }
    }

    private void Take(BalanceStep step)
    {
        var group = Array.Find(_groups, one => one.Plan.Id == step.Group.Id)!;
        var (current, removal) = (group.Members, step as RemoveStep);
        var next = step is AddStep add ? current.With(add.Node, add.IsWitness) : current.Without(removal!.Member.Id);
        var guard = new ChangeGuard(step.Group.Configuration, removal?.VotersKept ?? 0);
        if (group.Leader is null || !HasQuorum(group, next) || (step is AddStep to && (!IsUp(to.Node) || group.On(to.Node).Any()))
            || guard.FindObstacle(current, next, id => Answers(group, id)) is not null)
        {
            Refusals++;
            return;
        }

        var isHealthyVoter = removal is not null && current.IsVoter(removal.Member.Id) && Answers(group, removal.Member.Id);
        Assert.False(isHealthyVoter
            && next.Voters.Count(id => Answers(group, id)) < group.Plan.Replicas.Count, $"Z1: {step.Action} leaves too few");
        (group.Members, Steps) = (next, Steps + 1);
    }

    private sealed record Node(string Name, string? Zone)
    {
        public TimeSpan DownUntil { get; set; }

        public bool IsDrained { get; set; }

        /// <summary>Whether its replicas were outvoted before it went down. The verifier repairs them when it is back.</summary>
        public bool HasWrongStates { get; set; }
    }

    private sealed class Group(GroupPlan plan, string? pinned)
    {
        public GroupPlan Plan => plan;

        public GroupConfiguration Members { get; set; } =
            GroupConfiguration.Initial(
                [.. plan.Replicas.Select(static one => new Member(one.Id, one.IsWitness, IsLearner: false, one.Node))]);

        public string? Leader { get; set; } = pinned;

        public bool IsPinned { get; set; } = pinned is not null;

        public HashSet<ReplicaId> Lost { get; } = [];

        public IEnumerable<ReplicaId> On(string node) =>
            Members.Members.Where(member => member.Node == node).Select(static member => member.Id);
    }

    private sealed class Balancer
    {
        public SilenceHistory Silence { get; } = new(Settings.DeadAfter);

        /// <summary>Decided, and on its way.</summary>
        public BalanceStep? Step { get; set; }
    }
}
