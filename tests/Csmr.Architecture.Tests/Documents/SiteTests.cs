using Csmr.Harness;
using Csmr.TestKit.Checking;
using Csmr.TestKit.Documents;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>The manual as a site, and the workflows that publish it.</summary>
public sealed class SiteTests
{
    // Messages of the server name this page. It only points to another one.
    private const string Pointer = "docs/moves.md";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    [Fact]
    public void Sidebar_HasEachPage()
    {
        var sidebar = File.ReadAllText(Repository.At("docs", "toc.yml"));

        Offenders.None(DocumentPage.All.Select(static page => page.Name)
            .Where(static name => name.StartsWith("docs/", StringComparison.Ordinal) && name != Pointer)
            .Where(name => !sidebar.Contains($"href: {name["docs/".Length..]}}}", StringComparison.Ordinal)));
    }

    [Fact]
    [Trait("Long", "site")]
    public async Task Site_HasPagesSearchAndApi_AndFailsOnABrokenLink()
    {
        await Tool.BuildAsync(Repository.At("scripts", "site"), "--no-build");

        Assert.Contains("lang-mermaid", ReadBuilt("docs/inside/life-of-a-transfer.html"), StringComparison.Ordinal);
        Assert.Contains("docs/operate/sizing.html", ReadBuilt("index.json"), StringComparison.Ordinal);
        Assert.Contains("CallLater", ReadBuilt("api/Csmr.Entities.EntityContext.html"), StringComparison.Ordinal);
        Assert.DoesNotContain(Repository.Root, ReadBuilt("index.json"), StringComparison.Ordinal);

        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Sub("bad.md"), "# Bad\n\n[a](gone.md) [b](#gone)", TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(
            folder.Sub("docfx.json"), """{"build": {"content": ["bad.md"], "output": "out"}}""", TestContext.Current.CancellationToken);
        await using var broken = OwnedProcess.Start([Repository.At("scripts", "docfx"), "build", "docfx.json"], new Place(), folder.Path);

        Assert.NotEqual(0, await broken.WaitForExitAsync(Limit));
        Assert.Contains("InvalidFileLink", broken.Output, StringComparison.Ordinal);
        Assert.Contains("InvalidBookmark", broken.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Long", "site")]
    public async Task Workflows_PassActionlint()
    {
        var program = Repository.At("artifacts", "tools", "actionlint", "bin", "actionlint");
        Assert.SkipUnless(File.Exists(program), "actionlint is not installed (scripts/test installs it with micromamba)");
        await using var lint = OwnedProcess.Start([program], new Place(), Repository.Root);

        Assert.True(await lint.WaitForExitAsync(Limit) == 0, lint.Output);
    }

    private static string ReadBuilt(string file) => File.ReadAllText(Repository.At("artifacts", "site", file));
}
