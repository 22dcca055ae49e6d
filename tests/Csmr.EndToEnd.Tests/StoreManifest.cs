namespace Csmr.EndToEnd.Tests;

/// <summary>The manifest of a cluster that needs only one group.</summary>
internal static class StoreManifest
{
    /// <summary>Writes it for the names of the replicas' servers. Each of them has a replica of the group <c>store</c>.</summary>
    public static string Text(IReadOnlyList<string> nodes) => $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: store, version: 1}
        nodes: [{{string.Join(", ", nodes)}}]
        services:
          store: {machine: kv, f: {{(nodes.Count - 1) / 2}}}
        expose: [store]
        """;
}
