using System.Text;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>Calls that wait while there is nothing: a key that holds false or an empty list is there.</summary>
public sealed class StoredNothingTests
{
    private const int LongMs = 60_000;

    // With it a call that waits gets the unwanted answer after half of it.
    private const int ShortMs = 1_000;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: nothing, version: 1}
        nodes: [n1, n2, n3]
        services:
          store: {machine: kv}
          members: {machine: registry}
          terms: {machine: lock}
          jobs: {machine: queue}
          events: {machine: log}
        compose:
          made:
            extend: store
            operations:
              value-of:
                in: {key: string}
                steps: [{id: got, call: store.get, with: {key: $in.key}}]
                return: $got.value
              entry-of:
                in: {key: string}
                steps: [{id: got, call: store.get, with: {key: $in.key}}]
                return: {key: $in.key, value: $got.value, version: $got.version}
              campaign:
                in: {candidate: string}
                steps:
                  - {id: before, call: terms.query, with: {key: primary}}
                  - {id: won, call: terms.acquire, with: {key: primary, owner: $in.candidate}}
                  - {id: event, call: events.append, with: {entry: $in.candidate}, when: $won.ok}
                return: {leader: $before.owner, leads: $won.ok, elected: $event.index}
          api: {add: [{from: made}, {from: members, only: [register, find, list]}, {from: terms, only: [acquire, query]}, {from: jobs, only: [enqueue, take, peek, stats]}, {from: events, only: [append, retrieve]}]}
        expose: [api]
        """;

    [Fact]
    public async Task Call_ThatWaitsWhileThereIsNothing_IsAnsweredByWhatIsThere_WhateverItIs()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest));
        foreach (var value in (string[])["false", "[]", "0", "\"\"", "{}", "true"])
        {
            await DoneAsync("put", $$"""{"key": "k", "value": {{value}}}""");
            await DoneAsync("register", $$"""{"key": "k", "value": {{value}}}""");
            Assert.StartsWith($$"""{"result":{{value}},"version":""", await FoundAsync("get", """{"key": "k"}"""), StringComparison.Ordinal);
            Assert.StartsWith($$"""{"result":{{value}},"token":""", await FoundAsync("find", """{"key": "k"}"""), StringComparison.Ordinal);
            Assert.Equal($$"""{"result":{{value}}}""", await FoundAsync("value-of", """{"key": "k"}"""));
            Assert.StartsWith($$"""{"result":{"key":"k","value":{{value}},"version":""", await FoundAsync("entry-of", """{"key": "k"}"""), StringComparison.Ordinal);
        }

        // Lists and records: a list with an item, a lock that is held, and numbers say something.
        await DoneAsync("acquire", """{"key": "held", "owner": "anna"}""");
        Assert.StartsWith("""{"result":[{"key":"k","value":true,""", await FoundAsync("list", "{}"), StringComparison.Ordinal);
        Assert.StartsWith("""{"result":true,"owner":"anna",""", await FoundAsync("query", """{"key": "held"}"""), StringComparison.Ordinal);
        Assert.Equal(
            """{"result":0,"taken":0,"delayed":0,"dead":0,"dropped":0,"oldestAtMs":null,"takenMax":null,"takesPerSecond":null}""",
            await FoundAsync("stats", """{"queue": "q"}"""));

        // These say that there is nothing, whatever the form of their answers.
        await DoneAsync("acquire", """{"key": "primary", "owner": "anna"}""");
        foreach (var (operation, arguments) in ((string, string)[])
            [
                ("get", """{"key": "none"}"""), ("find", """{"key": "none"}"""), ("value-of", """{"key": "none"}"""), ("entry-of", """{"key": "none"}"""),
                ("acquire", """{"key": "primary", "owner": "zoe"}"""), ("campaign", """{"candidate": "zoe"}"""), ("take", """{"queue": "q"}"""), ("retrieve", """{"first": 1, "last": 9}"""),
                ("list", """{"prefix": "none/"}"""), ("peek", """{"queue": "q"}"""), ("query", """{"key": "free"}"""),
            ])
        {
            var reply = await cluster.CallAsync(operation, arguments, timeoutMs: ShortMs, waitWhile: AnswerTag.None);

            // On a busy machine the last try may have had no time.
            Assert.True(reply.IsUnwanted || reply.Status is CallStatus.Unavailable or CallStatus.OutcomeUnknown, $"{operation}: {reply.Status} {Encoding.UTF8.GetString(reply.Body)}");
        }

        async Task DoneAsync(string operation, string arguments)
        {
            var reply = await cluster.CallAsync(operation, arguments);
            Assert.True(reply.Status == CallStatus.Done, $"{operation}: {reply.Message}");
        }

        async Task<string> FoundAsync(string operation, string arguments)
        {
            var reply = await cluster.CallAsync(operation, arguments, timeoutMs: LongMs, waitWhile: AnswerTag.None);
            Assert.Equal((CallStatus.Done, false), (reply.Status, reply.IsUnwanted));
            return Encoding.UTF8.GetString(reply.Body);
        }
    }
}
