using System.Net;
using Csmr.Client;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.Load.Compare.Systems;

/// <summary>Three replica processes and a gateway, with a PostgreSQL of their own that they meet in.</summary>
public sealed class CsmrSystem : ILoadSystem
{
    private static readonly TimeSpan GatheringLimit = TimeSpan.FromMinutes(2);

    private readonly ServerCluster _cluster;

    private CsmrSystem(ServerCluster cluster) => _cluster = cluster;

    /// <summary>A store and locks, one group each, whose operations clients see as they are.</summary>
    public const string Plain = """
        services:
          store: {machine: kv}
          locks: {machine: lock}
        compose:
          api: {add: [{from: store}, {from: locks}]}
        expose: [api]
        """;

    /// <summary>One group with queues.</summary>
    public const string Queue = """
        services:
          api: {machine: queue}
        expose: [api]
        """;

    /// <summary>Two stores, one group each, and puts into both, or twice into the one, at one moment.</summary>
    public const string Pairs = """
        services:
          store: {machine: kv}
          far: {machine: kv}
        compose:
          api:
            extend: store
            operations:
              put-pair:
                summary: Puts a value into both stores.
                in: {one: string, other: string, value: json}
                steps:
                  - {id: one, call: store.put, with: {key: $in.one, value: $in.value}}
                  - {id: other, call: far.put, with: {key: $in.other, value: $in.value}}
                return: {version: $other.version}
              put-near-pair:
                summary: Puts a value under two keys of one store.
                in: {one: string, other: string, value: json}
                steps:
                  - {id: one, call: store.put, with: {key: $in.one, value: $in.value}}
                  - {id: other, call: store.put, with: {key: $in.other, value: $in.value}}
                return: {version: $other.version}
        expose: [api]
        """;

    /// <inheritdoc/>
    public string Name => "CSMR";

    /// <inheritdoc/>
    public IReadOnlyList<int> Processes => [.. _cluster.Members.Where(static member => member.IsRunning).Select(static member => member.Process!.Id)];

    /// <summary>The cluster.</summary>
    public ServerCluster Cluster => _cluster;

    /// <summary>Where the gateway serves REST.</summary>
    public Uri Url => _cluster.Gateways[0].Url!;

    /// <summary>Starts one.</summary>
    /// <param name="composition">What the manifest has beyond names, nodes and defaults.</param>
    /// <param name="log">Is told what happens to processes.</param>
    /// <param name="place">Where its processes run; null for as they are.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>The system: all its groups are led, and led by the same replica, as the members of etcd have one leader.</returns>
    public static Task<CsmrSystem> StartAsync(
        string composition,
        Action<string> log,
        Place? place = null,
        CancellationToken cancellationToken = default) =>
        StartAsync(composition, log, place, place, hasMetrics: false, cancellationToken);

    /// <summary>Starts a cluster whose gateway has a place of its own.</summary>
    public static Task<CsmrSystem> StartWithGatewayAsync(
        string composition, Action<string> log, Place gateway, CancellationToken cancellationToken) =>
        StartAsync(composition, log, replicas: null, gateway, hasMetrics: false, cancellationToken);

    /// <summary>Starts a cluster whose replicas serve their metrics.</summary>
    public static Task<CsmrSystem> StartWithMetricsAsync(string composition, Action<string> log, CancellationToken cancellationToken) =>
        StartAsync(composition, log, replicas: null, gateway: null, hasMetrics: true, cancellationToken);

    private static async Task<CsmrSystem> StartAsync(
        string composition, Action<string> log, Place? replicas, Place? gateway, bool hasMetrics,
        CancellationToken cancellationToken)
    {
        var options = new ServerClusterOptions
        {
            Gateways = 1,
            IsArchived = false,
            ReplicasServeHttp = hasMetrics,
            SnapshotJournalMib = 64,
            Log = log,
            Manifest = nodes => $$"""
                apiVersion: csmr/v3
                kind: Composition
                metadata: {name: bench, version: 1}
                nodes: [{{string.Join(", ", nodes)}}]
                defaults: {f: 1, durability: fsync}

                """ + composition,
        };
        foreach (var name in options.ReplicaNames.Concat(options.GatewayNames))
        {
            options.Change(name, usual => (options.GatewayNames.Contains(name) ? gateway : replicas) ?? usual);
        }

        var cluster = await ServerCluster.StartAsync(options, cancellationToken);

        // Native clients stay where the leader was when they came.
        var isSettled = await Wait.UntilAsync(
            GatheringLimit,
            async () => (await cluster.GroupsAsync(cancellationToken)).Select(static group => group.Leader).Distinct(StringComparer.Ordinal).ToArray() is [not null],
            cancellationToken);
        HarnessException.Require(isSettled, static () => $"the groups were not led by one replica within {GatheringLimit}");
        return new CsmrSystem(cluster);
    }

    /// <summary>A client of Orleans, connected to the gateway.</summary>
    /// <returns>The client.</returns>
    public Task<CsmrClient> ConnectAsync() => ConnectAsync(_cluster.Gateways[0].OrleansGateway);

    /// <summary>A client of Orleans, connected to the silo whose replica leads a group.</summary>
    /// <param name="group">The group.</param>
    /// <returns>The client.</returns>
    public async Task<CsmrClient> ConnectToLeaderAsync(string group) =>
        await ConnectAsync((await _cluster.LeaderOfAsync(group) ?? throw new InvalidOperationException($"group {group} has no leader")).OrleansGateway);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static Task<CsmrClient> ConnectAsync(IPEndPoint gateway) =>
        CsmrClient.ConnectAsync(new CsmrClientOptions { ClusterId = "bench", Gateways = [gateway] });
}
