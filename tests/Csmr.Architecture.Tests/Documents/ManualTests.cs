using System.Text.RegularExpressions;
using Csmr.Client;
using Csmr.Harness;
using Csmr.TestKit.Checking;
using Csmr.TestKit.Documents;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>The pages agree with each other and with the client.</summary>
public sealed partial class ManualTests
{
    private static readonly Type[] Services =
    [
        typeof(IKeyValueStore), typeof(ILockService), typeof(IRecordLog), typeof(IJobQueue), typeof(ISchedules), typeof(IRegistry),
        typeof(ICounter), typeof(IRandomSource),
    ];

    [Fact]
    public void Guarantees_AreTheSameOnEachPage()
    {
        var (readme, http) = (GuaranteesOf("README.md", "## What is guaranteed"), GuaranteesOf("docs/use/http.md", "## Errors"));

        Assert.Equal(6, readme.Length);
        Assert.Equal(readme, GuaranteesOf("docs/inside/reliability.md", "## What is promised"));
        Assert.Equal(2, http.Length);
        Assert.Empty(http.Except(readme));
    }

    /// <summary><c>CSMR_APPROVE=1</c> writes the table.</summary>
    [Fact]
    public void Table_OfMethods_IsThatOfTheInterfaces()
    {
        var file = Repository.At("docs", "use", "dotnet-reference.md");
        var page = PageTable.WithRows(File.ReadAllText(file), "| interface | methods |", Services.Select(static service =>
            $"| `{service.Name}` | {string.Join(", ", ListNames(service).Select(static name => $"`{name}`"))} |"));

        Assert.Equal(Approval.Read(file, page), page);

        static IEnumerable<string> ListNames(Type service) => service.GetMethods()
            .Select(static method => method.Name.Replace("Async", "", StringComparison.Ordinal)).Distinct().Order(StringComparer.Ordinal);
    }

    [Fact]
    public void Pages_ForUsersAndOperators_HaveTheWordsOfTheField() => Offenders.None(DocumentPage.All
        .Where(static page => UsersPage().IsMatch(page.Name))
        .SelectMany(static page => OtherWord().Matches(File.ReadAllText(Repository.At(page.Name))).Select(word => $"{page.Name}: {word}")));

    private static string[] GuaranteesOf(string page, string heading) =>
    [
        .. File.ReadLines(Repository.At(page)).SkipWhile(line => line != heading).Select(static line => line.TrimStart('*', ' '))
            .Where(static line => Guarantee().IsMatch(line)),
    ];

    [GeneratedRegex(@"^[A-Z][a-z ]+\.\*\* ")]
    private static partial Regex Guarantee();

    [GeneratedRegex("^(README|docs/(start|use|operate)/)", RegexOptions.ExplicitCapture)]
    private static partial Regex UsersPage();

    // The field says roll back, retry and generate.
    [GeneratedRegex(@"\b(take[ns]? back|repeat(s|ed)?|repetitions?|draws?)\b", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase)]
    private static partial Regex OtherWord();
}
