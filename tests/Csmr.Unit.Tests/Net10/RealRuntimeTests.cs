using System.Reflection;
using Csmr.Harness;
using Csmr.Unit.Tests.Entities;
using Csmr.UserCode.Builds;

namespace Csmr.Unit.Tests.Net10;

public sealed class RealRuntimeTests
{
    /// <summary>These get the results of .NET 11. docs/operate/upgrades.md names them.</summary>
    private static readonly string[] NotKept = ["[Complex](", "Complex as I", "ILogB(System.Half)", "IBinaryInteger`1: Int32 GetByteCount"];

    [Fact]
    [Trait("Long", "upgrade")]
    public async Task EachMethod_ForNumbersTimesAndTexts_GivesInACopy_WhatItGivesOnNet10()
    {
        Assert.SkipWhen(Net10Runtime.WhyNot is not null, Net10Runtime.WhyNot ?? "");
        using var folder = new BuildFolder();
        var path = MethodSweep.Write(folder);
        var expected = (await Tool.RunAsync(Net10Runtime.Host, path)).Split('\n');
        var written = Build.LoadToCompare(path);

        var missing = expected.Except(Run(BuildLoader.PrepareMachines(written), "")).Where(static line => !NotKept.Any(line.Contains));
        var firstOfEach = missing.DistinctBy(static line => line.Split(" (")[0]).ToArray();

        Assert.InRange(expected.Length, 100_000, int.MaxValue);
        Assert.True(firstOfEach is [], $"The copy lacks these results of .NET 10:\n{string.Join('\n', firstOfEach)}");

        // The test of the test: the file itself gives other results.
        Assert.NotEmpty(Run(written, "Math as Math: Double Round").Except(expected));
    }

    private static string[] Run(Assembly sweep, string name) =>
        ((string)sweep.GetType("Sweep")!.GetMethod("Run")!.Invoke(null, [name])!).Split('\n');
}
