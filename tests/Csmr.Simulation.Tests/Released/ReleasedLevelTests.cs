using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using Csmr.Harness;
using Csmr.TestKit.Released;

namespace Csmr.Simulation.Tests.Released;

/// <summary>A level and an <c>apiVersion</c> never change after their release.</summary>
public sealed class ReleasedLevelTests
{
    public static TheoryData<string> Schemas =>
        [.. Directory.EnumerateFiles(ReleasedFiles.Latest.Schemas).Select(static path => Path.GetFileName(path)!)];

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

    /// <summary>If this fails, put the change into a new <c>apiVersion</c>. Only descriptions may change.</summary>
    [Theory]
    [MemberData(nameof(Schemas))]
    public void Schema_OfAReleasedApiVersion_IsTheSame(string name)
    {
        var then = JsonElement.Parse(File.ReadAllText(Path.Combine(ReleasedFiles.Latest.Schemas, name)));
        var now = JsonElement.Parse(File.ReadAllText(Repository.At("schemas", name)));

        Assert.Null(ToldThen.FindMissing(then, now, "released", "description") ?? ToldThen.FindMissing(now, then, "today", "description"));
    }

    private static SortedDictionary<string, int> ConstantsOf(Type levels) =>
        new(levels.GetFields().ToDictionary(static one => one.Name, static one => (int)one.GetValue(null)!), StringComparer.Ordinal);
}
