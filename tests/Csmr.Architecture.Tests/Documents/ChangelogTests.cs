using Csmr.Harness;
using Csmr.TestKit.Checking;
using Csmr.TestKit.Documents;
using Csmr.TestKit.Released;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>The changelog has each release, and only it names their commits.</summary>
public sealed class ChangelogTests
{
    private const string Changelog = "CHANGELOG.md";

    [Fact]
    public void Releases_HaveTheirVersionCommitAndLevel() => Assert.All(ReleasedFiles.All, static release => Assert.Matches(
        $@"\n## {release.Version}\n\nCommit `{release.Commit}`, [\d-]+\. Level {release.Level}\.\n", Read(Changelog)));

    [Fact]
    public void Releases_SortTheirChanges_AndBeginWithThoseThatCanFailCode()
    {
        string[] kinds = ["Can fail code that ran before", "Operators must", "New", "Changed", "Fixed"];
        foreach (var release in Read(Changelog).Split("\n## ").Skip(1))
        {
            var parts = release.Split("\n### ");
            var headings = parts.Skip(1).Select(static part => part.Split('\n')[0]).ToArray();
            Assert.DoesNotContain("\n* ", parts[0], StringComparison.Ordinal);
            Assert.Equal(kinds.Intersect(headings), headings);
        }
    }

    [Fact]
    public void OtherPages_NameReleasesByTheirVersions() => Offenders.None(
        from page in DocumentPage.All
        where page.Name != Changelog && !page.Name.StartsWith("bench/", StringComparison.Ordinal)
        from release in ReleasedFiles.All
        where Read(page.Name).Contains(release.Commit, StringComparison.Ordinal)
        select $"{page.Name}: write {release.Version} for {release.Commit}");

    private static string Read(string page) => File.ReadAllText(Repository.At(page));
}
