using Csmr.Harness;
using Csmr.TestKit.Checking;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Csmr.Architecture.Tests;

/// <summary>The background loops of the server derive from <c>BackgroundLoop</c>, so they have one rule for failures.</summary>
public sealed class LoopTests
{
    private const string Loop = "BackgroundLoop";

    private static readonly string[] Projects =
        ["src/Csmr.Gateway", "src/Csmr.Grains", "src/Csmr.Hosting", "src/Csmr.Server", "src/Csmr.TaskHub"];

    private static readonly ClassDeclarationSyntax[] Classes =
        [.. Projects.SelectMany(ProjectFiles.Sources).SelectMany(static file => Parse(File.ReadAllText(Repository.At(file))))];

    // Why a class runs in the background by itself.
    private static readonly Dictionary<string, string> Exceptions = new(StringComparer.Ordinal)
    {
        [Loop] = "it is the rule",
        ["JoinedStorage"] = "it waits for one event",
        ["NameWatcher"] = "it waits for one event",
        ["SeedVoter"] = "it runs before the silo's host, and a failed step stops the server with its reason",
    };

    [Fact]
    public void Classes_WithALoopOfTheirOwn_AreTheExceptions() => Assert.Equal(
        Exceptions.Keys.Order(StringComparer.Ordinal),
        Classes.Where(HasOwnLoop).Select(static type => type.Identifier.Text).Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("class A : BackgroundService { }", true)]
    [InlineData("class A { PeriodicTimer _timer = new(Pause); }", true)]
    [InlineData("class A : IHostedService { async Task RunAsync() { while (true) { await LookAsync(); } } }", true)]
    [InlineData("class A : IHostedService { Task StartAsync() => OpenAsync(); }", false)]
    public void OwnLoop_InEachForm_IsFound(string source, bool isFound) => Assert.Equal(isFound, HasOwnLoop(Parse(source).Single()));

    [Fact]
    public void Names_OfLoops_EndInLoop() => Offenders.None(Classes.Where(static type => FindBase(type, Loop) is not null)
        .Select(static type => type.Identifier.Text).Where(static name => !name.EndsWith("Loop", StringComparison.Ordinal)));

    [Fact]
    public void Table_OfTheManual_HasEachLoop()
    {
        var names = Classes.Select(static type => FindBase(type, Loop)).OfType<BaseTypeSyntax>()
            .Select(static loop => Assert.IsType<PrimaryConstructorBaseTypeSyntax>(loop).ArgumentList.Arguments[0].ToString().Trim('"'));
        var rows = File.ReadLines(Repository.At("docs", "operate", "failures.md"))
            .SkipWhile(static line => !line.StartsWith("| loop |", StringComparison.Ordinal))
            .Skip(2).TakeWhile(static line => line.Length > 0);

        Assert.Equal(names.Order(StringComparer.Ordinal), rows.Select(static row => row.Split('`')[1]).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Table_OfTheManual_HasEachDutyOfALeader()
    {
        var names = Classes.Single(static type => type.Identifier.Text == "DutyRunner").DescendantTokens()
            .Select(static token => token.Value as string).Where(static text => text?.StartsWith("leader-", StringComparison.Ordinal) == true);
        var rows = File.ReadLines(Repository.At("docs", "operate", "failures.md"))
            .SkipWhile(static line => !line.StartsWith("| duty |", StringComparison.Ordinal))
            .Skip(2).TakeWhile(static line => line.Length > 0);

        Assert.Equal(names, rows.Select(static row => row.Split('`')[1]));
    }

    private static bool HasOwnLoop(ClassDeclarationSyntax type) =>
        FindBase(type, "BackgroundService") is not null
        || type.DescendantTokens().Any(static token => token.Text == "PeriodicTimer")
        || (FindBase(type, "IHostedService", "IHostedLifecycleService") is not null
            && type.DescendantNodes().Any(static node => node is WhileStatementSyntax or DoStatementSyntax or ForStatementSyntax));

    private static BaseTypeSyntax? FindBase(ClassDeclarationSyntax type, params string[] names) =>
        type.BaseList?.Types.FirstOrDefault(one => names.Contains(one.Type.GetLastToken().Text));

    private static IEnumerable<ClassDeclarationSyntax> Parse(string source) =>
        CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes().OfType<ClassDeclarationSyntax>();
}
