using Csmr.Client.InMemory;
using Csmr.Harness;
using Csmr.TestKit.Simulation;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities.Generated;

/// <summary>The <see cref="BorderWalk"/> with the cluster in memory.</summary>
public sealed class BorderTests
{
    [Fact]
    [Trait("Long", "system")]
    public void Values_OfGeneratedTypes_PassEachBorderWhole() => Run([1, 2]);

    [Fact]
    [Trait("Long", "seeds")]
    public void Values_OfFurtherGeneratedTypes_PassEachBorderWhole() => Run(FurtherSeeds.After(2, seeds: 6));

    private static void Run(int[] seeds) => Assert.All(FurtherSeeds.Run(seeds, CountBorders), static borders => Assert.Equal(8, borders));

    private static int CountBorders(int seed)
    {
        using var folder = new TemporaryDirectory();
        var walk = new BorderWalk(seed, folder.Sub($"Borders{seed}.dll"));
        var clock = new FakeTimeProvider();
        return walk.RunAsync(InMemoryCluster.FromText(walk.Manifest, clock), UntilAsync).GetAwaiter().GetResult().Count;

        async Task UntilAsync(Func<Task<bool>> hasArrived)
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            Assert.True(await hasArrived());
        }
    }
}
