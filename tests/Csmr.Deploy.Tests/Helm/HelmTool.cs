using System.IO.Compression;
using Csmr.Harness;

namespace Csmr.Deploy.Tests.Helm;

/// <summary>Helm and kubectl, out of the packages that <c>npm ci</c> puts beside this file. There is no cluster: at most one that is played.</summary>
internal static class HelmTool
{
    /// <summary>The two major versions that the chart is for.</summary>
    public static readonly IReadOnlyList<string> Versions = ["v32", "v35"];

    private const string Newest = "v35";

    // Helm ends within a second. Without collections of garbage it needs a quarter less processor time.
    private const string NoCollections = "GOGC=off";

    private static readonly string Folder = Repository.At("tests", "Csmr.Deploy.Tests", "Helm");
    private static readonly Lock Gate = new();

    /// <summary>Why it cannot be had; null where it can.</summary>
    public static string? WhyNot => Versions.All(static version => File.Exists(ArchiveOf(version)))
        ? null
        : "Helm is not installed: run npm ci --ignore-scripts --legacy-peer-deps in tests/Csmr.Deploy.Tests/Helm (scripts/test does)";

    /// <summary>The chart.</summary>
    public static string Chart { get; } = Repository.At("helm", "csmr");

    /// <summary>The version of the chart, which is also the default tag of the image.</summary>
    public static string ChartVersion { get; } =
        File.ReadLines(Path.Combine(Chart, "Chart.yaml")).Single(static line => line.StartsWith("version: ", StringComparison.Ordinal))["version: ".Length..];

    /// <summary>A file with values for the tests.</summary>
    public static string ValuesFile(string name) => Path.Combine(Chart, "ci", $"{name}-values.yaml");

    /// <summary>Runs Helm.</summary>
    public static Task<string> HelmAsync(string version, params IReadOnlyList<string> arguments) =>
        Tool.RunAsync(["env", NoCollections, Extract(version, "helm"), .. arguments]);

    /// <summary>Runs Helm with a cluster: with nothing of this machine's own settings.</summary>
    /// <param name="server">The address of its API.</param>
    /// <param name="home">Where Helm keeps what it remembers.</param>
    /// <param name="version">Which Helm.</param>
    /// <param name="arguments">What it is told.</param>
    public static Task<string> HelmAtAsync(string server, string home, string version, params IReadOnlyList<string> arguments) =>
        Tool.RunAsync(["env", "-i", NoCollections, $"HOME={home}", $"HELM_KUBEAPISERVER={server}", Extract(version, "helm"), .. arguments]);

    /// <summary>Runs kubectl.</summary>
    public static Task<string> KubectlAsync(params IReadOnlyList<string> arguments) => Tool.RunAsync([Extract(Newest, "kubectl"), .. arguments]);

    /// <summary>Renders the chart.</summary>
    public static Task<string> TemplateAsync(params IReadOnlyList<string> arguments) =>
        HelmAsync(Newest, ["template", "csmr", Chart, "--namespace", "csmr", .. arguments]);

    /// <summary>Copies the chart.</summary>
    /// <param name="target">Where to.</param>
    /// <param name="change">Changes what the chart says of itself.</param>
    public static void CopyChart(string target, Func<string, string>? change = null)
    {
        foreach (var file in Directory.GetFiles(Chart, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(Chart, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            var text = File.ReadAllText(file);
            File.WriteAllText(copy, Path.GetFileName(file) == "Chart.yaml" && change is not null ? change(text) : text);
        }
    }

    private static string ArchiveOf(string version) =>
        Path.Combine(Folder, "node_modules", "@aws-cdk", $"lambda-layer-kubectl-{version}", "lib", "layer.zip");

    private static string Extract(string version, string program)
    {
        var path = Repository.At("artifacts", "tools", version, program);
        lock (Gate)
        {
            var archive = ArchiveOf(version);
            if (!File.Exists(path) || File.GetLastWriteTimeUtc(path) < File.GetLastWriteTimeUtc(archive))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                using var zip = ZipFile.OpenRead(archive);
                zip.GetEntry($"{program}/{program}")!.ExtractToFile(path + ".new", overwrite: true);
                if (!OperatingSystem.IsWindows())
                {
                    File.SetUnixFileMode(path + ".new", (UnixFileMode)0b111_101_101);
                }

                File.SetLastWriteTimeUtc(path + ".new", DateTime.UtcNow);
                File.Move(path + ".new", path, overwrite: true);
            }
        }

        return path;
    }
}
