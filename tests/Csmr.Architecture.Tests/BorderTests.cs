using Csmr.Harness;
using Csmr.TestKit.Checking;

namespace Csmr.Architecture.Tests;

/// <summary>What a project may not know, although the compiler would allow it.</summary>
public sealed class BorderTests
{
    // Lower it when a project shows its internals to one less. Never raise it: make the type public, or move it.
    private const int FriendsOfProjects = 42;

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
}
