using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using Csmr.Composition.Manifests;
using Csmr.Harness;
using Csmr.TestKit.Released;

namespace Csmr.Simulation.Tests.Released;

/// <summary>A released level never changes. An <c>apiVersion</c> never loses anything, and only the last one gains.</summary>
public sealed class ReleasedLevelTests
{
    public static TheoryData<string> ClosedVersions => [.. ApiVersion.All.Where(static one => !one.IsOpen).Select(static one => one.Name)];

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

    /// <summary>If this fails, put the change into <c>csmr/v3</c>. Only descriptions may change.</summary>
    [Theory]
    [MemberData(nameof(ClosedVersions))]
    public void Schema_OfAClosedApiVersion_IsTheSame(string version)
    {
        var (then, now) = ReadSchemas(version);

        Assert.Null(ToldThen.FindMissing(then, now, "released", "description") ?? ToldThen.FindMissing(now, then, "today", "description"));
    }

    [Fact]
    public void Schema_OfTheLastApiVersion_KeepsItsKeysAndChoices()
    {
        var (then, now) = ReadSchemas("csmr/v3");

        Assert.Equal("csmr/v3", Assert.Single(ApiVersion.All, static one => one.IsOpen).Name);
        Assert.True(ApiVersion.Newest.IsOpen, "There is no version after csmr/v3: add to that one.");
        Assert.Contains("$.definitions.service.properties.lanes", ListNames(then, "$"));
        Assert.Empty(ListNames(then, "$").Except(ListNames(now, "$"), StringComparer.Ordinal));
    }

    private static (JsonElement Then, JsonElement Now) ReadSchemas(string version)
    {
        var name = $"{version.Replace('/', '-')}.schema.json";
        var then = JsonElement.Parse(File.ReadAllText(Path.Combine(ReleasedFiles.Latest.Schemas, name)));
        return (then, JsonElement.Parse(File.ReadAllText(Repository.At("schemas", name))));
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
