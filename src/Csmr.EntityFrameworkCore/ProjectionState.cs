namespace Csmr.EntityFrameworkCore;

/// <summary>The row of a projection in <c>csmr_projections</c>. Each transaction of the projection changes it first.</summary>
/// <remarks>It is not sealed, because a context with lazy-loading proxies refuses sealed classes.</remarks>
internal record ProjectionState
{
    public const int NameCharsMax = 100;

    /// <summary>The column of each projected row that has the <see cref="Round"/> in which it was written.</summary>
    public const string RoundColumn = "csmr_round";

    public required string Name { get; init; }

    /// <summary>
    /// PJ1: each write gives it a new value, and only if the writer knows the old one. So no clock decides who may write.
    /// </summary>
    public long Stamp { get; init; }

    /// <summary>The program that writes; null if it has stopped.</summary>
    public string? Owner { get; init; }

    /// <summary>Differs if the rows are made otherwise.</summary>
    public string Shape { get; init; } = "";

    /// <summary>The id of an event up to which the rows have all; null if a copy must begin.</summary>
    public string? Position { get; init; }

    /// <summary>PJ2: it is new for each copy of all entities. At the end of the copy, the rows of other rounds are deleted.</summary>
    public long Round { get; init; }

    /// <summary>Whether the copy of this round has ended.</summary>
    public bool IsSynced { get; init; }

    /// <summary>The last time at which the rows had all changes, in milliseconds since 1970; null if they never had.</summary>
    public long? CurrentAtMs { get; init; }

    /// <summary>A JSON object with the reason for each key whose row could not be written.</summary>
    public string Failures { get; init; } = "{}";
}
