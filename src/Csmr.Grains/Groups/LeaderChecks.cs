namespace Csmr.Grains.Groups;

/// <summary>
/// Checks the leaders of many groups with few questions. Of the leaders that were idle on one node with the same
/// <see cref="KnownLeader.IdleMark"/>, one is asked. If it still has that mark, none of them has woken, so all still lead.
/// </summary>
internal sealed class LeaderChecks(IReadOnlyList<LeaderFinder> groups)
{
    // More questions at once would delay each other beyond their time-out, and a leader that seems silent wakes its group.
    private const int AtOnceMax = 100;

    private int _round;

    /// <summary>Checks all groups, and sets their <see cref="LeaderFinder.IsAnswered"/>.</summary>
    /// <returns>For each group whether its leader serves, in any order.</returns>
    public async Task<bool[]> RunAsync()
    {
        _round = (_round + 1) & int.MaxValue;
        var results = await Task.WhenAll(groups.GroupBy(FindIdle).Select(alike => CheckAsync([.. alike], alike.Key)));
        return [.. results.SelectMany(static some => some)];
    }

    /// <summary>Whether a replica of any group has answered since the last call.</summary>
    public bool TakeIsAnswered()
    {
        var answered = groups.Where(static group => group.IsAnswered).ToList();
        answered.ForEach(static group => group.IsAnswered = false);
        return answered.Count > 0;
    }

    private static (string Node, long Mark)? FindIdle(LeaderFinder group) =>
        group.Known is { IdleMark: not 0 and var mark } leader ? (leader.Node, mark) : null;

    private static async Task<bool[]> CheckEachAsync(IEnumerable<LeaderFinder> groups)
    {
        var serves = new List<bool>();
        foreach (var some in groups.Chunk(AtOnceMax))
        {
            serves.AddRange(await Task.WhenAll(some.Select(static group => group.CheckAsync())));
        }

        return [.. serves];
    }

    private async Task<bool[]> CheckAsync(LeaderFinder[] alike, (string Node, long Mark)? idle)
    {
        if (idle is null)
        {
            return await CheckEachAsync(alike);
        }

        // In turn, so that each group tells its time now and then.
        var asked = alike[_round % alike.Length];
        var serves = await asked.CheckAsync();
        if (!serves || FindIdle(asked) != idle)
        {
            return [serves, .. await CheckEachAsync(alike.Where(group => group != asked))];
        }

        Array.ForEach(alike, static group => group.IsAnswered = true);
        return Array.ConvertAll(alike, static _ => true);
    }
}
