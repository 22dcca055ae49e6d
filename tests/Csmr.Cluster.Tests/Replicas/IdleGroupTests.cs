using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>Idle groups in real silos. Their beats are an hour apart, so whatever happens here needs a wake-up.</summary>
public sealed class IdleGroupTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: idle}
        nodes: [n1, n2, n3]
        services:
          store: {machine: kv}
          other: {machine: log}
        compose:
          api: {add: [{from: store}, {from: other, only: [append]}]}
        expose: [api]
        """;

    [Fact]
    public async Task IdleGroups_AnswerExpireKeysAndFailOver()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(
            SamplePlan.OfText(Manifest),
            static silo => silo.Services.Configure<ReplicaOptions>(static options => options.BeatSeconds = 3600));
        await UntilIdleAsync(cluster);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("get", """{"key": "a"}""", ageMsMax: 500)).Status);

        // The key ends within two beats, so the leader stays awake until it has deleted it: one entry for the put, and one for that.
        var before = await ChosenAsync(cluster);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1, "ttlSeconds": 3}""")).Status);
        await UntilIdleAsync(cluster);
        Assert.InRange(await ChosenAsync(cluster), before + 2, long.MaxValue);

        var leader = await cluster.LeaderAsync("store");
        await cluster.KillSiloAsync(leader);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "b", "value": 2}""")).Status);

        // Nobody calls the other group.
        Assert.NotEqual(leader, await cluster.LeaderAsync("other"));
        await cluster.StartSiloAsync(leader);
        await cluster.UntilEqualAsync("store", 3);
        await UntilIdleAsync(cluster);
    }

    private static async Task<long> ChosenAsync(SiloCluster cluster) =>
        (await cluster.View.GetGroupAsync(new GroupId("store")))!.Replicas.Max(static replica => replica.Status?.ChosenUpTo ?? 0);

    private static Task UntilIdleAsync(SiloCluster cluster) => Until.TrueAsync(
        () => cluster.Plan.Nodes.All(node => cluster.Plan.Groups.All(
            group => cluster.ServicesOf(node).GetRequiredService<LocalReplicas>().Idle.Find(group.Id) is not null)),
        "all replicas are idle");
}
