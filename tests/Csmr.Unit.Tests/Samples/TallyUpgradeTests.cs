using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Samples;

public sealed class TallyOfVersion2ContractTests : StateMachineContract
{
    protected override IStateMachineType Machine => new TallyOfVersion2();
}

public sealed partial class TallyUpgradeTests : MachineUpgradeContract
{
    private static readonly EarlierMachines Released = EarlierMachines.Of("Csmr.Sample.Counter.dll");

    protected override IStateMachineType Earlier => Released.Find("tally");

    protected override IStateMachineType Machine => new TallyOfVersion2();

    /// <summary>The page for authors shows code that is compiled and tested here.</summary>
    [Fact]
    public void Page_ForAuthors_ShowsThisCode()
    {
        string[] files =
        [
            "samples/Csmr.Sample.Counter/TallyMachine.cs", "tests/Csmr.Unit.Tests/Samples/TallyTests.cs",
            "tests/Csmr.Unit.Tests/Samples/TallyOfVersion2.cs", "tests/Csmr.Unit.Tests/Samples/TallyUpgradeTests.cs",
        ];
        var code = files.SelectMany(static file => File.ReadAllLines(Repository.At(file))).Select(static line => line.Trim()).ToHashSet(StringComparer.Ordinal);
        var shown = Snippet().Matches(File.ReadAllText(Repository.At("docs", "use", "state-machines.md"))).SelectMany(static match => match.Groups["code"].Value.Split('\n')).Select(static line => line.Trim()).ToArray();

        Assert.True(shown.Length > 10, "The page shows no code.");
        Assert.Empty(shown.Where(line => line.Length > 0 && line != "…" && !code.Contains(line)));
    }

    [GeneratedRegex("```csharp\\n(?<code>.*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Snippet();
}
