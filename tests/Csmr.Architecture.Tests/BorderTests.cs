using Csmr.Harness;
using Csmr.TestKit.Checking;

namespace Csmr.Architecture.Tests;

/// <summary>What a project may not know, although the compiler would allow it.</summary>
public sealed class BorderTests
{
    /// <summary>A coverage tool changes the instructions of an application's types, and its users cannot predict what they say.</summary>
    [Fact]
    public void Instructions_OfMethods_AreReadOnlyByTheCheckOfEntities() => Offenders.None(
        from path in ProjectFiles.Sources("src")
        where !path.StartsWith("src/Csmr.UserCode/", StringComparison.Ordinal)
        where File.ReadAllText(Repository.At(path)).Contains("GetMethodBody", StringComparison.Ordinal)
        select path);
}
