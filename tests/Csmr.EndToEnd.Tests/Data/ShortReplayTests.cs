using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Client;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>TB15, TB8 and S11 with real servers.</summary>
[Trait("Long", "system")]
public sealed class ShortReplayTests
{
    // The size of the log asks for the first snapshot only after 21,000 entries.
    private const int CallsMax = 10_000;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: mill}
        nodes: [n1, n2, n3]
        services: {mills: {machine: mill}}
        expose: [mills]
        """;

    private const string Source = """
        [Entity, Creates]
        public sealed class Mill
        {
            private long _state = 1;

            public void Pour(string grain) => _state += grain.Length;

            public void Grind()
            {
                for (var round = 0; round < 2_000_000; round++) { _state ^= _state << 13; _state ^= _state >>> 7; }
            }
        }
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ReplicasOnDisk_WithFewSlowEntries_TakeSnapshots_AndKeepTheEntriesOfOneThatIsAway()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest, Source, static options =>
        {
            options.KeepOnDisk("n3");
            options.SnapshotJournalMib = 64;
        });
        var tables = Path.Combine(cluster.Servers["n3"].Directory, "tables", "mills", "current", "IDENTITY");
        await GrindUntilSnapshotsAsync(cluster, "n1", "n2", "n3");
        var before = await File.ReadAllTextAsync(tables, Cancellation);

        // The others keep only 8 MiB of entries in memory.
        await cluster.Servers["n3"].TerminateAsync();
        var grain = new string('x', 300_000);
        for (var call = 0; call < 40; call++)
        {
            await cluster.Client.InvokeAsync("pour", new { key = "one", grain }, new CallOptions(), Cancellation);
        }

        var slot = await GrindUntilSnapshotsAsync(cluster, "n1", "n2");
        await cluster.Servers["n3"].StartAsync();
        var isBack = await Wait.SparinglyAsync(
            DataCluster.Limit, async () => await ReadAsync(cluster, "n3", "appliedUpTo") > slot, Cancellation);

        Assert.True(isBack, cluster.Servers.Tails());
        Assert.Equal(before, await File.ReadAllTextAsync(tables, Cancellation));
    }

    [Fact]
    public async Task ReplicaInMemory_TakesASnapshot_WhenSlowEntriesAreOver()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest, Source, static options => options.SnapshotJournalMib = 64);

        // A replica on disk does not wait for a pause, so it shows when the entries have taken long enough. Each server has its own speed.
        var slot = await GrindUntilSnapshotsAsync(cluster, "n1");
        await GrindUntilSnapshotsAsync(cluster, "n1");
        await GrindUntilSnapshotsAsync(cluster, "n1");
        var hasSnapshot = await Wait.SparinglyAsync(
            DataCluster.Limit, async () => await ReadAsync(cluster, "n3", "snapshotSlot") > slot, Cancellation);

        Assert.True(hasSnapshot, cluster.Servers.Tails());
        Assert.False(Directory.Exists(Path.Combine(cluster.Servers["n3"].Directory, "tables", "mills")));
    }

    /// <summary>Returns the slot that the snapshots of all these nodes have passed.</summary>
    private static async Task<long> GrindUntilSnapshotsAsync(DataCluster cluster, params string[] nodes)
    {
        // The snapshot of a move to disk comes before this slot.
        var slot = await ReadAsync(cluster, nodes[0], "chosenUpTo") + 100;
        var calls = 0;
        foreach (var node in nodes)
        {
            while (await ReadAsync(cluster, node, "snapshotSlot") <= slot)
            {
                Assert.True(calls++ < CallsMax, $"{node} has no snapshot after slot {slot}");
                await cluster.Client.InvokeAsync("grind", new { key = "one" }, new CallOptions(), Cancellation);
            }
        }

        return slot;
    }

    private static async Task<long> ReadAsync(DataCluster cluster, string node, string figure)
    {
        var group = await cluster.Servers["gw1"].Process!.Http.GetFromJsonAsync<JsonElement>("/v1/groups/mills", Cancellation);
        var replica = group.GetProperty("replicas").EnumerateArray().Single(one => one.GetProperty("node").GetString() == node);
        return replica.TryGetProperty(figure, out var value) && value.ValueKind == JsonValueKind.Number ? value.GetInt64() : 0;
    }
}
