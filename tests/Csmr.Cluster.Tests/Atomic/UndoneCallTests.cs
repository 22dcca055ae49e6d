using System.Text;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.Atomic;

/// <summary>Refused operations over two groups that leave both as they were, over real silos.</summary>
public sealed class UndoneCallTests
{
    internal const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: undone, version: 1}
        nodes: [n1, n2, n3]
        services:
          one: {machine: kv}
          two: {machine: kv}
          left: {machine: lock}
          right: {machine: lock}
        compose:
          api:
            extend: one
            operations:
              put-other:
                in: {key: string, value: json}
                steps: [{id: put, call: two.put}]
              transfer:
                in: {from: string, to: string, amount: {type: long, minimum: 1}}
                steps:
                  - {id: taken, call: one.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
                  - {id: given, call: two.add, with: {key: $in.to, amount: $in.amount}}
                return: {from: $taken.value, to: $given.value}
              hold-both:
                in: {owner: string}
                steps:
                  - {id: a, call: left.acquire, with: {key: door, owner: $in.owner, leaseSeconds: 60}, require: $a.ok}
                  - {id: b, call: right.acquire, with: {key: gate, owner: $in.owner, leaseSeconds: 60}, require: $b.ok}
                return: {door: $a.ok, gate: $b.ok}
              hold-gate:
                in: {owner: string}
                steps: [{id: gate, call: right.acquire, with: {key: gate, owner: $in.owner, leaseSeconds: 60}}]
              free-gate:
                in: {owner: string, token: long}
                steps: [{id: gate, call: right.release, with: {key: gate, owner: $in.owner, token: $in.token}}]
              hold-door:
                in: {owner: string}
                steps: [{id: door, call: left.acquire, with: {key: door, owner: $in.owner, leaseSeconds: 1}}]
        expose: [api]
        """;

    [Fact]
    public async Task Transfer_ToATextIsRefused_AndLeavesThePayersBalance()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", """{"key": "anna", "value": 1000}""")).Status);
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put-other", """{"key": "ben", "value": "a text"}""")).Status);

        foreach (var _ in Enumerable.Range(0, 2))
        {
            var refused = await cluster.CallAsync("transfer", """{"from": "anna", "to": "ben", "amount": 300}""", key: "pay-1");
            Assert.Equal((CallStatus.Refused, Certainty.NotDone, "kv.not-an-integer"), (refused.Status, refused.Certainty, refused.Code));
            Assert.Equal(["taken@one:undone", "given@two:refused"], refused.Steps.Select(static step => $"{step.Step}@{step.Group}:{step.State}"));
        }

        Assert.Contains("\"result\":1000", Text(await cluster.CallAsync("get", """{"key": "anna"}""")), StringComparison.Ordinal);
        var done = await cluster.CallAsync("transfer", """{"from": "anna", "to": "carl", "amount": 300}""");
        Assert.True(done.Status == CallStatus.Done, done.Message);
        Assert.Contains("\"result\":700", Text(await cluster.CallAsync("get", """{"key": "anna"}""")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("csmr/v1")]
    [InlineData("csmr/v2")]
    [InlineData("csmr/v3")]
    public async Task RefusedTransfer_IsRolledBack_WithEachHeader(string header)
    {
        var cluster = InMemoryCluster.FromText(Manifest.Replace("csmr/v3", header, StringComparison.Ordinal));
        await cluster.InvokeAsync("put", new { key = "anna", value = 1000 });
        await cluster.InvokeAsync("put-other", new { key = "ben", value = "a text" });

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(
            () => cluster.InvokeAsync("transfer", new { from = "anna", to = "ben", amount = 300 }));

        Assert.Equal("kv.not-an-integer", refusal.Code);
        Assert.Equal(1000, (await cluster.InvokeAsync("get", new { key = "anna" })).Result.GetInt64());
    }

    [Fact]
    public async Task Locks_AreAllHeldOrNone_AndACallWaitsForAllOfThem()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        var gate = await cluster.CallAsync("hold-gate", """{"owner": "other"}""");
        var refused = await cluster.CallAsync("hold-both", """{"owner": "w1"}""");

        Assert.Equal((CallStatus.Refused, Certainty.NotDone, "step.not-met"), (refused.Status, refused.Certainty, refused.Code));
        Assert.StartsWith("Step 'b' does not meet its condition $b.", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["a:undone", "b:refused"], refused.Steps.Select(static step => $"{step.Step}:{step.State}"));
        Assert.Contains("\"result\":true", Text(await cluster.CallAsync("hold-door", """{"owner": "other"}""")), StringComparison.Ordinal);

        var waiting = cluster.CallAsync("hold-both", """{"owner": "w1"}""", timeoutMs: 60_000, waitWhile: AnswerTag.None);
        using var held = System.Text.Json.JsonDocument.Parse(gate.Body);
        var token = held.RootElement.GetProperty("token").GetInt64();
        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("free-gate", $$"""{"owner": "other", "token": {{token}}}""")).Status);
        var both = await waiting;
        Assert.True(both.Status == CallStatus.Done, both.Message);
        Assert.Contains("\"gate\":true", Text(both), StringComparison.Ordinal);
    }

    private static string Text(InvocationReply reply) => Encoding.UTF8.GetString(reply.Body);
}
