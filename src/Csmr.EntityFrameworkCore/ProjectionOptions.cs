namespace Csmr.EntityFrameworkCore;

/// <summary>The options of a projection.</summary>
public sealed class ProjectionOptions
{
    /// <summary>Its name in the database, the console and the metrics; by default the name of the row's class.</summary>
    public string? Name { get; set; }

    /// <summary>The service as the manifest lists it under <c>changes</c>; by default the exposed service of the entity's class.</summary>
    public string? Store { get; set; }

    /// <summary>Give another number if your code makes other rows. Then all rows are written again. Another model does that too.</summary>
    public int Version { get; set; }

    /// <summary>
    /// Whether it creates the database and its tables if there are none. Leave it off if you use migrations of Entity Framework.
    /// </summary>
    public bool CreatesDatabase { get; set; }

    /// <summary>For how long the writing program may be silent before another one takes over; 10 s by default.</summary>
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(10);
}
