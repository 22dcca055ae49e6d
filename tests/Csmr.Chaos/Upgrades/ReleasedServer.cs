using System.Text.Json;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.TestKit.Released;

namespace Csmr.Chaos.Upgrades;

/// <summary>
/// The server of a release: its own assemblies from <c>tests/Released</c>, with the packages of today's build. Beside it is a program that calls as a
/// user's program of that release does.
/// </summary>
public sealed class ReleasedServer : IAsyncDisposable
{
    private const string Dependencies = "Csmr.Server.deps.json";

    private readonly TemporaryDirectory _directory = new();

    /// <summary>Makes the folder of a release.</summary>
    /// <param name="release">The release.</param>
    /// <exception cref="HarnessException">Today's build has another version of a package.</exception>
    public ReleasedServer(ReleasedFiles release)
    {
        ArgumentNullException.ThrowIfNull(release);
        Release = release;
        Lay(release, Folder);
    }

    /// <summary>The release.</summary>
    public ReleasedFiles Release { get; }

    /// <summary>A part of its message when it refuses a data directory of today's level.</summary>
    public static string RefusalOfNewerData => $"its server works at level {Levels.Newest}";

    /// <summary>The folder of its program.</summary>
    public string Folder => _directory.Path;

    /// <summary>Lets every process of a cluster begin with a release. Replicas serve HTTP, as in the chart.</summary>
    /// <param name="options">The cluster.</param>
    /// <param name="release">The release.</param>
    /// <exception cref="HarnessException">Today's build has another version of a package.</exception>
    public static void Prepare(ServerClusterOptions options, ReleasedFiles release)
    {
        ArgumentNullException.ThrowIfNull(options);
        var server = new ReleasedServer(release);
        options.ReplicasServeHttp = true;
        options.Belongings.Add(server);
        foreach (var name in (string[])[.. options.ReplicaNames, .. options.GatewayNames])
        {
            options.Change(name, place => place with { Build = server.Folder });
        }
    }

    /// <summary>The release that a cluster began with.</summary>
    public static ReleasedServer Of(ServerCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Options.Belongings.OfType<ReleasedServer>().Single();
    }

    public ValueTask DisposeAsync()
    {
        _directory.Dispose();
        return ValueTask.CompletedTask;
    }

    private static void Lay(ReleasedFiles release, string folder)
    {
        foreach (var (name, bytes) in release.ReadPack().Concat(release.ReadServer()))
        {
            File.WriteAllBytes(Path.Combine(folder, name), bytes);
        }

        File.Copy(Path.Combine(folder, "Csmr.Server.runtimeconfig.json"), Path.Combine(folder, "Relay.runtimeconfig.json"));
        var today = ReadPackages(ServerProcess.Today).Select(static package => package.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var (package, files) in ReadPackages(folder))
        {
            foreach (var file in files.Where(file => !File.Exists(Path.Combine(folder, file))))
            {
                HarnessException.Require(today.Contains(package), () =>
                    $"the server of release {release.Commit} needs {file} of {package}, and today's build has another version. Run: scripts/released {release.Commit} --pack. It packs that file too; commit tests/Released/{release.Commit}.");
                File.CreateSymbolicLink(Path.Combine(folder, file), Path.Combine(ServerProcess.Today, file));
            }
        }
    }

    /// <summary>The packages of a server, as <c>Name/1.2.3</c>, with their assemblies.</summary>
    private static IEnumerable<(string Name, IReadOnlyList<string> Files)> ReadPackages(string folder)
    {
        using var json = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(folder, Dependencies)));
        foreach (var library in json.RootElement.GetProperty("targets").EnumerateObject().Single().Value.EnumerateObject())
        {
            if (library.Value.TryGetProperty("runtime", out var files))
            {
                yield return (library.Name, [.. files.EnumerateObject().Select(static file => Path.GetFileName(file.Name))]);
            }
        }
    }
}
