using Csmr.Harness;
using k8s.Models;

namespace Csmr.Deploy.Tests.Kube;

/// <summary>Reads what the object of a pod says.</summary>
internal static class PodFacts
{
    public static bool IsReady(this V1Pod pod) =>
        pod.DeletionTimestamp() is null && (pod.Status.Conditions ?? []).Any(static state => state is { Type: "Ready", Status: "True" });

    /// <summary>The number of a port that is given by name or by number; null if the pod declares no such port.</summary>
    public static int? FindPort(this V1Pod pod, string port) => pod.Spec.Containers
        .SelectMany(static container => container.Ports ?? [])
        .FirstOrDefault(declared => declared.Name == port || $"{declared.ContainerPort}" == port)?.ContainerPort;

    /// <summary>A field of the downward API.</summary>
    public static string ReadField(this PodLink link, V1ObjectFieldSelector field) => field.FieldPath switch
    {
        "metadata.name" => link.Pod.Name(),
        "metadata.namespace" => link.Pod.Namespace(),
        "spec.nodeName" => link.Pod.Spec.NodeName,
        "status.podIP" => link.Address,
        var other => throw new HarnessException($"the field {other} is not played"),
    };
}
