using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Machines;
using Csmr.TestKit.Released;

namespace Csmr.Simulation.Tests.Released;

/// <summary>A released level never changes. The manifest never loses a key or a choice.</summary>
public sealed class ReleasedLevelTests
{
    /// <summary>If this fails for a new constant, put it into Levels, with a level above that of the latest release.</summary>
    [Fact]
    public void Replay_HasOnlyConstantsOfTheLatestRelease()
    {
        var release = ReleasedFiles.Latest;
        var assembly = AssemblyLoadContext.GetLoadContext(BuildContext.OfRelease(release).GetType().Assembly)!
            .LoadFromAssemblyName(new AssemblyName("Csmr.Abstractions"));
        var then = ConstantsOf(assembly.GetType(typeof(Levels).FullName!, throwOnError: true)!);

        Assert.Equal(release.Level, then[nameof(Levels.Newest)]);
        Assert.Equal(Levels.First, then[nameof(Levels.First)]);
        Assert.Empty(ConstantsOf(typeof(Replay)).Except(then));
    }

    /// <summary>If this fails after a release, raise the floor, and move the constants that replicas still need to Replay.</summary>
    [Fact]
    public void Levels_HasOnlyTheGatesAboveTheLatestRelease()
    {
        var gates = ConstantsOf(typeof(Levels)).Where(static constant => constant.Key != nameof(Levels.First));

        Assert.Equal(Levels.Floor, ReleasedFiles.Latest.Level);
        Assert.All(gates, static gate => Assert.Equal(Levels.Floor + 1, gate.Value));
    }

    [Fact]
    public void Schema_KeepsItsKeysAndChoices()
    {
        const string Name = "csmr-v3.schema.json";
        var then = JsonElement.Parse(File.ReadAllText(Path.Combine(ReleasedFiles.Latest.Schemas, Name)));
        var now = JsonElement.Parse(File.ReadAllText(Repository.At("schemas", Name)));

        Assert.Contains("$.definitions.service.properties.lanes", ListNames(then, "$"));
        Assert.Empty(ListNames(then, "$").Except(ListNames(now, "$"), StringComparer.Ordinal));
    }

    /// <summary>Lists the paths of the keys that a schema allows, and of the values of its choices.</summary>
    private static IEnumerable<string> ListNames(JsonElement schema, string path) => schema.ValueKind switch
    {
        JsonValueKind.Object => schema.EnumerateObject().SelectMany(member => ListNames(member.Value, $"{path}.{member.Name}")
            .Concat(path.EndsWith(".properties", StringComparison.Ordinal) ? [$"{path}.{member.Name}"] : [])),
        JsonValueKind.Array => schema.EnumerateArray().SelectMany(item => ListNames(item, path)),
        _ => path.EndsWith(".enum", StringComparison.Ordinal) ? [$"{path}: {schema}"] : [],
    };

    private static SortedDictionary<string, int> ConstantsOf(Type levels) =>
        new(levels.GetFields().ToDictionary(static one => one.Name, static one => (int)one.GetValue(null)!), StringComparer.Ordinal);
}
