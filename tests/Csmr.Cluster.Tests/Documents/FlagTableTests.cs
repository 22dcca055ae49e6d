using Csmr.Harness;
using Csmr.Hosting.Options;
using Csmr.TestKit.Documents;

namespace Csmr.Cluster.Tests.Documents;

/// <summary>The help and <c>docs/operate/configuration.md</c> have all flags. <c>CSMR_APPROVE=1</c> writes the tables.</summary>
public sealed class FlagTableTests
{
    [Fact]
    public void Tables_OfThePage_AreThoseOfTheServer()
    {
        var file = Repository.At("docs", "operate", "configuration.md");
        var page = ServerFlags.Topics.Aggregate(File.ReadAllText(file), static (text, topic) =>
            PageTable.WithRows(text, "| flag | default | meaning |", topic.Flags.Select(Row), below: $"## {topic.Title}"));

        Assert.Equal(Approval.Read(file, page), page);
    }

    [Fact]
    public void Help_HasEachFlagOnce_InNarrowLines()
    {
        var lines = ServerHelp.Format().Split('\n');

        Assert.All(ServerFlags.Names, name => Assert.Single(lines, line => line.StartsWith($"  --{name} ", StringComparison.Ordinal)));
        Assert.All(lines, static line => Assert.InRange(line.Length, 0, 100));
    }

    private static string Row(ServerFlag flag)
    {
        var more = flag.Declared.Page is not { } page ? "" : $" ([more]({Path.GetRelativePath("docs/operate", page)}))";
        var value = flag.Declared.Value.Replace("|", "\\|", StringComparison.Ordinal);
        return $"| `--{flag.Name} {value}` | {flag.Default} | {flag.Meaning}{more} |";
    }
}
