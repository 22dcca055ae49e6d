using Csmr.Harness;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>
/// Translates network policies into a table of nftables. The table sees a packet after kube-proxy has replaced the address of a service.
/// It does not filter connections from the hosts, such as probes and the test's own calls.
/// </summary>
internal sealed class PolicyRules(IReadOnlyList<V1NetworkPolicy> policies, IReadOnlyList<PodLink> pods)
{
    public string Write() => $$"""
        add table ip policies
        delete table ip policies
        table ip policies {
          chain egress {
            {{string.Join('\n', pods.SelectMany(Egress))}}
          }
          chain ingress {
            {{string.Join('\n', pods.SelectMany(Ingress))}}
          }
          chain to_pods {
            type filter hook forward priority filter
            ct state established,related accept
            jump egress
            jump ingress
          }
          chain to_hosts {
            type filter hook input priority filter
            ct state established,related accept
            jump egress
          }
        }

        """;

    private IEnumerable<string> Egress(PodLink pod) => Isolate(pod, "Egress", $"ip saddr {pod.Address}", policy =>
        from rule in policy.Egress ?? []
        from peer in Peers(pod, rule.To)
        from port in Ports(rule.Ports, peer.Pod)
        select $"ip daddr {peer.Addresses} {port}");

    private IEnumerable<string> Ingress(PodLink pod) => Isolate(pod, "Ingress", $"ip daddr {pod.Address}", policy =>
        from rule in policy.Ingress ?? []
        from peer in Peers(pod, rule.FromProperty)
        from port in Ports(rule.Ports, pod.Pod)
        select $"ip saddr {peer.Addresses} {port}");

    /// <summary>If any policy of the direction selects the pod, only what one of them allows gets through.</summary>
    private IEnumerable<string> Isolate(PodLink pod, string direction, string own, Func<V1NetworkPolicySpec, IEnumerable<string>> allowed)
    {
        var selecting = policies
            .Where(policy => policy.Namespace() == pod.Pod.Namespace())
            .Select(static policy => policy.Spec)
            .Where(policy => policy.PolicyTypes.Contains(direction) && Selects(policy.PodSelector, pod.Pod.Labels()))
            .ToArray();
        return selecting.Length == 0 ? [] : [.. selecting.SelectMany(allowed).Select(match => $"{own} {match} return"), $"{own} drop"];
    }

    private IEnumerable<(string Addresses, V1Pod? Pod)> Peers(PodLink own, IList<V1NetworkPolicyPeer>? peers) => peers is null or []
        ? [("0.0.0.0/0", null)]
        : peers.SelectMany(peer => peer.IpBlock is { } block
            ? [(block.Cidr, null)]
            : pods.Where(other => Selects(peer, own.Pod, other.Pod)).Select(static other => (other.Address, (V1Pod?)other.Pod)));

    private static IEnumerable<string> Ports(IList<V1NetworkPolicyPort>? ports, V1Pod? called) => ports is null or []
        ? [""]
        : from port in ports
          from number in Numbers(port.Port.Value, called)
          select $"{port.Protocol.ToLowerInvariant()} dport {number}-{port.EndPort ?? number}";

    private static IEnumerable<int> Numbers(string port, V1Pod? called) => called?.FindPort(port) is { } number ? [number]
        : int.TryParse(port, provider: null, out number) ? [number]
        : [];

    private static bool Selects(V1NetworkPolicyPeer peer, V1Pod own, V1Pod other)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal) { ["kubernetes.io/metadata.name"] = other.Namespace() };
        var isInReach = peer.NamespaceSelector is null ? own.Namespace() == other.Namespace() : Selects(peer.NamespaceSelector, labels);
        return isInReach && Selects(peer.PodSelector, other.Labels());
    }

    private static bool Selects(V1LabelSelector? selector, IDictionary<string, string> labels) =>
        (selector?.MatchLabels?.All(labels.Contains) ?? true)
        && (selector?.MatchExpressions ?? []).All(term => term.OperatorProperty == "In"
            ? labels.TryGetValue(term.Key, out var value) && term.Values.Contains(value)
            : throw new HarnessException($"the operator {term.OperatorProperty} of selectors is not played"));
}
