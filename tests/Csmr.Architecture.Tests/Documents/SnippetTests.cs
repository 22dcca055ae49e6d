using Csmr.TestKit.Checking;
using Csmr.TestKit.Documents;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Csmr.Architecture.Tests.Documents;

/// <summary>
/// The C# code of the pages compiles against the product. A block is a whole file, or statements of an async method. Such a method has <c>args</c>, a <c>client</c>,
/// a <c>cancellationToken</c> and the client's namespace. A fragment has the comment <c>&lt;!-- fragment: reason --&gt;</c> above it.
/// </summary>
public sealed class SnippetTests
{
    // By page: the number of fragments. A new one is entered here on purpose.
    private static readonly Dictionary<string, int> Fragments = new(StringComparer.Ordinal)
    {
        ["docs/start/getting-started.md"] = 3, // the job packages puts them into the template
        ["docs/use/aspire.md"] = 1, // the job packages builds an AppHost with these calls
        ["docs/use/dotnet-client.md"] = 1, // ShopCallTests makes these calls
        ["docs/use/generated-clients.md"] = 3, // a test builds these clients and compares each line
        ["docs/use/state-machines.md"] = 11, // a test of that sample compares each line with code that is compiled
        ["src/Csmr.Aspire/README.md"] = 1, // as docs/use/aspire.md
        ["tests/Csmr.TestKit.Machines/README.md"] = 1, // as docs/use/state-machines.md
    };

    private const string Usings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging;
        global using Xunit;
        """;

    private static readonly CSharpParseOptions Syntax = new(LanguageVersion.Latest);

    private static readonly CSharpCompilation Empty = CSharpCompilation.Create(
        "Snippet",
        [CSharpSyntaxTree.ParseText(Usings, Syntax)],
        ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(static path => MetadataReference.CreateFromFile(path)),
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));

    private static IEnumerable<DocumentBlock> Blocks =>
        DocumentPage.All.SelectMany(static page => page.Blocks).Where(static block => block.Language is "csharp" or "cs" or "c#" or "C#");

    [Fact]
    public void Blocks_OfThePages_Compile()
    {
        Assert.NotEmpty(Blocks);
        Offenders.None(Blocks.Where(static block => block.Fragment is null).AsParallel().AsOrdered().SelectMany(FindErrors));
    }

    [Fact]
    public void Fragments_OfThePages_AreKnown() => Assert.Equal(
        Fragments.OrderBy(static page => page.Key, StringComparer.Ordinal),
        Blocks.Where(static block => block.Fragment is not null)
            .GroupBy(static block => block.Place.Split(':')[0], StringComparer.Ordinal)
            .OrderBy(static page => page.Key, StringComparer.Ordinal)
            .Select(static page => KeyValuePair.Create(page.Key, page.Count())));

    // The first errors of a block lead to the others.
    private static IEnumerable<string> FindErrors(DocumentBlock block) => Empty
        .AddSyntaxTrees(CSharpSyntaxTree.ParseText(Complete(block.Text), Syntax))
        .GetDiagnostics(TestContext.Current.CancellationToken)
        .Where(static finding => finding.Severity == DiagnosticSeverity.Error)
        .Take(3)
        .Select(finding => $"{block.Place}, its line {finding.Location.GetMappedLineSpan().StartLinePosition.Line + 1}: {finding.Id} {finding.GetMessage(null)}");

    private static string Complete(string code)
    {
        var file = CSharpSyntaxTree.ParseText(code, Syntax).GetCompilationUnitRoot();
        var statements = file.Members.OfType<GlobalStatementSyntax>().ToArray();
        return statements.Length == 0
            ? code
            : $$"""
                using Csmr.Client;
                {{file.Usings.ToFullString()}}
                internal static class Shown
                {
                    private static readonly CsmrClient client = null!;
                    private static readonly CancellationToken cancellationToken;

                    private static async Task RunAsync(string[] args)
                    {
                #line {{file.GetText().Lines.GetLinePosition(statements[0].FullSpan.Start).Line + 1}}
                {{string.Concat(statements.Select(static statement => statement.ToFullString()))}}
                #line default
                        await Task.CompletedTask;
                    }
                }

                {{string.Concat(file.Members.Except(statements).Select(static type => type.ToFullString()))}}
                """;
    }
}
