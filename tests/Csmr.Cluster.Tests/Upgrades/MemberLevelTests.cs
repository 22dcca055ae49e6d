using Csmr.Harness;
using Csmr.Machines;
using Csmr.TestKit.Documents;
using Csmr.TestKit.Released;
using Csmr.UserCode.Builds;
using Mono.Cecil;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>G12: the table has each public type and member that an earlier release lacks. <c>CSMR_APPROVE=1</c> writes it.</summary>
public sealed class MemberLevelTests
{
    // The packages that a build gets from its server.
    private static readonly string[] Shared = ["Csmr.Abstractions", "Csmr.Client", "Csmr.Client.Core", "Csmr.Entities", "Csmr.Hosting"];

    [Fact]
    public void Table_HasAllThatReleasesWithBuildsLack()
    {
        var releases = ReleasedFiles.All.Where(static release => release.Level >= Replay.NamesBuilds)
            .Select(static release => (release.Level, Names: ListReleased(release)))
            .ToArray();
        var today = List(Shared.Select(static name => File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, $"{name}.dll"))));

        // A member has no row if it came with its type.
        var rows = today.Where(one => LevelOf(one.Name) > (one.Name == one.Type ? Replay.NamesBuilds : LevelOf(one.Type)))
            .Select(one => $"{LevelOf(one.Name)} {one.Name}\n");
        var table = string.Concat(rows.Distinct().Order(StringComparer.Ordinal));

        Assert.Equal(table, Approval.Read(Repository.At("src", "Csmr.UserCode", "Builds", "MemberLevels.txt"), table));

        int LevelOf(string name) => releases.Where(release => release.Names.Contains(name)).Select(static release => release.Level)
            .DefaultIfEmpty(Levels.Newest).Min();
    }

    private static HashSet<string> ListReleased(ReleasedFiles release)
    {
        var files = release.ReadPack().Concat(release.ReadServer()).Where(static file => Shared.Any(name => file.Name == $"{name}.dll"));
        return [.. List(files.Select(static file => file.Bytes)).Select(static one => one.Name)];
    }

    private static List<(string Type, string Name)> List(IEnumerable<byte[]> assemblies)
    {
        var names = new List<(string Type, string Name)>();
        foreach (var bytes in assemblies)
        {
            using var module = ModuleDefinition.ReadModule(new MemoryStream(bytes));
            foreach (var type in module.GetTypes().Where(IsOffered))
            {
                MemberReference[] members =
                [
                    type,
                    .. type.Methods.Where(static method => method.IsPublic || method.IsFamily),
                    .. type.Fields.Where(static field => field is { IsPublic: true, IsLiteral: false }),
                    .. type.Properties.Where(static property => property.SetMethod is { IsPublic: true }),
                ];
                names.AddRange(members.Select(member => (type.FullName, MemberLevels.NameOf(member))));
            }
        }

        return names;
    }

    private static bool IsOffered(TypeDefinition type) => type.IsNestedPublic
        ? IsOffered(type.DeclaringType)
        : type.IsPublic && !type.Namespace.StartsWith("OrleansCodeGen", StringComparison.Ordinal);
}
