using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;
using Csmr.TestKit.Documents;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>A link or a name of a page leads somewhere.</summary>
public sealed partial class LinkTests
{
    private static readonly string[] Texts = ["", ".c", ".cs", ".csproj", ".json", ".md", ".props", ".sh", ".tpl", ".txt", ".yaml", ".yml"];

    [Fact]
    public void Links_OfThePages_LeadToFilesAndHeadings() =>
        Offenders.None(DocumentPage.All.SelectMany(static page => page.Links.Where(link => !Leads(page, link.Text)).Select(static link => $"{link.Place}: {link.Text}")));

    /// <summary>Sources, charts, scripts and pages name pages by their paths from the root.</summary>
    [Fact]
    public void Pages_NamedInAnyFile_Exist() => Offenders.None(Repository.Files()
        .Where(static file => Texts.Contains(Path.GetExtension(file)) && !IsStored(file))
        .SelectMany(static file => File.ReadLines(Repository.At(file)).SelectMany((line, index) => NamedPage().Matches(line)
            .Where(static name => !File.Exists(Repository.At(name.Value)))
            .Select(name => $"{file}:{index + 1}: {name.Value}"))));

    // The files of a release name the pages of that time.
    private static bool IsStored(string file) => file.Contains("/Released/", StringComparison.Ordinal) && !file.EndsWith(".cs", StringComparison.Ordinal);

    private static bool Leads(DocumentPage page, string target)
    {
        if (target.Contains("://", StringComparison.Ordinal) || target.StartsWith("mailto:", StringComparison.Ordinal))
        {
            return true;
        }

        var parts = target.Split('#', 2);
        var path = parts[0].Length == 0
            ? page.Name
            : Path.GetRelativePath(Repository.Root, Path.Combine(Repository.At(page.Name), "..", Uri.UnescapeDataString(parts[0]))).Replace('\\', '/');
        return Path.Exists(Repository.At(path))
            && !path.StartsWith("..", StringComparison.Ordinal)
            && (parts.Length == 1 || DocumentPage.All.Any(other => other.Name == path && other.Anchors.Contains(parts[1])));
    }

    [GeneratedRegex(@"(?<![\w./-])docs/[\w./-]+\.md\b")]
    private static partial Regex NamedPage();
}
