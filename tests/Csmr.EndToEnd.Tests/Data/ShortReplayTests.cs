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
    private const int CallsOfABurst = 1000;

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

    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(15);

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

        await cluster.Servers["n3"].TerminateAsync();
        await PourAsync(cluster);
        await RequireCatchUpAsync(cluster, await GrindUntilSnapshotsAsync(cluster, "n1", "n2"));

        Assert.Equal(before, await File.ReadAllTextAsync(tables, Cancellation));
    }

    [Fact]
    public async Task ReplicasInMemory_TakeSnapshotsWhenSlowEntriesAreOver_AndKeepTheEntriesOfOneThatIsAway()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest, Source, static options =>
        {
            options.Change("n1", static _ => new Place());
            options.Change("n2", static _ => new Place());
            options.SnapshotJournalMib = 64;
        });
        await GrindAsync(cluster);
        await cluster.Servers["n3"].TerminateAsync();
        await PourAsync(cluster);
        var slot = await ReadAsync(cluster, "n1", "chosenUpTo");

        // How many calls take 2 s depends on the machine.
        var calls = 0;
        do
        {
            Assert.True(calls < CallsMax, $"no snapshots after slot {slot}");
            for (var end = calls + CallsOfABurst; calls < end; calls++)
            {
                await GrindAsync(cluster);
            }
        }
        while (!await Wait.SparinglyAsync(QuietTime, HaveSnapshotsAsync, Cancellation));

        await RequireCatchUpAsync(cluster, slot);

        Assert.DoesNotContain("has copied the state", cluster.Servers["n3"].Process!.Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(cluster.Servers["n1"].Directory, "tables", "mills")));

        async Task<bool> HaveSnapshotsAsync() =>
            await ReadAsync(cluster, "n1", "snapshotSlot") > slot && await ReadAsync(cluster, "n2", "snapshotSlot") > slot;
    }

    private static Task GrindAsync(DataCluster cluster) =>
        cluster.Client.InvokeAsync("grind", new { key = "one" }, new CallOptions(), Cancellation);

    // A replica keeps only 8 MiB of entries in memory.
    private static async Task PourAsync(DataCluster cluster)
    {
        var grain = new string('x', 300_000);
        for (var call = 0; call < 40; call++)
        {
            await cluster.Client.InvokeAsync("pour", new { key = "one", grain }, new CallOptions(), Cancellation);
        }
    }

    private static async Task RequireCatchUpAsync(DataCluster cluster, long slot)
    {
        await cluster.Servers["n3"].StartAsync();
        var isBack = await Wait.SparinglyAsync(
            DataCluster.Limit, async () => await ReadAsync(cluster, "n3", "appliedUpTo") > slot, Cancellation);
        Assert.True(isBack, cluster.Servers.Tails());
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
                await GrindAsync(cluster);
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
