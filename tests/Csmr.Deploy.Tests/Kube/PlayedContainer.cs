using System.Text;
using System.Text.RegularExpressions;
using Csmr.Harness;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>
/// A container without an engine: a process with the pod's network, user and variables, and with a read-only root of its own. The root has
/// this machine's <c>/usr</c>, the image's <c>/app</c>, and the volumes. Its mounts end with the process.
/// </summary>
internal sealed partial class PlayedContainer(PodLink link, V1Container spec, Image image, string directory)
{
    // A change of the user cancels the order to die with the parent, so setpriv gives it again.
    private const string Script = """
        mount --all --fstab "$1/mounts"
        hostname "$2"
        root=$1/root user=$3 group=$4 groups=$5 folder=$6
        shift 6
        exec unshare --root="$root" --wd="$folder" setpriv --reuid="$user" --regid="$group" --groups="$groups" \
            --no-new-privs --bounding-set=-all --pdeathsig=KILL env --ignore-environment "$@"
        """;

    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal);

    public V1Container Spec => spec;

    private V1Pod Pod => link.Pod;

    private long User => spec.SecurityContext?.RunAsUser ?? Pod.Spec.SecurityContext.RunAsUser ?? 0;

    private long Group => spec.SecurityContext?.RunAsGroup ?? Pod.Spec.SecurityContext.RunAsGroup ?? 0;

    private string Root => Path.Combine(directory, "root");

    /// <summary>Makes the root and the variables.</summary>
    public async Task PrepareAsync(PodVolumes volumes, IReadOnlyDictionary<string, string> folders)
    {
        _variables["KUBERNETES_SERVICE_HOST"] = ControlPlane.ApiService;
        _variables["KUBERNETES_SERVICE_PORT"] = "443";
        _variables["HOSTNAME"] = Pod.Name();
        foreach (var variable in spec.Env ?? [])
        {
            _variables[variable.Name] = variable.ValueFrom switch
            {
                null => Expand(variable.Value ?? ""),
                { FieldRef: { } field } => link.ReadField(field),
                { SecretKeyRef: { } secret } => Encoding.UTF8.GetString((await volumes.ReadSecretAsync(secret.Name))[secret.Key]),
                _ => throw new HarnessException($"the source of the variable {variable.Name} is not played"),
            };
        }

        MakeRoot();
        (string From, string To, bool IsReadOnly)[] mounts =
        [
            (Root, "/", true), ("/usr", "/usr", true), (Images.Dotnet, Images.Dotnet, true), (image.App, "/app", true),
            ("/dev", "/dev", true),
            .. image.Copied is { } copied ? new[] { (copied.From, copied.To, true) } : [],
            .. from mount in spec.VolumeMounts ?? []
               orderby mount.MountPath.Length
               select (Path.Combine(folders[mount.Name], mount.SubPath ?? ""), mount.MountPath, mount.ReadOnlyProperty == true),
        ];
        await File.WriteAllLinesAsync(Path.Combine(directory, "mounts"),
        [
            .. mounts.Select(mount => $"{Escape(mount.From)} {MakePoint(mount.To)} none bind,{(mount.IsReadOnly ? "ro" : "rw")}"),
            $"proc {MakePoint("/proc")} proc defaults",
        ]);
    }

    /// <summary>Starts the container's own command.</summary>
    public OwnedProcess Start(string logFile) =>
        Start([.. (spec.Command ?? [.. image.EntryPoint]).Concat(spec.Args ?? []).Select(Expand)], logFile);

    /// <summary>Starts a command with the container's files and network.</summary>
    public OwnedProcess Start(IEnumerable<string> command, string? logFile) => OwnedProcess.Start(
        [
            .. link.Space.Enter, "unshare", "--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child", "sh", "-ec", Script,
            "container", directory, Pod.Name(), $"{User}", $"{Group}", $"{Pod.Spec.SecurityContext.FsGroup ?? Group}",
            spec.WorkingDir ?? image.WorkingDirectory,
            .. image.Variables, .. _variables.Select(static variable => $"{variable.Key}={variable.Value}"), .. command,
        ],
        logFile: logFile);

    private static string Escape(string path) => path.Replace(" ", @"\040", StringComparison.Ordinal);

    private string MakePoint(string path) => Escape(Directory.CreateDirectory(Root + path).FullName);

    private void MakeRoot()
    {
        var etc = Directory.CreateDirectory(Path.Combine(Root, "etc")).FullName;
        foreach (var name in (string[])["bin", "sbin", "lib", "lib64"])
        {
            Directory.CreateSymbolicLink(Path.Combine(Root, name), $"usr/{name}");
        }

        File.WriteAllText(Path.Combine(etc, "passwd"), $"app:x:{User}:{Group}::/:/bin/false\n");
        File.WriteAllText(Path.Combine(etc, "hosts"), $"127.0.0.1 localhost\n{link.Address} {Pod.Name()}\n");
        File.WriteAllText(Path.Combine(etc, "resolv.conf"), $"""
            search {Pod.Namespace()}.svc.cluster.local svc.cluster.local cluster.local
            nameserver {ControlPlane.Address}
            options ndots:5

            """);
    }

    private string Expand(string text) =>
        Reference().Replace(text, found => _variables.GetValueOrDefault(found.Groups["name"].Value, found.Value));

    [GeneratedRegex(@"\$\((?<name>\w+)\)", RegexOptions.ExplicitCapture)]
    private static partial Regex Reference();
}
