using System.Text;
using System.Text.Json;
using Csmr.Calls;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Replication.Ports;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>An idempotency key stands for one call, even if another call has an equal step.</summary>
public sealed class ReusedKeyTests
{
    private const string Order = """{"order": "o1", "note": {"a": 1, "b": 2}}""";

    private static readonly Plan Shop = SamplePlan.OfText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services: {hits: {machine: counter}, bills: {machine: kv}, parcels: {machine: kv}, early: {machine: kv}, late: {machine: kv}}
        compose:
          at-c: {partition: {by: {put: key}, ranges: [{to: c, service: early}, {from: c, service: late}]}}
          at-n: {partition: {by: {put: key}, ranges: [{to: n, service: early}, {from: n, service: late}]}}
          billing:
            extend: bills
            operations:
              bill:
                consistency: independent
                in: {order: string, note: json}
                steps: [{id: hit, call: hits.add}, {id: kept, call: bills.put, with: {key: $in.order, value: $in.note}}]
                return: $hit.value
              visit: {steps: [{id: hit, call: hits.add}], return: $hit.value}
              open:
                consistency: independent
                steps: [{id: hit, call: hits.add}, {id: kept, call: bills.put, with: {key: door, value: open}}]
                return: $hit.value
              open-maybe:
                consistency: independent
                in: {flag: {type: bool, optional: true}}
                steps: [{id: hit, call: hits.add}, {id: kept, call: bills.put, with: {key: door, value: open}, when: $in.flag}]
                return: $hit.value
              file-early:
                consistency: independent
                in: {order: string}
                steps: [{id: hit, call: hits.add}, {id: kept, call: at-c.put, with: {key: $in.order, value: 1}}]
                return: $hit.value
              file-late:
                consistency: independent
                in: {order: string}
                steps: [{id: hit, call: hits.add}, {id: kept, call: at-n.put, with: {key: $in.order, value: 1}}]
                return: $hit.value
              note:
                consistency: independent
                in: {order: string, note: json}
                steps: [{id: hit, call: hits.add}, {id: kept, call: bills.put, with: {key: a, value: {a: $in.order, b: $in.note}}}]
                return: $hit.value
              note-again:
                consistency: independent
                in: {order: string, note: json, ttl: {type: long, optional: true}}
                steps:
                  - {id: hit, call: hits.add}
                  - {id: kept, call: bills.put, with: {key: a, value: {b: $in.note, a: $in.order}, ttlSeconds: $in.ttl}}
                return: $hit.value
              close:
                consistency: independent
                steps: [{id: hit, call: hits.add}, {id: kept, call: bills.put, with: {key: door, value: closed}}]
                return: $hit.value
              close-first:
                consistency: independent
                steps:
                  - {id: hit, call: hits.add}
                  - {id: kept, call: bills.put, with: {key: door, value: closed}, when: {equals: [$hit.value, 1]}}
                return: $hit.value
          shipping:
            extend: parcels
            operations:
              ship:
                consistency: independent
                in: {order: string, note: json}
                steps: [{id: hit, call: hits.add}, {id: kept, call: parcels.put, with: {key: $in.order, value: $in.note}}]
                return: $hit.value
              visit: {steps: [{id: hit, call: hits.add}], return: $hit.value}
        expose: [billing, shipping, hits]
        """);

    private readonly StepRunner _steps = new(new MemoryGroups(Shop, TimeProvider.System));

    [Theory]
    [InlineData("billing.bill", Order, "shipping.ship", Order)]
    [InlineData("billing.bill", Order, "billing.bill", """{"order": "o2", "note": {"a": 1, "b": 2}}""")]
    [InlineData("shipping.ship", Order, "billing.visit", "{}")]
    [InlineData("hits.add", "{}", "shipping.ship", Order)]
    [InlineData("billing.open", "{}", "billing.close", "{}")]
    [InlineData("billing.open-maybe", "{}", "billing.open", "{}")]
    [InlineData("billing.file-early", """{"order": "f"}""", "billing.file-late", """{"order": "f"}""")]
    [InlineData("billing.close", "{}", "billing.close-first", "{}")]
    public async Task OtherCall_WithAnEqualStep_IsRefusedAtThatStep(string first, string arguments, string other, string otherArguments)
    {
        await CallAsync(first, arguments);

        var reply = await CallAsync(other, otherArguments);

        Assert.Equal(("key-reused", Certainty.NotDone), (reply.Code, reply.Certainty));
    }

    [Fact]
    public async Task OtherCall_WithTheNumberOfANumberedKey_IsRefusedAtItsEqualStep()
    {
        await CallAsync("billing.visit", "{}", session: NumberedKeys.Session);

        Assert.Equal("key-reused", (await CallAsync("shipping.ship", Order, session: NumberedKeys.Session)).Code);
    }

    /// <summary>So a retry gets its answer after its composition was renamed.</summary>
    [Theory]
    [InlineData("billing.visit", "shipping.visit", "{}")]
    [InlineData("billing.note", "billing.note-again", Order)]
    public async Task Call_ThatDoesTheSameUnderAnotherName_IsARetry(string first, string second, string arguments)
    {
        await CallAsync(first, arguments);

        Assert.True((await CallAsync(second, arguments)).IsReplayed);
    }

    [Theory]
    [InlineData(Levels.KeepsKeys, Levels.KeepsKeys)]
    [InlineData(Levels.KeepsKeys - 1, Levels.KeepsKeys)]
    [InlineData(Levels.KeepsKeys, Levels.KeepsKeys - 1)]
    public async Task Retry_ThroughAGatewayOfAnyLevel_GetsTheFirstAnswer(int first, int second)
    {
        await CallAsync("billing.bill", Order, first);

        var reply = await CallAsync("billing.bill", """{"note": {"b": 2, "a": 1}, "order": "o1"}""", second);

        Assert.True(reply.IsReplayed);
        Assert.Equal(1, JsonElement.Parse(reply.Body).GetProperty("result").GetInt64());
    }

    private async Task<CallReply> CallAsync(string operation, string arguments, int level = Levels.Newest, string? session = null)
    {
        var agreed = new SiloLevelInMemory();
        agreed.Raise(SiloLevel.First with { Level = level });
        var binder = new CallBinder(Shop, locations: null, CallLimits.Default, TimeProvider.System) { Level = agreed };
        var request = new CallRequest(operation, Encoding.UTF8.GetBytes(arguments)) { IdempotencyKey = "k", Timeout = Until.Limit };
        request = request with { Session = session, Sequence = 1 };
        Assert.True(binder.TryFind(request, out var plan, out _));
        Assert.True(binder.TryBind(plan, request, TestContext.Current.CancellationToken, out var call, out _));
        return await _steps.RunAsync(call);
    }
}
