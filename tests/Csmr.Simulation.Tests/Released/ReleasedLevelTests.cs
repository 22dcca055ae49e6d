using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using Csmr.Harness;
using Csmr.TestKit.Released;

namespace Csmr.Simulation.Tests.Released;

/// <summary>A released level never changes. The manifest never loses a key or a choice.</summary>
public sealed class ReleasedLevelTests
{
    /// <summary>If this fails for a new constant, give it a level above that of the latest release.</summary>
    [Fact]
    public void Levels_UpToTheLatestRelease_HaveItsConstantsAndNoOthers()
    {
        var release = ReleasedFiles.Latest;
        var assembly = AssemblyLoadContext.GetLoadContext(BuildContext.OfRelease(release).GetType().Assembly)!
            .LoadFromAssemblyName(new AssemblyName("Csmr.Abstractions"));
        var then = ConstantsOf(assembly.GetType(typeof(Levels).FullName!, throwOnError: true)!);
        var now = ConstantsOf(typeof(Levels));

        Assert.True(then.Remove(nameof(Levels.Newest), out var newest) && newest == release.Level, $"the release knows level {newest}");
        Assert.Equal(then, now.Where(constant => constant.Key != nameof(Levels.Newest) && constant.Value <= release.Level));
        Assert.Equal(Levels.Newest, now.Values.Max());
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
