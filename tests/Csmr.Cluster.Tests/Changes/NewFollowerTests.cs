using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Changes;

/// <summary>W4. A put is acknowledged while the messages between its two groups are held, so its store does not know yet that it stays.</summary>
[Trait("Long", "system")]
public sealed class NewFollowerTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: followed}
        defaults: {f: 0, durability: memory}
        services: {store: {machine: kv}, audit: {machine: log}}
        compose:
          noted:
            extend: store
            operations:
              put:
                steps:
                  - {id: put, call: store.put}
                  - {id: entry, call: audit.append, with: {entry: $in.key}}
        expose: [noted]
        changes: [store]
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Write_ThatWasAcknowledged_IsAmongTheFirstKeys_UnlessItsVerdictStaysAway(bool verdictComes)
    {
        var messages = new HeldMessages();
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest), silo => silo.Services.AddSingleton<IOutgoingGrainCallFilter>(messages));
        await using var host = await RestHost.OverAsync(cluster);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);

        messages.ReleaseAfterReads(verdictComes ? 2 : int.MaxValue);
        await using var stream = await EventStream.OpenAsync(host.Http);
        messages.Release();
        await stream.ExpectAsync(verdictComes ? ["reset start", "put a 1", "synced"] : ["reset start", "synced", "put a 1"]);
    }

    private sealed class HeldMessages : IOutgoingGrainCallFilter
    {
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _readsLeft = int.MaxValue;

        public void Release() => _released.TrySetResult();

        public void ReleaseAfterReads(int count) => Volatile.Write(ref _readsLeft, count);

        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            await (context.MethodName == nameof(IReplicaGrain.PackOutgoingAsync) ? _released.Task : Task.CompletedTask);
            await context.Invoke();
            if (context.InterfaceMethod.DeclaringType == typeof(IPaxosLogGrain) && context.MethodName == nameof(IPaxosLogGrain.ReadAsync)
                && Interlocked.Decrement(ref _readsLeft) == 0)
            {
                Release();
            }
        }
    }
}
