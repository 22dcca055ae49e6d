using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Checking;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Csmr.Architecture.Tests;

/// <summary><c>docs/inside/life-of-a-put.md</c> names the types that a put passes through, in order.</summary>
public sealed partial class LifeOfAPutTests
{
    private static readonly string[] Types =
        [.. File.ReadLines(Repository.At("docs", "inside", "life-of-a-put.md")).Select(static line => Row().Match(line)).Where(static row => row.Success).Select(static row => row.Groups["type"].Value)];

    [Fact]
    public void Types_OfTheTable_ArePassedOnce()
    {
        Assert.True(Types.Length > 10, $"The table has {Types.Length} types.");
        Assert.Equal(Types.Distinct(), Types);
    }

    /// <summary>Of two neighbours one names the other, or an interface of it.</summary>
    [Fact]
    public void Types_OfTheTable_WorkWithTheNextOne()
    {
        var declared = ProjectFiles.Sources("src")
            .SelectMany(static path => CSharpSyntaxTree.ParseText(File.ReadAllText(Repository.At(path))).GetRoot().DescendantNodes().OfType<TypeDeclarationSyntax>())
            .Where(static type => Types.Contains(type.Identifier.Text))
            .ToLookup(static type => type.Identifier.Text, StringComparer.Ordinal);
        Offenders.None(Types.Where(type => !declared.Contains(type)).Select(static type => $"{type} does not exist"));
        Offenders.None(Types.Zip(Types.Skip(1)).Where(pair => !Names(pair.First, pair.Second) && !Names(pair.Second, pair.First)).Select(static pair => $"{pair.First} does not work with {pair.Second}"));

        bool Names(string user, string used) => NamesOf(used).Intersect(declared[user].SelectMany(static type => type.DescendantNodes().OfType<SimpleNameSyntax>()).Select(static name => name.Identifier.Text)).Any();

        IEnumerable<string> NamesOf(string type) => declared[type].SelectMany(static part => part.BaseList?.Types ?? []).Select(static parent => parent.Type.ToString()).Append(type);
    }

    [GeneratedRegex(@"^\| `(?<type>\w+)` \|", RegexOptions.ExplicitCapture)]
    private static partial Regex Row();
}
