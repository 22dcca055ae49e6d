using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Threads;

/// <summary>Threads are fitted to machines with two processors, unless somebody says otherwise.</summary>
public sealed class TuningTests
{
    /// <summary>A container with half a processor of sixteen runs on all sixteen: its threads take none from each other.</summary>
    [Theory]
    [InlineData(0, false)] // the system does not tell
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(16, false)]
    public void Gateway_HasFewProcessors_WhereItMayRunOnAtMostTwoProcessors(int processors, bool hasFew) =>
        Assert.Equal(hasFew, SchedulingPolicy.HasFewProcessors(processors));

    [Theory]
    [InlineData(Toggle.On)]
    [InlineData(Toggle.On, "--tuning", "on")]
    [InlineData(Toggle.Off, "--tuning", "off")]
    public void Tuning_CanBeSwitchedOff(object expected, params string[] arguments) => Assert.Equal(expected, CommandLine.Read(arguments, static _ => null).Tuning);
}
