namespace Csmr.EndToEnd.Tests;

/// <summary>Tests with a cluster of processes. One such cluster keeps two processors busy, so no other test runs beside it.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class AloneCollection
{
    public const string Name = "alone";
}
