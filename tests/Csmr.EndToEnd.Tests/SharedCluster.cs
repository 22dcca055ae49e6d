using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.EndToEnd.Tests;

/// <summary>One cluster of processes with a store and locks, for tests that only kill processes and start them again.</summary>
public sealed class SharedCluster : IAsyncDisposable
{
    /// <summary>The name of the cluster, and of the collection of its tests.</summary>
    public const string Name = "shared";

    private ServerCluster? _cluster;

    /// <summary>Gets the cluster with all its processes running. The test is skipped if there is no PostgreSQL.</summary>
    public async Task<ServerCluster> GetWholeAsync()
    {
        Assert.SkipWhen(PostgresServer.WhyNot is not null, PostgresServer.WhyNot ?? "");
        var cancellation = TestContext.Current.CancellationToken;
        _cluster ??= await ServerCluster.StartAsync(new ServerClusterOptions { IsArchived = false, Manifest = WriteManifest }, cancellation);
        await Task.WhenAll(_cluster.Members.Select(static member => member.StartAsync()));
        await _cluster.WaitWholeAsync(TimeSpan.FromMinutes(2), cancellation);
        return _cluster;
    }

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static string WriteManifest(IReadOnlyList<string> nodes) => $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: {{Name}}, version: 1}
        nodes: [{{string.Join(", ", nodes)}}]
        services:
          store: {machine: kv}
          locks: {machine: lock}
        expose: [store, locks]
        """;
}

/// <summary>The tests of the shared cluster. They run alone, as those of <see cref="AloneCollection"/> do.</summary>
[CollectionDefinition(SharedCluster.Name, DisableParallelization = true)]
public sealed class SharedClusterCollection : ICollectionFixture<SharedCluster>;
