namespace Csmr.Grains.Routing;

/// <summary>What a gateway knows of a projection. It is sent between silos as JSON, so its members keep their names.</summary>
/// <param name="Name">Its name.</param>
/// <param name="LagMs">The time since its table had all changes.</param>
/// <param name="FailedRows">The rows that it cannot write.</param>
/// <param name="Problem">Why it cannot go on; null if it can, or is silent.</param>
/// <param name="IsSilent">Whether no program has reported for a minute, or since the start of the server.</param>
public sealed record ProjectionStatus(string Name, long LagMs, long FailedRows, string? Problem, bool IsSilent)
{
    /// <summary>Whether no program has known the lag. Then it counts from the first report.</summary>
    public bool IsLagAtLeast { get; init; }

    /// <summary>Takes the best knowledge of several gateways, sorted by name.</summary>
    public static IEnumerable<ProjectionStatus> Join(IEnumerable<ProjectionStatus> all) => all
        .GroupBy(static one => one.Name, StringComparer.Ordinal)
        .Select(static same => JoinOne([.. same]))
        .OrderBy(static one => one.Name, StringComparer.Ordinal);

    // A gateway that hears of a stopped projection for the first time must not make its lag shorter.
    private static ProjectionStatus JoinOne(ProjectionStatus[] same)
    {
        var newest = same.MinBy(static one => (one.IsSilent, one.IsLagAtLeast, one.LagMs))!;
        var lag = same.Where(static one => !one.IsLagAtLeast).MinBy(static one => one.LagMs) ?? same.MaxBy(static one => one.LagMs)!;
        return newest with { LagMs = lag.LagMs, IsLagAtLeast = lag.IsLagAtLeast };
    }
}
