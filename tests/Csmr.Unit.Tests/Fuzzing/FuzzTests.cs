using Csmr.Harness;
using Csmr.TestKit.Fuzzing;

namespace Csmr.Unit.Tests.Fuzzing;

/// <summary>Bad inputs, many of them (docs/inside/reliability.md): ordinarily some seconds, with <c>CSMR_FUZZ_INPUTS</c> as many as one likes.</summary>
public sealed class FuzzTests(ITestOutputHelper output)
{
    // Functions, because each run of the project asks for the names, and the samples of a target take seconds.
    private static readonly Dictionary<string, Func<FuzzTarget>> Targets = new(StringComparer.Ordinal)
    {
        ["manifest"] = static () => ManifestTarget.Target,
        ["json"] = static () => JsonTarget.Target,
        ["wire"] = static () => WireTarget.Target,
        ["snapshot"] = static () => SnapshotTarget.Target,
    };

    private static readonly string Regressions = Repository.At("tests", "Csmr.Unit.Tests", "Fuzzing", "Regressions");

    public static TheoryData<string> Names => [.. Targets.Keys];

    public static TheoryData<string> Files =>
        [.. Directory.EnumerateFiles(Regressions).Select(static file => Path.GetFileName(file)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Target_BadInputs_AreRefusedByName(string name)
    {
        var closing = Targets[name]().Run();
        output.WriteLine(closing);
        Assert.DoesNotContain(", 0 refused", closing, StringComparison.Ordinal);
        Assert.DoesNotContain(", 0 accepted", closing, StringComparison.Ordinal);
    }

    /// <summary>What broke something once: the name of the target, a dash, what it is.</summary>
    [Theory]
    [MemberData(nameof(Files))]
    public void Regression_DoesNotComeBack(string file) =>
        Targets[file.Split('-')[0]]().Check(File.ReadAllBytes(Path.Combine(Regressions, file)));
}
