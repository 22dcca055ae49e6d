namespace Csmr.Administration.Balancing;

/// <summary>What the balancer does next.</summary>
/// <param name="Step">Null if it can do nothing now.</param>
/// <param name="Obstacles">What it should do and cannot, each with the reason.</param>
public sealed record BalanceDecision(BalanceStep? Step, IReadOnlyList<string> Obstacles);

/// <summary>
/// Chooses the next step by a view of the cluster alone. Nothing is stored: a move that is half done shows as a group with one replica too
/// many. So any server can go on where another one has stopped.
/// </summary>
public static class BalancePlanner
{
    public static BalanceDecision Decide(BalanceView view)
    {
        var obstacles = view.Groups.Where(static group => !group.MayChange)
            .Select(static group => $"{group.Id}: {group.Trouble ?? "the group has no leader"}").ToList();
        var replicas = new ReplicaRules(view, obstacles);
        var repair = view.Settings.MovesReplicas ? replicas.Repair() : null;
        if (view.Disagreement is { } disagreement)
        {
            return new BalanceDecision(repair, [$"only repairs are made, because {disagreement}", .. obstacles]);
        }

        var splits = new SplitRules(view, obstacles);
        var step = repair ?? splits.Gather() ?? splits.SplitLarge() ?? (view.Settings.MovesReplicas ? replicas.EvenOut() : null);
        if (step is null && view.Settings.SpreadsLeaders && IsCalm(view))
        {
            step = new LeaderRule(view).Spread() ?? (BalanceStep?)splits.SplitHot();
        }

        return new BalanceDecision(step, obstacles);
    }

    /// <summary>Lists the next steps, as they would be if each one succeeded and nothing else happened.</summary>
    public static IEnumerable<BalanceStep> Forecast(BalanceView view)
    {
        for (; Decide(view).Step is { } step; view = step.Apply(view))
        {
            yield return step;
        }
    }

    // Leaders follow the load, so it must be measured, and the replicas must be where they stay.
    private static bool IsCalm(BalanceView view) => !view.IsMovingKeys && view.Groups.Where(static group => group.MayChange)
        .All(static group => group.Load is not null && !group.Members.Any(static member => member is { IsLearner: true, Answers: true }));
}
