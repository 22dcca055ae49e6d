using System.Runtime.Versioning;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>Only the server's user can read its data, also those that an earlier release has written.</summary>
[SupportedOSPlatform("linux")]
public sealed class PrivateFileTests
{
    private const UnixFileMode OfOthers = (UnixFileMode)0b000_111_111;

    [Fact]
    public async Task Files_NewOrOpenedMeanwhile_AreOnlyTheOwners()
    {
        using var place = new TemporaryDirectory();
        var own = place.Sub("own");
        await File.WriteAllTextAsync(place.Sub("csmr.yaml"), """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: private}
            nodes: [n1]
            services: {store: {machine: kv, f: 0}}
            expose: [store]
            """);
        string[] flags =
        [
            "--manifest", place.Sub("csmr.yaml"), "--data", $"{own}/data", "--backup-to", $"{own}/backups", "--audit", place.Sub("audit"),
        ];
        await using (var server = await ServerProcess.StartReadyAsync(flags))
        {
            await RunAsync(server, "put", "pin", "1234");
            await RunAsync(server, "backups", "create");
            await RunAsync(server, "checkpoint", "create");
            await RunAsync(server, "export", "store", $"{own}/store.csv");
            Assert.Equal(0, await server.TerminateAsync());
        }

        Assert.Equal(2, Directory.GetFiles(own, "*.checkpoint", SearchOption.AllDirectories).DistinctBy(Path.GetDirectoryName).Count());
        Assert.Empty(FindOpen([own, place.Sub("audit"), .. List(own)]));

        var foreign = $"{own}/data/checkpoints/notes.txt";
        await File.WriteAllTextAsync(foreign, "");
        await Tool.RunAsync("chmod", "--recursive", "go+rX", own);
        await using var again = await ServerProcess.StartReadyAsync(flags);
        string[] kept = [$"{own}/backups", $"{own}/data", $"{own}/data/checkpoints/lock", foreign, $"{own}/store.csv"];
        Assert.Equal(kept, FindOpen(List(own)).Order(StringComparer.Ordinal));
    }

    private static string[] List(string folder) => Directory.GetFileSystemEntries(folder, "*", SearchOption.AllDirectories);

    // A file that a running server has deleted meanwhile has the mode -1.
    private static IEnumerable<string> FindOpen(string[] paths) =>
        paths.Where(static path => new FileInfo(path).UnixFileMode is > UnixFileMode.None and var mode
            && (mode & OfOthers) != UnixFileMode.None);

    private static Task<string> RunAsync(ServerProcess server, params string[] command) =>
        Tool.RunAsync(ServerProcess.Command("Csmr.Cli", "csmr.dll", [.. command, "--url", $"{server.Http.BaseAddress}"]));
}
