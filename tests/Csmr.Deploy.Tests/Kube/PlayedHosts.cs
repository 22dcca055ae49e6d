using Csmr.Harness;
using k8s;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>
/// A namespace with six hosts of its own, two in each of three zones. It plays their kubelets, and a driver of volumes that stay in a zone.
/// The namespace admits only pods that keep the security standard <c>restricted</c>.
/// </summary>
internal sealed class PlayedHosts(ControlPlane plane, string space) : IAsyncDisposable
{
    private const string ZoneLabel = "topology.kubernetes.io/zone";
    private const int Hosts = 6;

    private readonly TemporaryDirectory _directory = new();
    private readonly Watcher<V1Pod> _pods = new();
    private readonly Watcher<V1PersistentVolumeClaim> _claims = new();
    private readonly Dictionary<string, string> _zones = Enumerable.Range(0, Hosts)
        .ToDictionary(host => $"{space}-host-{host}", static host => $"zone-{"abc"[host % 3]}", StringComparer.Ordinal);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, PlayedPod> _running = new(StringComparer.Ordinal);
    private readonly HashSet<string> _failedZones = new(StringComparer.Ordinal);

    public HostJournal Journal { get; } = new(space);

    public IEnumerable<V1Pod> Pods => _pods.Objects.OrderBy(static pod => pod.Name(), StringComparer.Ordinal);

    public IEnumerable<V1PersistentVolumeClaim> Claims => _claims.Objects;

    public IEnumerable<string> Faults => [.. Journal.Faults, .. _pods.Faults, .. _claims.Faults, .. plane.Faults, .. plane.Network.Faults];

    public async Task StartAsync()
    {
        await plane.Api.CoreV1.CreateNamespaceAsync(new V1Namespace
        {
            Metadata = new()
            {
                Name = space,
                Labels = Map(("pod-security.kubernetes.io/enforce", "restricted")),
                Annotations = Map(("scheduler.alpha.kubernetes.io/node-selector", $"pool={space}")),
            },
        });
        foreach (var (host, zone) in _zones)
        {
            await plane.AddNodeAsync(host, Map(("kubernetes.io/hostname", host), (ZoneLabel, zone), ("pool", space)));
        }

        _claims.Start(stop => plane.Api.CoreV1.WatchListNamespacedPersistentVolumeClaimAsync(space, cancellationToken: stop), ProvideAsync);
        _pods.Start(stop => plane.Api.CoreV1.WatchListNamespacedPodAsync(space, cancellationToken: stop), pod =>
        {
            Follow(pod);
            return Task.CompletedTask;
        });
    }

    public string ZoneOf(V1Pod pod) => _zones[pod.Spec.NodeName];

    /// <summary>The hosts of a zone lose their power. Their pods are marked as not ready at once, and stay bound to them.</summary>
    public async Task FailAsync(string zone)
    {
        PlayedPod[] lost;
        lock (_gate)
        {
            _failedZones.Add(zone);
            var there = _running.Where(pod => _zones[pod.Value.Host] == zone).ToArray();
            lost = [.. there.Select(static pod => pod.Value)];
            Array.ForEach(there, pod => _running.Remove(pod.Key));
        }

        await Task.WhenAll(lost.Select(static pod => pod.CutPowerAsync()));
        Array.ForEach(lost, static pod => pod.Dispose());
    }

    /// <summary>The hosts of a zone start again. Their pods get their volumes back, and new addresses.</summary>
    public void Return(string zone)
    {
        lock (_gate)
        {
            _failedZones.Remove(zone);
        }

        foreach (var pod in Pods)
        {
            Follow(pod);
        }
    }

    /// <summary>A line for each pod.</summary>
    public IEnumerable<string> Describe()
    {
        lock (_gate)
        {
            return
            [
                .. from pod in Pods
                   let complaint = _running.GetValueOrDefault(pod.Uid())?.Complaint
                       ?? pod.Status.Conditions?.FirstOrDefault(static condition => condition.Message is not null)?.Message
                   let readiness = pod.IsReady() ? "ready" : "not ready"
                   select $"{pod.Name()} on {pod.Spec.NodeName ?? "no host"}: {pod.Status.Phase}, {readiness}. {complaint}",
            ];
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _pods.DisposeAsync();
        await _claims.DisposeAsync();
        await Task.WhenAll(_zones.Values.Distinct(StringComparer.Ordinal).Select(FailAsync));
        _directory.Dispose();
    }

    private static Dictionary<string, string> Map(params (string Key, string Value)[] pairs) =>
        pairs.ToDictionary(static pair => pair.Key, static pair => pair.Value, StringComparer.Ordinal);

    private void Follow(V1Pod pod)
    {
        lock (_gate)
        {
            if (pod.Spec.NodeName is null || _failedZones.Contains(ZoneOf(pod)))
            {
                return;
            }

            if (!_running.TryGetValue(pod.Uid(), out var played))
            {
                played = _running[pod.Uid()] = new PlayedPod(plane, pod, _directory.Sub(pod.Uid()), Journal);
                played.Start();
            }

            if (pod.Metadata.DeletionGracePeriodSeconds is { } seconds)
            {
                played.Delete(TimeSpan.FromSeconds(seconds));
            }
        }
    }

    /// <summary>Makes the volume of a claim, when the scheduler has chosen a host for its pod.</summary>
    private async Task ProvideAsync(V1PersistentVolumeClaim claim)
    {
        var folder = _directory.Sub(claim.Uid());
        if (claim.GetAnnotation("volume.kubernetes.io/selected-node") is not { } host || Directory.Exists(folder))
        {
            return;
        }

        // A new file system has this folder.
        Directory.CreateDirectory(Path.Combine(folder, "lost+found"));
        var zone = new V1NodeSelectorRequirement { Key = ZoneLabel, OperatorProperty = "In", Values = [_zones[host]] };
        await plane.Api.CoreV1.CreatePersistentVolumeAsync(new V1PersistentVolume
        {
            Metadata = new() { Name = $"volume-{claim.Uid()}" },
            Spec = new()
            {
                ClaimRef = new() { NamespaceProperty = space, Name = claim.Name(), Uid = claim.Uid() },
                StorageClassName = ControlPlane.StorageClass,
                AccessModes = claim.Spec.AccessModes,
                Capacity = claim.Spec.Resources.Requests,
                HostPath = new() { Path = folder },
                NodeAffinity = new() { Required = new() { NodeSelectorTerms = [new() { MatchExpressions = [zone] }] } },
            },
        });
    }
}
