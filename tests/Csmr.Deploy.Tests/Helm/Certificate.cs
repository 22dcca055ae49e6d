using k8s;
using k8s.Models;

namespace Csmr.Deploy.Tests.Helm;

/// <summary>What the chart uses of cert-manager's Certificate, which is no part of the Kubernetes API.</summary>
internal sealed class Certificate : IKubernetesObject<V1ObjectMeta>
{
    public string ApiVersion { get; set; } = "";

    public string Kind { get; set; } = "";

    public V1ObjectMeta Metadata { get; set; } = new();

    public CertificateSpec Spec { get; set; } = new();
}

internal sealed class CertificateSpec
{
    public string SecretName { get; set; } = "";

    public IList<string> DnsNames { get; set; } = [];

    public IList<string> Usages { get; set; } = [];

    public V1TypedLocalObjectReference IssuerRef { get; set; } = new();
}
