using Csmr.Administration.Balancing;
using Csmr.Composition.Plans;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Composition;

namespace Csmr.Unit.Tests.Upkeep;

/// <summary>
/// A store whose keys get calls with noise. The balancer moves its leaders and keys.
/// </summary>
internal sealed class LoadSimulation
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly SimulationRandom _random;
    private readonly double[] _calls;
    private readonly GroupId[] _places;
    private readonly Dictionary<(GroupId Group, string Node), double> _totals = [];
    private readonly LoadHistory _loads = new();
    private BalanceView _view;
    private TimeSpan _now;

    /// <summary>Makes one.</summary>
    /// <param name="calls">For each key, the calls in a second. The groups get equal ranges of keys.</param>
    public LoadSimulation(ulong seed, int nodes, int groups, int spares, double[] calls)
    {
        var plan = ShippedCompiler.CompileText($$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: simulated}
            nodes: [{{string.Join(", ", Enumerable.Range(0, nodes).Select(static node => $"n{node}"))}}]
            balance: {leaders: spread}
            services:
              store: {machine: kv, partitions: {hash: {groups: {{groups}} } }, spares: {{spares}} }
            expose: [store]
            """).Plan!;
        (_random, _calls) = (new SimulationRandom(seed), calls);
        _places = [.. calls.Select((_, key) => new GroupId($"store.{key * groups / calls.Length}"))];
        _view = new BalanceView(plan.Balance!, [.. plan.Nodes.Select(static node => new NodeView(node, IsUp: true))],
            [.. plan.Groups.Select(Begin)]);

        GroupView Begin(GroupPlan group) => new(
            group, group.Replicas[_random.Below(3)].Node, 0, [.. group.Replicas.Select(static one => new MemberView(one.Id, one.Node))]);
    }

    public int LeaderMoves { get; private set; }

    public int Splits { get; private set; }

    public IReadOnlyList<string> Obstacles { get; private set; } = [];

    /// <summary>The calls of the busiest node, without noise, over those of the mean one.</summary>
    public double Skew => _view.Groups.GroupBy(static group => group.Leader)
        .Max(led => led.Sum(CountCalls)) / (_calls.Sum() / _view.Nodes.Count);

    public void Run(TimeSpan time)
    {
        for (var end = _now + time; _now < end; _now += Period)
        {
            foreach (var group in _view.Groups)
            {
                var noise = _random.Between(75, 125) / 100.0;
                var total = _totals[(group.Id, group.Leader!)] = _totals.GetValueOrDefault((group.Id, group.Leader!))
                    + (CountCalls(group) * noise * Period.TotalSeconds);
                _loads.Note(group.Id, group.Leader!, (long)total, 0, _now);
            }

            _view = _loads.AddTo(_view, _now);
            for (var steps = 0; Take(BalancePlanner.Decide(_view with { Groups = [.. _view.Groups.Select(Survey)] })); steps++)
            {
                Assert.True(steps < 1000, "Z3: the steps do not end");
            }
        }
    }

    private bool Take(BalanceDecision decision)
    {
        Obstacles = decision.Obstacles;
        if (decision.Step is SplitStep split)
        {
            foreach (var key in KeysOf(split.Group).Where(key => string.CompareOrdinal($"{key:0000}", split.Keys.From) >= 0).ToArray())
            {
                _places[key] = split.Into.Id;
            }

            _loads.Forget(split.Group.Id);
            _loads.Forget(split.Into.Id);
            Splits++;
            return false;
        }

        LeaderMoves += decision.Step is LeaderStep ? 1 : 0;
        _view = decision.Step?.Apply(_view) ?? _view;
        return decision.Step is not null;
    }

    private IEnumerable<int> KeysOf(GroupView group) => Enumerable.Range(0, _calls.Length).Where(key => _places[key] == group.Id);

    private double CountCalls(GroupView group) => KeysOf(group).Sum(key => _calls[key]);

    private GroupView Survey(GroupView group)
    {
        var (all, before) = (CountCalls(group), 0.0);
        var parts = KeysOf(group)
            .Select(key => new KeyPart(group.Id, $"{key:0000}", null, (all - ((before += _calls[key]) - _calls[key])) / all));
        var half = group.HotFor is null ? null : parts.MinBy(static part => Math.Abs(part.Share - 0.5));
        return group with { Keys = new KeysView(0, group.Plan.IsSpare && KeysOf(group).Any(), HalfOfCalls: half) };
    }
}
