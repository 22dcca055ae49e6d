namespace Csmr.EndToEnd.Tests;

/// <summary>
/// Tests that need servers to answer each other within the product's time limits: no others run beside them. Beside a second cluster under load, a server on two
/// slow cores can take longer than the five seconds after which a new server of its name replaces it.
/// </summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class AloneCollection
{
    public const string Name = "alone";
}
