using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Csmr.Chaos.Upgrades;
using Csmr.Harness;
using Csmr.TestKit.Released;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>What stands in for an image.</summary>
/// <param name="App">The folder that the container sees as <c>/app</c>.</param>
/// <param name="EntryPoint">The command if the pod gives none.</param>
/// <param name="Variables">Its environment, as <c>NAME=VALUE</c>.</param>
internal sealed record Image(string App, IReadOnlyList<string> EntryPoint, IReadOnlyList<string> Variables)
{
    /// <summary>The further folder of a team's image, and its place in the container.</summary>
    public (string From, string To)? Copied { get; init; }

    public string WorkingDirectory { get; init; } = "/app";
}

/// <summary>
/// The images of the chart, made of this machine's programs: today's build, the releases that have a chart, and PostgreSQL.
/// </summary>
internal sealed class Images(string directory)
{
    public const string SystemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private const string Today = "today";

    private const string StartPostgres = """
        set -e
        if [ ! -e "$PGDATA/PG_VERSION" ]; then
            initdb --no-sync --username="$POSTGRES_USER" --pwfile="$POSTGRES_PASSWORD_FILE" --auth-local=trust --auth-host=scram-sha-256
            echo 'host all all 0.0.0.0/0 scram-sha-256' >>"$PGDATA/pg_hba.conf"
            postgres --single template1 <<<"CREATE DATABASE $POSTGRES_DB"
        fi
        exec postgres -h 0.0.0.0 -k /var/run/postgresql -c fsync=off -c dynamic_shared_memory_type=mmap
        """;

    private static readonly string ShortLife = $"{ServerProcess.ShortLife.Name}={ServerProcess.ShortLife.Value}";

    private readonly ConcurrentDictionary<string, Image> _built = new(StringComparer.Ordinal);

    /// <summary>The folder of .NET, which each container sees at the same place.</summary>
    public static string Dotnet { get; } = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));

    public static async Task<Images> BuildAsync(string directory)
    {
        Directory.CreateDirectory(directory);
        await AddAsync(Path.Combine(directory, Today), ServerProcess.Today);
        await using var released = new ReleasedServer(ReleasedFiles.Latest);
        await AddAsync(Path.Combine(directory, released.Release.Commit), released.Folder);
        await Tool.RunAsync("chmod", "--recursive", "a+rX", directory);
        return new Images(directory);
    }

    /// <summary>Builds an image on today's, by a <c>Dockerfile</c> that copies one folder.</summary>
    public async Task BuildOnTodayAsync(string name, string context)
    {
        var file = Path.Combine(context, "Dockerfile");
        var copy = Read(file, "COPY").ToArray();
        var folder = Path.Combine(directory, name.Replace(':', '-'));
        await Tool.RunAsync("cp", "--recursive", Path.Combine(context, copy[0]), folder);
        await Tool.RunAsync("chmod", "--recursive", "a+rX", folder);
        var today = Find(Today);
        _built[name] = today with
        {
            Copied = (folder, copy[1]),
            WorkingDirectory = Read(file, "WORKDIR").Single(),
            Variables = [.. today.Variables, .. Read(file, "ENV")],
        };
    }

    /// <summary>Finds an image. The tag of a release is its commit; each other tag is today's build.</summary>
    public Image Find(string name)
    {
        if (_built.TryGetValue(name, out var built))
        {
            return built;
        }

        var released = ReleasedFiles.Commits.FirstOrDefault(commit => name.EndsWith($":{commit}", StringComparison.Ordinal));
        var app = Path.Combine(directory, released ?? Today);
        return name.Contains("/postgres:", StringComparison.Ordinal)
            ? new Image(app, ["bash", "-c", StartPostgres], [$"PATH={PostgresServer.FindBinaries()}:{SystemPath}"])
            : new Image(
                app, ["/app/Csmr.Server"], [$"PATH={SystemPath}", $"DOTNET_ROOT={Dotnet}", ShortLife, .. OfTestRun(), .. OfDockerfile()]);
    }

    // A release is kept without its command line program and without the small program that starts its server. It gets today's.
    private static async Task AddAsync(string app, string server)
    {
        await Tool.RunAsync("cp", "--recursive", "--dereference", server, app);
        await Tool.RunAsync("cp", Path.Combine(ServerProcess.Today, "Csmr.Server"), app);
        await Tool.RunAsync("cp", "--recursive", Repository.OutputOf("Csmr.Cli"), Path.Combine(app, "cli"));
        File.CreateSymbolicLink(Path.Combine(app, "csmr"), "cli/csmr");
    }

    private static IEnumerable<string> OfDockerfile() => Read(Repository.At("Dockerfile"), "ENV");

    private static IEnumerable<string> Read(string dockerfile, string instruction) => File.ReadAllText(dockerfile)
        .Replace("\\\n", "", StringComparison.Ordinal)
        .Split('\n')
        .Where(line => line.StartsWith($"{instruction} ", StringComparison.Ordinal))
        .SelectMany(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1));

    // With these, scripts/test lets programs start with less processor time.
    private static IEnumerable<string> OfTestRun() =>
        from name in (string[])["DOTNET_TieredPGO", "DOTNET_TC_CallCountThreshold", "DOTNET_EnableWriteXorExecute"]
        let value = Environment.GetEnvironmentVariable(name)
        where value is not null
        select $"{name}={value}";
}
