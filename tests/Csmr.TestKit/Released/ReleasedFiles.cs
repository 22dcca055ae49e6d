using System.Formats.Tar;
using System.IO.Compression;
using Csmr.Harness;

namespace Csmr.TestKit.Released;

/// <summary>What is kept of a released commit, in <c>tests/Released</c>.</summary>
/// <param name="version">Its version in the changelog.</param>
/// <param name="commit">The commit.</param>
/// <param name="level">The newest level that it knows.</param>
public sealed class ReleasedFiles(string version, string commit, int level)
{
    /// <summary>All releases, the oldest first.</summary>
    public static IReadOnlyList<ReleasedFiles> All { get; } =
    [
        new("0.1.0", "c0f77ba", 6), new("1.0.0", "964f2bb", 7), new("1.1.0", "fd464e0", 8), new("1.2.0", "6d02eb8", 9),
        new("1.3.0", "3d05524", 10),
    ];

    /// <summary>The release that today's build follows.</summary>
    public static ReleasedFiles Latest => All[^1];

    /// <summary>The commits of all releases, the oldest first.</summary>
    public static IEnumerable<string> Commits => All.Select(static release => release.Commit);

    /// <summary>The newest level that the release knows. Its stored data have this level.</summary>
    public int Level { get; } = level;

    /// <summary>Its version in the changelog.</summary>
    public string Version { get; } = version;

    /// <summary>The commit.</summary>
    public string Commit { get; } = commit;

    /// <summary>The folder with <c>released.yaml</c>, the manifest of its stored data. The latest release has further ones.</summary>
    public string Manifests => Path.Combine(Folder, "manifests");

    /// <summary>The folder with the schema of manifests. Only the latest release has one.</summary>
    public string Schemas => Path.Combine(Folder, "schemas");

    /// <summary>The release's Helm chart, as an archive. Only the last two releases have one.</summary>
    public string Chart => Path.Combine(Folder, "chart.tar.gz");

    private string Folder { get; } = Repository.At("tests", "Released", commit);

    /// <summary>Finds a release.</summary>
    /// <param name="name">Its version or its commit.</param>
    /// <returns>The release.</returns>
    public static ReleasedFiles Of(string name) => All.Single(release => release.Version == name || release.Commit == name);

    /// <summary>Reads the assemblies of the product.</summary>
    /// <returns>Their bytes, by name.</returns>
    public IReadOnlyDictionary<string, byte[]> ReadAssemblies() =>
        ReadPack().Where(static file => file.Name is not "Caller.dll" && file.Name.EndsWith(".dll", StringComparison.Ordinal)).ToDictionary(static file => file.Name[..^4], static file => file.Bytes, StringComparer.Ordinal);

    /// <summary>Reads the assemblies of the product, and a program that calls it: <c>Caller.dll</c> with the list of what it needs.</summary>
    /// <returns>The files.</returns>
    public IEnumerable<(string Name, byte[] Bytes)> ReadPack() => ReadPack("assemblies.tar.gz");

    /// <summary>Reads what the server has beside those assemblies, and a program that makes calls for others: <c>Relay.dll</c>.</summary>
    /// <remarks>Only releases with builds have one, from 1.1.0 on.</remarks>
    /// <returns>The files.</returns>
    public IEnumerable<(string Name, byte[] Bytes)> ReadServer() => ReadPack("server.tar.gz");

    /// <summary>Unpacks the data directory of a server that was killed in the midst of its work.</summary>
    /// <param name="into">The folder that gets the folder <c>data</c>.</param>
    public void UnpackData(string into)
    {
        using var packed = new BrotliStream(File.OpenRead(Path.Combine(Folder, "data.tar.br")), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(packed, into, overwriteFiles: false);
    }

    /// <summary>Reads what that server answered.</summary>
    /// <returns>A JSON object for each call: operation, body and answer; and "until", if the answer ends at that date.</returns>
    public IEnumerable<string> ReadAnswers()
    {
        using var lines = new StreamReader(new BrotliStream(File.OpenRead(Path.Combine(Folder, "answers.jsonl.br")), CompressionMode.Decompress));
        while (lines.ReadLine() is { } line)
        {
            yield return line;
        }
    }

    private IEnumerable<(string Name, byte[] Bytes)> ReadPack(string file)
    {
        using var packed = new GZipStream(File.OpenRead(Path.Combine(Folder, file)), CompressionMode.Decompress);
        using var archive = new TarReader(packed);
        while (archive.GetNextEntry() is { } entry)
        {
            using var bytes = new MemoryStream();
            entry.DataStream!.CopyTo(bytes);
            yield return (entry.Name, bytes.ToArray());
        }
    }
}
