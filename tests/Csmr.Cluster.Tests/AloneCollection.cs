namespace Csmr.Cluster.Tests;

/// <summary>Tests that watch the whole process, and would see what other tests do. No other test runs beside them.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class AloneCollection
{
    public const string Name = "alone";
}
