using System.Reflection;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Harness.Clusters;
using Csmr.TestKit.Released;

namespace Csmr.Chaos.Upgrades;

/// <summary>
/// The server of a release: its own assemblies from <c>tests/Released</c>, with its packages from NuGet's folder. Beside it is a program
/// that calls as a user's program of that release does.
/// </summary>
public sealed class ReleasedServer : IAsyncDisposable
{
    private const string Dependencies = "Csmr.Server.deps.json";

    private static readonly string PackageRoot = typeof(ReleasedServer).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(static one => one.Key == "NuGetPackageRoot").Value!;

    private readonly TemporaryDirectory _directory = new();

    /// <summary>Makes the folder of a release.</summary>
    /// <param name="release">The release.</param>
    /// <exception cref="HarnessException">A package has not been downloaded.</exception>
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
    /// <exception cref="HarnessException">A package has not been downloaded.</exception>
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
        foreach (var (package, file) in ListAssemblies(folder))
        {
            var link = Path.Combine(folder, Path.GetFileName(file));
            if (!File.Exists(link))
            {
                var target = Path.Combine(PackageRoot, package.ToLowerInvariant(), file);
                HarnessException.Require(File.Exists(target), () =>
                    $"the server of release {release.Commit} needs {package}. Add it to tests/Released/Packages.props.");
                File.CreateSymbolicLink(link, target);
            }
        }
    }

    /// <summary>Lists the assemblies of a server, each with its package as <c>Name/1.2.3</c>, and its path in that.</summary>
    private static IEnumerable<(string Package, string File)> ListAssemblies(string folder) =>
        from library in JsonElement.Parse(File.ReadAllBytes(Path.Combine(folder, Dependencies)))
            .GetProperty("targets").EnumerateObject().Single().Value.EnumerateObject()
        where library.Value.TryGetProperty("runtime", out _)
        from file in library.Value.GetProperty("runtime").EnumerateObject()
        select (library.Name, file.Name);
}
