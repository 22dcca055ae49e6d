using System.Net;
using System.Security.Cryptography;
using Csmr.Deploy.Tests.Helm;
using Csmr.Deploy.Tests.Kube;
using Csmr.Harness;
using Csmr.TestKit.Security;
using k8s;
using k8s.Autorest;
using k8s.Models;

[assembly: AssemblyFixture(typeof(ControlPlane))]

namespace Csmr.Deploy.Tests.Kube;

/// <summary>
/// The real programs of Kubernetes in a network of their own: etcd, the API server, the controller manager, the scheduler, kube-proxy and
/// CoreDNS. The first test that needs them starts them. <see cref="PlayedHosts"/> stands in for the kubelets.
/// </summary>
public sealed class ControlPlane : IAsyncDisposable
{
    /// <summary>The address of the control plane and of all hosts.</summary>
    internal const string Address = "10.0.0.1";

    /// <summary>The address of the service <c>kubernetes</c>.</summary>
    internal const string ApiService = "10.96.0.1";

    internal const string StorageClass = "zonal";

    /// <summary>Lets a program in Go collect its garbage at a quarter of the usual rate.</summary>
    internal const string SeldomCollections = "GOGC=400";

    private const string Services = "10.96.0.0/16";
    private const string Etcd = "http://127.0.0.1:2379";
    private const string NodeName = "control-plane";

    // The tests play the controller of nodes, because it would wait most of a minute before it gives up a host.
    private const string Controllers = "deployment,replicaset,statefulset,job,endpointslice,disruption,garbagecollector,serviceaccount,"
        + "root-ca-cert-publisher,persistentvolume-binder,pvc-protection,pv-protection";

    private static readonly string Programs = Repository.At("artifacts", "tools", "kubernetes", "bin");
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Lazy<Task> _start;
    private readonly Stack<IDisposable> _belongings = [];
    private readonly Dictionary<string, OwnedProcess> _processes = new(StringComparer.Ordinal);
    private TemporaryDirectory _directory = null!;

    public ControlPlane() => _start = new(StartNowAsync);

    /// <summary>The folder with the output of all programs and containers of the last run.</summary>
    internal static string Logs { get; } = Repository.At("artifacts", "test-results", "pods-logs");

    internal NetworkSpace Space { get; private set; } = null!;

    internal Kubernetes Api { get; private set; } = null!;

    internal PodNetwork Network { get; private set; } = null!;

    internal Images Images { get; private set; } = null!;

    /// <summary>The file with which a program in <see cref="Space"/> is an administrator.</summary>
    internal string KubeConfig => _directory.Sub("kubeconfig");

    /// <summary>The programs that have ended, with their last lines.</summary>
    internal IEnumerable<string> Faults =>
        _processes.Where(static program => program.Value.HasExited).Select(static program => $"{program.Key} ended:\n{program.Value.Tail}");

    private static string? WhyNot =>
        !Environment.IsPrivilegedProcess ? "namespaces need root"
        : !File.Exists(Path.Combine(Programs, "kube-apiserver")) ? $"Kubernetes is not in {Programs} (scripts/test installs it)"
        : Tool.WhyNot("ip", "nft", "nsenter", "unshare") ?? HelmTool.WhyNot ?? PostgresServer.WhyNot;

    public async ValueTask DisposeAsync()
    {
        if (Network is not null)
        {
            await Network.DisposeAsync();
        }

        await Task.WhenAll(_processes.Values.Select(static process => process.DisposeAsync().AsTask()));
        while (_belongings.TryPop(out var belonging))
        {
            belonging.Dispose();
        }
    }

    /// <summary>Starts the control plane if it does not run. Skips the test if this machine cannot run it.</summary>
    internal Task StartAsync()
    {
        Assert.SkipWhen(WhyNot is not null, WhyNot ?? "");
        return _start.Value;
    }

    /// <summary>Registers a host that is ready and has room for all pods.</summary>
    internal Task AddNodeAsync(string name, Dictionary<string, string> labels)
    {
        var room = new Dictionary<string, ResourceQuantity>(StringComparer.Ordinal)
        {
            ["cpu"] = new("64"),
            ["memory"] = new("256Gi"),
            ["pods"] = new("110"),
        };
        return Api.CoreV1.CreateNodeAsync(new V1Node
        {
            Metadata = new() { Name = name, Labels = labels },
            Status = new()
            {
                Capacity = room,
                Allocatable = room,
                Addresses = [new() { Type = "InternalIP", Address = Address }],
                Conditions = [new() { Type = "Ready", Status = "True" }],
            },
        });
    }

    private async Task StartNowAsync()
    {
        if (Directory.Exists(Logs))
        {
            Directory.Delete(Logs, recursive: true);
        }

        Directory.CreateDirectory(Logs);
        _directory = Own(new TemporaryDirectory());
        Space = Own(new NetworkSpace());
        await Space.ConfigureAsync("link set lo up", $"address add {Address}/32 dev lo", $"route add {Services} dev lo src {Address}");
        var tls = Own(new TestCertificates()).Make(
            "api", "kubernetes.default.svc", addresses: [IPAddress.Parse(Address), IPAddress.Parse(ApiService)]);
        StartApi(tls);
        Images = await Images.BuildAsync(_directory.Sub("images"));
        await UntilAsync(async () => (await Api.CoreV1.ListNamespacedServiceAsync("default")).Items.Count > 0);

        await AddNodeAsync(NodeName, []);
        await Api.StorageV1.CreateStorageClassAsync(new V1StorageClass
        {
            Metadata = new()
            {
                Name = StorageClass,
                Annotations = new Dictionary<string, string>(StringComparer.Ordinal)
                {
                    ["storageclass.kubernetes.io/is-default-class"] = "true",
                },
            },
            Provisioner = "example.com/folders",
            VolumeBindingMode = "WaitForFirstConsumer",
        });
        StartClientsOfApi(tls);
        Network = await PodNetwork.StartAsync(Space, Api);
        await UntilAsync(async () => (await Api.CoreV1.ListNamespacedServiceAccountAsync("default")).Items.Count > 0);
    }

    private void StartApi(string tls)
    {
        var token = RandomNumberGenerator.GetHexString(32);
        File.WriteAllText(_directory.Sub("tokens"), $"{token},admin,admin,system:masters\n");
        File.WriteAllText(KubeConfig, $$$"""
            apiVersion: v1
            kind: Config
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: admin}}]
            clusters: [{name: test, cluster: {server: "https://{{{Address}}}:6443", certificate-authority: {{{tls}}}/ca.crt}}]
            users: [{name: admin, user: {token: "{{{token}}}"}}]
            """);
        Start("etcd", "--data-dir=etcd", $"--listen-client-urls={Etcd}", $"--advertise-client-urls={Etcd}", "--unsafe-no-fsync");
        Start(
            "kube-apiserver",
            $"--etcd-servers={Etcd}",
            $"--bind-address={Address}",
            $"--advertise-address={Address}",
            $"--service-cluster-ip-range={Services}",
            $"--tls-cert-file={tls}/tls.crt",
            $"--tls-private-key-file={tls}/tls.key",
            "--watch-cache=false", // With this etcd, the cache ends a watch of a kind that does not change.
            "--token-auth-file=tokens",
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            $"--service-account-key-file={tls}/tls.crt",
            $"--service-account-signing-key-file={tls}/tls.key",
            "--enable-admission-plugins=PodNodeSelector",
            "--disable-admission-plugins=TaintNodesByCondition");
        var settings = KubernetesClientConfiguration.BuildConfigFromConfigFile(KubeConfig);
        settings.FirstMessageHandlerSetup = handler => Space.Route(handler, Address);
        Api = Own(new Kubernetes(settings));
    }

    private void StartClientsOfApi(string tls)
    {
        string[] alone = [$"--kubeconfig={KubeConfig}", "--leader-elect=false", "--secure-port=0"];
        Start(
            "kube-controller-manager",
            [.. alone, $"--controllers={Controllers}", $"--root-ca-file={tls}/ca.crt", "--pvclaimbinder-sync-period=1s"]);
        Start("kube-scheduler", alone);

        // With 0, kube-proxy leaves the size of the table of connections alone, which belongs to the whole machine.
        Start(
            "kube-proxy",
            $"--kubeconfig={KubeConfig}",
            $"--hostname-override={NodeName}",
            "--proxy-mode=nftables",
            "--conntrack-max-per-core=0");
        File.WriteAllText(_directory.Sub("Corefile"), $$"""
            . {
              bind {{Address}}
              kubernetes cluster.local {
                kubeconfig {{KubeConfig}} test
              }
            }
            """);
        Start("coredns");
    }

    private void Start(string program, params IReadOnlyList<string> flags) => _processes[program] = OwnedProcess.Start(
        ["env", "-i", SeldomCollections, $"PATH={Images.SystemPath}", Path.Combine(Programs, program), .. flags],
        new Place { Wrapper = Space.Enter },
        _directory.Path,
        Path.Combine(Logs, $"{program}.log"));

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        var holds = await Wait.UntilAsync(Patience, async () =>
        {
            HarnessException.Require(!Faults.Any(), () => string.Join('\n', Faults));
            try
            {
                return await condition();
            }
            catch (HttpOperationException)
            {
                return false;
            }
        });
        HarnessException.Require(holds, () => $"the control plane did not start within {Patience}. See {Logs}.");
    }

    private T Own<T>(T belonging)
        where T : IDisposable
    {
        _belongings.Push(belonging);
        return belonging;
    }
}
