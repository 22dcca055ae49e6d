using Csmr.Administration.Status;

namespace Csmr.Administration.Balancing;

/// <summary>Describes a view of the cluster and the balancer's plans for people.</summary>
public static class BalanceReport
{
    private const int StepsMax = 50;

    /// <summary>Makes the answer of the route.</summary>
    /// <param name="split">The move of keys that is under way.</param>
    public static BalanceAnswer Of(BalanceView view, bool isOn, string server, SplitStep? split, BalanceStepAnswer[] done) => new(
        isOn,
        server,
        [.. view.Nodes.Select(node => Describe(node, view))],
        [
            .. view.Groups.Where(IsCopying).Select(static group =>
                $"{group.Id}: {string.Join(" and ", group.Members.Where(static member => member.IsLearner))} copies the state"),
            .. split is null ? [] : new[] { $"{split.Group.Id}: {split.Action} ({split.Reason})" },
        ],
        [.. BalancePlanner.Forecast(view).Take(StepsMax).Select(Describe)],
        [.. BalancePlanner.Decide(view).Obstacles, .. ListSilent(view)],
        done,
        [.. view.Groups.Where(group => StopsWithOneZone(group, view)).Select(static group => group.Id.Name)]);

    public static BalanceStepAnswer Describe(BalanceStep step) => new(step.Group.Id.Name, step.Action, step.Reason);

    public static bool IsCopying(GroupView group) => group.Members.Any(static member => member is { IsLearner: true, Answers: true });

    /// <summary>Removes the names of keys. It works on the texts, because the balancer may run on a server of an earlier release.</summary>
    public static BalanceAnswer HideKeys(BalanceAnswer balance) => balance with
    {
        Running = [.. balance.Running.Select(HideKeys)],
        Next = [.. balance.Next.Select(HideKeys)],
        Obstacles = [.. balance.Obstacles.Select(HideKeys)],
        Done = [.. balance.Done.Select(HideKeys)],
    };

    // The error of a move may name a key too.
    private static BalanceStepAnswer HideKeys(BalanceStepAnswer step) => HideKeys(step.Action) is var action && action != step.Action
        ? step with { Action = action, Error = step.Error is null ? null : "the reason is in the server's log" }
        : step;

    private static string HideKeys(string text) =>
        text.Split(SplitStep.BeforeKeys, 2) is [var before, _] ? $"{before}move a part of the keys into a spare group" : text;

    private static IEnumerable<string> ListSilent(BalanceView view) => view.Groups.SelectMany(static group => group.Members)
        .Where(member => view.Settings.MovesReplicas && member.SilentFor < view.Settings.DeadAfter)
        .GroupBy(static member => member.Node, member => view.Settings.DeadAfter - member.SilentFor!.Value)
        .Select(static node => $"{node.Key} takes no part. It counts as dead in {Math.Ceiling(node.Min().TotalMinutes)} min");

    private static BalancedNode Describe(NodeView node, BalanceView view)
    {
        var led = view.Groups.Where(group => group.Leader == node.Name).ToArray();
        var replicas = view.Groups.Count(group => group.Members.Any(member => member.Node == node.Name));
        var load = view.Groups.Any(static group => group.Load is not null) ? (long?)led.Sum(static group => group.Load ?? 0) : null;
        return new BalancedNode(node.Name, node.Zone, node.IsUp, node.IsDrained, replicas, led.Length, load);
    }

    // In a cluster with one zone, this would be true of every group and help nobody.
    private static bool StopsWithOneZone(GroupView group, BalanceView view)
    {
        var voters = group.Members.Where(static member => !member.IsLearner).Select(static member => member.Node).ToArray();
        var zones = view.Nodes.Where(static node => node.Zone is not null).GroupBy(static node => node.Zone, static node => node.Name)
            .ToArray();
        return zones.Length > 1 && zones.Any(zone => 2 * voters.Intersect(zone).Count() >= voters.Length);
    }
}
