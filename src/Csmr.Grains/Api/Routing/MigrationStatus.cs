using Csmr.Machines;

namespace Csmr.Grains.Routing;

/// <summary>How far the migration of a group is.</summary>
/// <param name="Number">The last migration of the class.</param>
/// <param name="Left">The entities that have not passed it, with the failed ones.</param>
/// <param name="Failed">The entities for which it has failed at this replica.</param>
/// <param name="FailedKey">One of those; null if there is none.</param>
/// <param name="Reason">Why it has failed for that key.</param>
[GenerateSerializer, Immutable, Alias("csmr.MigrationStatus")]
public sealed record MigrationStatus(
    [property: Id(0)] int Number,
    [property: Id(1)] long Left,
    [property: Id(2)] long Failed,
    [property: Id(3)] string? FailedKey,
    [property: Id(4)] string? Reason)
{
    internal static MigrationStatus? Of(MigrationFigures? figures) =>
        figures is null ? null : new(figures.Number, figures.Left, figures.Failed, figures.FailedKey, figures.Reason);

    /// <summary>Says it in a sentence without its full stop.</summary>
    public string Describe(bool showsKey)
    {
        var left = $"migration {Number} has {Left} {(Left == 1 ? "entity" : "entities")} left";
        var example = showsKey ? $"For the key '{FailedKey}': {Reason}" : Reason;
        return Failed == 0 ? left : $"{left}, and has failed for {Failed}. {example} Mend the migration, and roll out that build";
    }
}
