using System.Globalization;

namespace Csmr.Administration.Balancing;

/// <summary>
/// The rule that spreads leaders by their load. A leader can only go to a node with a replica of its group. If those nodes are busy too,
/// the rule looks for a chain: one of their leaders makes room first.
/// </summary>
internal sealed class LeaderRule
{
    /// <summary>
    /// Z3: after a move, the other nodes must be less busy than the relieved one was, by this share of a node's mean load.
    /// </summary>
    private const double Margin = 0.2;

    private readonly ILookup<string, GroupView> _movable;
    private readonly Dictionary<string, double> _loads;
    private readonly double _margin;

    public LeaderRule(BalanceView view)
    {
        var led = view.Groups.Where(static group => group.Leader is not null).ToArray();
        _loads = view.Nodes.Where(static node => node.TakesWork)
            .ToDictionary(static node => node.Name, node => led.Where(group => group.Leader == node.Name).Sum(Weigh));
        _margin = Margin * _loads.Values.DefaultIfEmpty().Average();

        // The move of a nearly idle leader would stop its calls for a moment, and relieve no node.
        var weightMin = Margin * led.Select(Weigh).DefaultIfEmpty().Average();
        _movable = led.Where(group => group is { MayChange: true, IsPinned: false, Differs: false } && Weigh(group) >= weightMin)
            .OrderByDescending(Weigh).ToLookup(static group => group.Leader!);
    }

    public LeaderStep? Spread() => _loads.OrderByDescending(static node => node.Value).Select(node => Relieve(node.Key))
        .FirstOrDefault(static step => step is not null);

    // Idle groups count too, so their leaders are spread by number.
    private static double Weigh(GroupView group) => 1 + (group.Load ?? 0);

    /// <summary>Finds the last move of the shortest chain. It leaves a shorter chain for the next look.</summary>
    private LeaderStep? Relieve(string busy)
    {
        var limit = _loads[busy] - _margin;
        var reached = new HashSet<string>(StringComparer.Ordinal) { busy };
        var queue = new Queue<(string Node, double Excess, string[] Chain)>([(busy, 0, [busy])]);
        while (queue.TryDequeue(out var source))
        {
            var moves =
                from candidate in _movable[source.Node]
                where Weigh(candidate) >= source.Excess
                from member in candidate.Members
                where member is { Answers: true, IsHanging: false, IsWitness: false, IsLearner: false } && _loads.ContainsKey(member.Node)
                select (Group: candidate, member.Node, After: _loads[member.Node] + Weigh(candidate));
            var fitting = moves.Where(move => move.After <= limit && !source.Chain.Contains(move.Node))
                .OrderBy(move => Math.Max(move.After, _loads[source.Node] - Weigh(move.Group)));
            if (fitting.FirstOrDefault() is ({ } group, var to, _))
            {
                return new LeaderStep(group, to, Explain(busy, source.Node, to));
            }

            foreach (var (_, node, after) in moves.OrderBy(static move => move.After).Where(move => reached.Add(move.Node)))
            {
                queue.Enqueue((node, after - limit, [.. source.Chain, node]));
            }
        }

        return null;
    }

    private string Explain(string busy, string from, string to) =>
        string.Create(CultureInfo.InvariantCulture, $"the load of {busy} is {_loads[busy]:0}, that of {to} is {_loads[to]:0}")
        + (from == busy ? "" : $". This makes room on {from}");
}
