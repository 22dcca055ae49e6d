using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Client;

namespace Csmr.EndToEnd.Tests.Data;

/// <summary>TB15 with a real server.</summary>
[Trait("Long", "system")]
public sealed class ShortReplayTests
{
    // The size of the log asks for a snapshot only after 65,536 entries.
    private const int CallsMax = 10_000;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: mill}
        nodes: [n1, n2, n3]
        services: {mills: {machine: mill, f: 0}}
        expose: [mills]
        """;

    private const string Source = """
        [Entity, Creates]
        public sealed class Mill
        {
            private long _state = 1;

            public void Grind()
            {
                for (var round = 0; round < 2_000_000; round++) { _state ^= _state << 13; _state ^= _state >>> 7; }
            }
        }
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ReplicaOnDisk_WithFewSlowEntries_TakesSnapshots()
    {
        await using var cluster = await DataCluster.StartAsync(Manifest, Source);
        using var http = new HttpClient { BaseAddress = cluster.Servers["gw1"].Url };
        var snapshots = new HashSet<long>();

        // The first two slots are none, and that of the move to disk.
        for (var calls = 0; snapshots.Count < 4; calls++)
        {
            Assert.True(calls < CallsMax, $"The only snapshots were at {string.Join(", ", snapshots)}");
            await cluster.Client.InvokeAsync("grind", new { key = "one" }, new CallOptions(), Cancellation);
            var group = await http.GetFromJsonAsync<JsonElement>("/v1/groups/mills", Cancellation);
            snapshots.Add(group.GetProperty("replicas")[0].GetProperty("snapshotSlot").GetInt64());
        }
    }
}
