using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Csmr.Architecture.Tests;

/// <summary>Sizes, names and habits that hold in every project.</summary>
public sealed partial class ConventionTests
{
    private const int FileLinesMax = 400;
    private const int TypeLinesMax = 500;

    // Path relative to the root, and why one long file is easier to read than several.
    private static readonly Dictionary<string, string> LongFiles = new(StringComparer.Ordinal);

    // Why a type may be longer.
    private static readonly Dictionary<string, string> LongTypes = new(StringComparer.Ordinal)
    {
        ["Csmr.Replication.Paxos.PaxosNode"] = "the Paxos core: its steps share one state, and its invariants are about all of it",
        ["Csmr.Replication.Paxos.Leadership"] = "the Paxos core, as above",
        ["Csmr.Services.KeyValue.KvOperations"] = "a static table of operations: its entries share no state",
        ["Csmr.Services.Queues.QueueOperations"] = "a static table of operations, as above",
    };

    public static TheoryData<string> Projects => [.. ProjectFiles.Projects("src").Except(ProjectFiles.OnlyPacked)];

    [Fact]
    public void Sources_OfSrc_AreAtMost400LinesLong() =>
        Offenders.None(ProjectFiles.Sources("src")
            .Where(file => !LongFiles.ContainsKey(file))
            .Select(file => (file, lines: File.ReadLines(Repository.At(file)).Count()))
            .Where(entry => entry.lines > FileLinesMax)
            .Select(entry => $"{entry.file}: {entry.lines} lines"));

    /// <summary>Partial files share all fields, so they count together. An exception goes when its type is short enough.</summary>
    [Fact]
    public void Types_OfSrc_AreAtMost500LinesLong()
    {
        var tooLong = ProjectFiles.Sources("src")
            .SelectMany(static file => CSharpSyntaxTree.ParseText(File.ReadAllText(Repository.At(file))).GetRoot().DescendantNodes())
            .OfType<TypeDeclarationSyntax>()
            .Where(static type => type.Parent is BaseNamespaceDeclarationSyntax)
            .AggregateBy(
                static type => $"{((BaseNamespaceDeclarationSyntax)type.Parent!).Name}.{type.Identifier}",
                0,
                static (lines, part) => lines + part.GetText().Lines.Count - 1,
                StringComparer.Ordinal)
            .Where(static type => type.Value > TypeLinesMax)
            .ToDictionary(StringComparer.Ordinal);
        Offenders.None(tooLong.ExceptBy(LongTypes.Keys, static type => type.Key).Select(static type => $"{type.Key}: {type.Value} lines"));
        Offenders.None(LongTypes.Keys.Except(tooLong.Keys).Select(static type => $"{type} needs no exception"));
    }

    [Fact]
    public void LongFiles_EveryException_StillExists() =>
        Offenders.None(LongFiles.Keys.Where(file => !File.Exists(Repository.At(file))));

    [Theory]
    [MemberData(nameof(Projects))]
    public void TypeNames_OfAProject_DoNotEndInAWordThatSaysNothing(string project) =>
        Offenders.None(ProjectFiles.DeclaredTypes(project).Where(name => EmptyWord().IsMatch(name)));

    /// <summary>A test waits for something, never for a while. A pause that is not synchronisation says why: <c>// pause: ...</c></summary>
    [Fact]
    public void Tests_DoNotSleep() =>
        Offenders.None(ProjectFiles.Sources("tests").SelectMany(file => File
            .ReadLines(Repository.At(file))
            .Select((text, index) => (text, place: $"{file}:{index + 1}"))
            .Where(line => Sleep().IsMatch(line.text) && !Reason().IsMatch(line.text))
            .Select(line => line.place)));

    /// <summary>A server may run in the user's own program. So each resource has an owner, and waits for no collection.</summary>
    [Fact]
    public void Sources_OfSrc_ForceNoCollection() => Offenders.None(ProjectFiles.Sources("src")
        .Where(static file => ForcedCollection().IsMatch(File.ReadAllText(Repository.At(file)))));

    [GeneratedRegex(@"\bGC\s*\.\s*(?:Collect|WaitForPendingFinalizers)\s*\(|forceFullCollection:\s*true", RegexOptions.ExplicitCapture)]
    private static partial Regex ForcedCollection();

    [GeneratedRegex(@"(?:Manager|Helpers?|Util|Utils|Utility|Utilities|Base|Data|Info)$", RegexOptions.ExplicitCapture)]
    private static partial Regex EmptyWord();

    [GeneratedRegex(@"\b(?:Thread\s*\.\s*Sleep|Task\s*\.\s*Delay)\s*\(", RegexOptions.ExplicitCapture)]
    private static partial Regex Sleep();

    [GeneratedRegex(@"//\s*pause:\s*\S", RegexOptions.ExplicitCapture)]
    private static partial Regex Reason();
}
