namespace Csmr.Grains.Hosting;

/// <summary>What decides whether a starting silo replaces a silent one with the same name.</summary>
public sealed class NameCheckOptions
{
    /// <summary>Whether the silo has a data directory, and no group has a record in it.</summary>
    public bool HasEmptyDisk { get; set; }

    /// <summary>Whether the silo has a data directory with records of a group.</summary>
    public bool HasData { get; set; }
}
