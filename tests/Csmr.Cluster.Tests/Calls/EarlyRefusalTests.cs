using Csmr.Client;
using Csmr.Cluster.Tests.Clusters;
using Csmr.Grains.Hosting;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>Atomic calls at a gateway that believes the group <c>events</c> overloaded.</summary>
public sealed class EarlyRefusalTests : IDisposable
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: audited}
        defaults: {f: 0}
        services: {store: {machine: kv}, spare: {machine: kv}, events: {machine: log}}
        compose:
          api:
            extend: store
            operations:
              record:
                in: {key: string, value: string}
                steps:
                  - {id: put, call: store.put, with: {key: $in.key, value: $in.value}}
                  - {id: note, call: events.append, with: {entry: $in.value}}
                return: {version: $put.version}
              record-some:
                in: {key: string, value: string, noted: bool}
                steps:
                  - {id: put, call: store.put, with: {key: $in.key, value: $in.value}}
                  - {id: note, call: events.append, with: {entry: $in.value}, when: $in.noted}
                return: {version: $put.version}
        expose: [api]
        """;

    private readonly ClockedGateway _gateway = new(Manifest, new GatewayOptions { ArgumentsBytesMax = 16 << 20 });

    public EarlyRefusalTests() => _gateway.Overload("events");

    public void Dispose() => _gateway.Dispose();

    /// <summary>A gateway that had made the program would refuse the long value as too large.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(5 << 20)]
    public async Task Call_ThatAlwaysUpdatesTheGroup_IsRefusedBeforeItsProgramIsMade(int length)
    {
        var reply = await _gateway.CallAsync("record", $$"""{"key": "a", "value": "{{new string('v', length)}}"}""");

        Assert.Equal((CallStatus.Overloaded, Certainty.NotDone), (reply.Status, reply.Certainty));
        Assert.Contains("'events'", reply.Message, StringComparison.Ordinal);
        Assert.Equal((0, 0), (_gateway["store"].Batches, _gateway["events"].Batches));
    }

    [Theory]
    [InlineData("false", CallStatus.Done, 1)]
    [InlineData("true", CallStatus.Overloaded, 0)]
    public async Task Call_ThatMayLeaveTheGroupOut_IsRefusedOnlyIfItDoesNot(string noted, CallStatus status, int batches)
    {
        var reply = await _gateway.CallAsync("record-some", $$"""{"key": "a", "value": "v", "noted": {{noted}}}""");

        Assert.Equal((status, batches), (reply.Status, _gateway["store"].Batches));
    }

    /// <summary>The previous group may keep the answer of an earlier attempt.</summary>
    [Theory]
    [InlineData("order-17", 1)]
    [InlineData(null, 0)]
    public async Task Call_WithAnIdempotencyKey_AsksThePreviousGroupOfAMovedKeyFirst(string? key, int questions)
    {
        await _gateway.FindLeadersAsync();
        var store = new GroupId("store");
        var range = new KeyRangeLocation("", null, 1, new GroupId("spare"), [new PreviousGroup(store, long.MaxValue / 2)]);
        _gateway.Locations.Learn(new CommandReply(CommandReplyKind.Moved, default, null) { Moved = new MovedKeys(store, range) });

        var reply = await _gateway.CallAsync("record", """{"key": "a", "value": "v"}""", key: key);

        Assert.Equal((CallStatus.Overloaded, questions, 0), (reply.Status, _gateway["store"].Batches, _gateway["spare"].Batches));
    }
}
