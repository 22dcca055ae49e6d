using Csmr.Client;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>FS1 and FS7 at a gateway, for calls whose answers may be long.</summary>
public sealed class LongAnswerTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: long}
        defaults: {f: 0}
        services:
          store: {machine: kv, partitions: {ranges: [{to: m}, {from: m}]}}
          events: {machine: log}
        compose:
          api:
            extend: store
            operations:
              copy:
                in: {}
                steps:
                  - {id: from, call: store.get, with: {key: a}}
                  - {id: to, call: store.put, with: {key: z, value: {$first: [$from.value, 0]}}}
                return: $from.value
              take:
                in: {}
                steps:
                  - {id: first, call: events.retrieve, with: {first: 1, last: 9}}
                  - {id: note, call: store.put, with: {key: z, value: 1}}
                return: $first.entries
              repeat:
                in: {}
                steps: [{id: first, call: events.retrieve, with: {first: 1, last: 9}}]
                return: {one: $first.entries, again: $first.entries, third: $first.entries}
              swap:
                in: {}
                steps:
                  - {id: old, call: store.get, with: {key: a}}
                  - {id: note, call: store.put, with: {key: b, value: 1}}
                return: $old.value
        expose: [api]
        """;

    private readonly ClockedGateway _gateway = new(Manifest, new GatewayOptions());

    public void Dispose() => _gateway.Dispose();

    [Theory]
    [InlineData("get", """{"key": "a"}""", 1, 0)]
    [InlineData("copy", "{}", 1, 0)]
    [InlineData("take", "{}", 1, 1)]
    [InlineData("take", "{}", 3, 3)]
    [InlineData("range", "{}", 1, 2)]
    [InlineData("repeat", "{}", 1, 3)]
    public void Call_TakesAPlace_ForEachStepThatMayAnswerMoreThanARow(string operation, string arguments, int servers, int places) =>
        Assert.Equal(places, _gateway.CountPlaces(operation, arguments, servers));

    [Fact]
    public async Task Page_WhoseRowsExceedAllPlaces_IsRefused_ButItsKeysAreListed()
    {
        _gateway["store.0"].LargestRow = _gateway["store.1"].LargestRow = (CallPlaces.OfWideCalls.PlacesMax + 2L) << 19;
        await _gateway.FindLeadersAsync();

        var page = await _gateway.CallAsync("range", "{}");

        Assert.Equal((CallStatus.Overloaded, Certainty.NotDone), (page.Status, page.Certainty));
        Assert.Contains("one row of each group", page.Message, StringComparison.Ordinal);
        Assert.Equal(CallStatus.Done, (await _gateway.CallAsync("keys", "{}")).Status);
    }

    [Fact]
    public async Task OpenAnswers_OfAllGroupsOfAFullService_AreAcknowledged()
    {
        const int Chars = 100_000;
        await _gateway.CallAsync("put", $$"""{"key": "a", "value": "{{new string('v', Chars)}}"}""");
        Assert.Equal(CallStatus.Done, (await _gateway.CallAsync("swap", "{}")).Status);
        Assert.InRange(_gateway["store.0"].OpenAnswerBytes, Chars, 2 * Chars);
        _gateway["store.1"].Shortage = new Shortage("Full.", IsSevere: false) { Lacks = Lacks.OpenAnswers };

        await _gateway.CallAsync("put", """{"key": "z", "value": 1}""");

        await Until.TrueAsync(() => _gateway["store.0"].OpenAnswerBytes < Chars, "the other group has dropped its answer");
    }
}
