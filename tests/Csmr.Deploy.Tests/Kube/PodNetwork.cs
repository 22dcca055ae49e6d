using System.Collections.Concurrent;
using Csmr.Harness;
using k8s;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>A pod's own network, and its link to the others.</summary>
internal sealed record PodLink(V1Pod Pod, NetworkSpace Space, string Name, string Address);

/// <summary>Plays the network plugin: it gives each pod an address that no pod had before, and enforces the network policies.</summary>
internal sealed class PodNetwork : IAsyncDisposable
{
    private readonly NetworkSpace _hosts;
    private readonly Watcher<V1NetworkPolicy> _policies = new();
    private readonly ConcurrentDictionary<string, PodLink> _links = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _filter = new(1);
    private int _count;

    private PodNetwork(NetworkSpace hosts) => _hosts = hosts;

    public IEnumerable<string> Faults => _policies.Faults;

    public static async Task<PodNetwork> StartAsync(NetworkSpace hosts, Kubernetes api)
    {
        // Packets to a pod that is gone get no answer at all, as those to a host without power.
        await hosts.ConfigureAsync("route add blackhole 10.244.0.0/16");
        await Tool.RunWithInputAsync("1", [.. hosts.Enter, "tee", "/proc/sys/net/ipv4/ip_forward"]);
        var network = new PodNetwork(hosts);
        network._policies.Start(
            stop => api.NetworkingV1.WatchListNetworkPolicyForAllNamespacesAsync(cancellationToken: stop), _ => network.FilterAsync());
        return network;
    }

    public async Task<PodLink> ConnectAsync(V1Pod pod)
    {
        var number = Interlocked.Increment(ref _count);
        var link = new PodLink(pod, new NetworkSpace(), $"pod{number}", $"10.244.{number / 200}.{(number % 200) + 1}");
        _links[link.Name] = link;
        await _hosts.ConfigureAsync(
            $"link add {link.Name} up type veth peer name eth0 netns {link.Space.Path}",
            $"route add {link.Address} dev {link.Name} src {ControlPlane.Address}");
        await link.Space.ConfigureAsync(
            "link set lo up",
            "link set eth0 up",
            $"address add {link.Address} peer {ControlPlane.Address} dev eth0",
            $"route add default via {ControlPlane.Address}");
        await FilterAsync();
        return link;
    }

    /// <summary>Cuts the link. The other ends of the pod's connections are not told.</summary>
    public async Task CutAsync(PodLink link)
    {
        if (_links.TryRemove(link.Name, out _))
        {
            await _hosts.ConfigureAsync($"link delete {link.Name}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _policies.DisposeAsync();
        _filter.Dispose();
    }

    private async Task FilterAsync()
    {
        await _filter.WaitAsync();
        try
        {
            var rules = new PolicyRules([.. _policies.Objects], [.. _links.Values]);
            await Tool.RunWithInputAsync(rules.Write(), [.. _hosts.Enter, "nft", "--file", "-"]);
        }
        finally
        {
            _filter.Release();
        }
    }
}
