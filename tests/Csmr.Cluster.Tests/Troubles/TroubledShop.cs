using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Troubles;

/// <summary>A service with three replicas, beside a store whose two groups have one replica each: on n2, and on n3.</summary>
internal static class TroubledShop
{
    public static readonly GroupId Cache = new("cache");
    public static readonly GroupId Spare = new("cache.spare0");

    public static Plan Plan { get; } = SamplePlan.OfText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services:
          orders: {machine: kv}
          cache: {machine: kv, f: 0, spares: 1, placement: {nodes: [n2, n3]}}
        compose:
          shop:
            extend: orders
            operations:
              both:
                in: {key: string}
                steps:
                  - {id: ordered, call: orders.add, with: {key: $in.key, amount: 1}}
                  - {id: cached, call: cache.add, with: {key: $in.key, amount: 1}}
                return: $ordered.value
        expose: [shop, cache]
        """);

    /// <summary>Makes a call that must be done, and returns its result as JSON. As a client does, it retries after 503.</summary>
    public static async Task<string> DoAsync(this SiloCluster cluster, string operation, object arguments)
    {
        InvocationReply reply = null!;
        await Until.TrueAsync(
            async () => (reply = await cluster.TryAsync(operation, arguments)).Status != CallStatus.Unavailable,
            $"{operation} is done",
            () => Task.FromResult(reply.Message));
        Assert.True(reply.Status == CallStatus.Done, reply.Message);
        return JsonSerializer.Deserialize<JsonElement>(reply.Body).EnumerateObject().First().Value.GetRawText();
    }

    public static Task<InvocationReply> TryAsync(this SiloCluster cluster, string operation, object arguments, int timeoutMs = 20_000) =>
        cluster.CallAsync(operation, JsonSerializer.Serialize(arguments), timeoutMs: timeoutMs);

    public static Task<JobStatus> CheckpointAsync(this SiloCluster cluster) =>
        cluster.EndAsync(cluster.Get<ICheckpoints>().Create(id: null, services: null));

    public static async Task MoveAsync(this SiloCluster cluster, string from, GroupId into) =>
        Assert.Null((await cluster.EndAsync(cluster.Get<IKeyMoves>().Move(Cache, from, null, into))).Error);

    /// <summary>Starts a node again with an empty disk, after the others have seen all groups.</summary>
    public static async Task WipeAsync(this SiloCluster cluster, string node, string? keptAs = null)
    {
        var formed = cluster.ServicesOf("n1").GetRequiredService<Grains.Replicas.LocalReplicas>().Formed;
        await Until.TrueAsync(() => cluster.Plan.Groups.All(group => formed.Contains(group.Id)), "n1 has seen all groups");
        await cluster.StopSiloAsync(node);
        Directory.Move(cluster.DirectoryOf(node), cluster.DirectoryOf(keptAs ?? Path.GetRandomFileName()));
        await cluster.StartSiloAsync(node);
    }

    public static T Get<T>(this SiloCluster cluster)
        where T : notnull => cluster.ServicesOf("gateway").GetRequiredService<T>();

    public static async Task<JobStatus> EndAsync(this SiloCluster cluster, JobStatus job)
    {
        var jobs = cluster.Get<ICheckpoints>();
        await Until.TrueAsync(() => (job = jobs.Jobs.First(one => one.Id == job.Id)).State != JobState.Running, $"the {job.Kind} ends");
        return job;
    }
}
