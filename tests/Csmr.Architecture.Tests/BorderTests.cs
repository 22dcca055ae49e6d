using Csmr.Harness;
using Csmr.TestKit.Checking;
using Microsoft.CodeAnalysis.CSharp;

namespace Csmr.Architecture.Tests;

/// <summary>What a project may not know, although the compiler would allow it.</summary>
public sealed class BorderTests
{
    // Lower it when a project shows its internals to one less. Never raise it: make the type public, or move it.
    private const int FriendsOfProjects = 42;

    // These execute logs. Csmr.Composition has the programs of atomic calls, which are entries of a log.
    private static readonly string[] Replaying =
        ["Csmr.Composition", "Csmr.Machines", "Csmr.Replication", "Csmr.Services", "Csmr.UserCode", "Csmr.Workflows"];

    /// <summary>V12: no group takes calls below the floor, so a branch for such a level in a gateway or a client serves nobody.</summary>
    [Fact]
    public void RulesOfReplay_AreNamedOnlyByProjectsThatExecuteLogs() => Assert.Equal(
        Replaying,
        ProjectFiles.Sources("src").Where(static path => NamesReplay(File.ReadAllText(Repository.At(path))))
            .Select(static path => path.Split('/')[1]).Distinct());

    [Fact]
    public void Internals_OfTheProjects_AreSharedInNoMorePlaces() => Assert.Equal(
        FriendsOfProjects,
        Directory.EnumerateFiles(Repository.At("src"), "*.csproj", SearchOption.AllDirectories).SelectMany(File.ReadLines)
            .Count(static line => line.Contains("<InternalsVisibleTo ", StringComparison.Ordinal)));

    /// <summary>A coverage tool changes the instructions of an application's types, and its users cannot predict what they say.</summary>
    [Fact]
    public void Instructions_OfMethods_AreReadOnlyByTheCheckOfEntities() => Offenders.None(
        from path in ProjectFiles.Sources("src")
        where !path.StartsWith("src/Csmr.UserCode/", StringComparison.Ordinal)
        where File.ReadAllText(Repository.At(path)).Contains("GetMethodBody", StringComparison.Ordinal)
        select path);

    private static bool NamesReplay(string source) => source.Contains("Replay", StringComparison.Ordinal)
        && CSharpSyntaxTree.ParseText(source).GetRoot().DescendantTokens().Any(static token => token.Text == "Replay");
}
