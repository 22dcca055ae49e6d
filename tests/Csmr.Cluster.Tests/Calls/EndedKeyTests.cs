using System.Text;
using System.Text.Json;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Replicas;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>E2 in running silos, whose leaders delete no key.</summary>
public sealed class EndedKeyTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: codes, version: 1}
        nodes: [n1, n2, n3]
        services: {store: {machine: kv}}
        expose: [store]
        """;

    [Fact]
    public async Task Key_ThatNoEntryHasEnded_IsMissingForReads()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest), static silo => silo.AddIncomingGrainCallFilter<NothingDue>());
        foreach (var ageMsMax in (int[])[0, 60_000])
        {
            await CallAsync("put", """{"key": "otp", "value": 1, "ttlSeconds": 1}""");

            // A replica that lacks the put would answer null too.
            await cluster.UntilEqualAsync("store", 3);
            await Until.TrueAsync(async () => (await CallAsync("get", """{"key": "otp"}""", ageMsMax)).ValueKind == JsonValueKind.Null, "the end of the key");
            Assert.False((await CallAsync("touch", """{"key": "otp"}""")).GetBoolean());
        }

        async Task<JsonElement> CallAsync(string operation, string arguments, int ageMsMax = 0)
        {
            var reply = await cluster.CallAsync(operation, arguments, ageMsMax: ageMsMax);
            Assert.True(reply.Status == CallStatus.Done, reply.Message);
            return JsonElement.Parse(Encoding.UTF8.GetString(reply.Body)).GetProperty("result");
        }
    }

    private sealed class NothingDue : IIncomingGrainCallFilter
    {
        public Task Invoke(IIncomingGrainCallContext context) => context.MethodName == nameof(IReplicaGrain.PackDueAsync) ? throw new TimeoutException() : context.Invoke();
    }
}
