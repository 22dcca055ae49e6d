using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.TestKit.Checking;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>Calls that wait for another answer.</summary>
public sealed class WaitingCallTests(WaitingCallTests.Shared shared) : IClassFixture<WaitingCallTests.Shared>
{
    // As long as any call may take: whoever waits for so long gets the unwanted answer.
    private const int LongMs = 60_000;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: waiting, version: 1}
        nodes: [n1, n2, n3]
        services:
          store: {machine: kv}
          locks: {machine: lock}
          jobs: {machine: queue}
          events: {machine: log}
        compose:
          electing:
            extend: events
            operations:
              replace:
                in: {key: string, value: json}
                steps:
                  - {id: old, call: store.get, with: {key: $in.key}}
                  - {id: new, call: store.put, with: {key: $in.key, value: $in.value}}
                return: $old.value
              campaign:
                in: {candidate: string}
                steps:
                  - {id: won, call: locks.acquire, with: {key: primary, owner: $in.candidate}}
                  - {id: event, call: events.append, with: {entry: $in.candidate}, when: $won.ok}
                return: {event: $event.index}
          api: {add: [{from: store}, {from: locks}, {from: jobs, only: [enqueue, take]}, {from: electing}]}
        expose: [api]
        """;

    /// <summary>Only the replicas' notices end a wait here: by itself nobody would look again.</summary>
    [Fact]
    public async Task Change_IsToldToWhoeverWaitsForIt()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest), clock: static silo => silo == "gateway" ? new ImpatientTime() : TimeProvider.System);

        // A key that is not there yet, then each of its changes.
        var get = cluster.CallAsync("get", """{"key": "a"}""", timeoutMs: LongMs, waitWhile: AnswerTag.None);
        for (var i = 1; i <= 10; i++)
        {
            Assert.False(get.IsCompleted);
            await DoneAsync(cluster, "put", """{"key": "b", "value": 0}""");
            await DoneAsync(cluster, "put", $$"""{"key": "a", "value": {{i}}}""");
            var answer = await get;
            Assert.Equal($$"""{"result":{{i}},"version":{{2 * i}}}""", Encoding.UTF8.GetString(answer.Body));
            get = cluster.CallAsync("get", """{"key": "a"}""", timeoutMs: LongMs, waitWhile: AnswerTag.Of(answer.Body));
        }

        // What comes to a log.
        var retrieve = cluster.CallAsync("retrieve", """{"first": 1, "last": 9}""", timeoutMs: LongMs, waitWhile: AnswerTag.None);
        await DoneAsync(cluster, "append", """{"entry": "one"}""");
        Assert.StartsWith("""{"result":["one"]""", Encoding.UTF8.GetString((await retrieve).Body), StringComparison.Ordinal);

        // A lock that another one holds, and a queue without a job.
        await DoneAsync(cluster, "acquire", """{"key": "l", "owner": "anna"}""");
        var acquire = cluster.CallAsync("acquire", """{"key": "l", "owner": "zoe"}""", timeoutMs: LongMs, waitWhile: AnswerTag.None);
        var take = cluster.CallAsync("take", """{"queue": "q"}""", timeoutMs: LongMs, waitWhile: AnswerTag.None);
        await DoneAsync(cluster, "enqueue", """{"queue": "q", "body": "work"}""");
        await DoneAsync(cluster, "release", """{"key": "l", "owner": "anna"}""");
        Assert.StartsWith("""{"result":1,"body":"work",""", Encoding.UTF8.GetString((await take).Body), StringComparison.Ordinal);
        Assert.StartsWith("""{"result":true,"token":2,""", Encoding.UTF8.GetString((await acquire).Body), StringComparison.Ordinal);

        // The same lock within an atomic operation of several steps.
        await DoneAsync(cluster, "campaign", """{"candidate": "anna"}""");
        var campaign = cluster.CallAsync("campaign", """{"candidate": "zoe"}""", timeoutMs: LongMs, waitWhile: AnswerTag.Of("""{"result":{"event":null}}"""u8));
        await DoneAsync(cluster, "release", """{"key": "primary", "owner": "anna"}""");
        Assert.Equal("""{"result":{"event":3}}""", Encoding.UTF8.GetString((await campaign).Body));
        Assert.False(get.IsCompleted);

        // A gateway that stops lets nobody wait.
        await cluster.StopSiloAsync("gateway");
        Assert.Equal("""{"result":10,"version":20}""", Encoding.UTF8.GetString((await get).Body));
    }

    [Fact]
    public async Task Lock_ThatManyWaitFor_IsHadByEachOfThem_AlsoWhenItsLeaseEnds()
    {
        var cluster = shared.Cluster;
        await DoneAsync(cluster, "acquire", """{"key": "l", "owner": "gone", "leaseSeconds": 1}""");
        var held = 0;
        await Task.WhenAll(Enumerable.Range(1, 20).Select(async owner =>
        {
            // Who is at the end of a long row asks again.
            InvocationReply answer;
            do
            {
                answer = await cluster.CallAsync("acquire", $$"""{"key": "l", "owner": "{{owner}}"}""", timeoutMs: LongMs, waitWhile: AnswerTag.None);
            }
            while (answer.Status == CallStatus.Done && AnswerTag.Matches(AnswerTag.None, answer.Body));
            Assert.Equal(CallStatus.Done, answer.Status);
            Assert.Equal(1, Interlocked.Increment(ref held));
            Interlocked.Decrement(ref held);
            await DoneAsync(cluster, "release", $$"""{"key": "l", "owner": "{{owner}}"}""");
        }));
    }

    /// <summary>The leader does not hear that who waits at a killed silo, or does not wait any more, has gone before it tells them that the lock is free.</summary>
    [Fact]
    public async Task Lock_WhoseFirstInTheRowHaveGone_IsHadByTheNext()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        await DoneAsync(cluster, "acquire", """{"key": "l", "owner": "anna"}""");
        var leader = await cluster.LeaderAsync("locks");
        var killed = cluster.Plan.Nodes.First(node => node != leader);
        using var enough = new CancellationTokenSource();
        var first = WaitAsync(killed, "first", CancellationToken.None);
        var second = WaitAsync("gateway", "second", enough.Token);
        await Task.WhenAny(first, second, WaitAsync("gateway", "late", CancellationToken.None, timeoutMs: 1_000));
        var third = WaitAsync("gateway", "third", CancellationToken.None);
        await cluster.KillSiloAsync(killed);
        await enough.CancelAsync();
        await DoneAsync(cluster, "release", """{"key": "l", "owner": "anna"}""");

        // A last try of those who have gone may have taken it: then it is free again when the lease ends.
        Assert.StartsWith("""{"result":true,""", Encoding.UTF8.GetString((await third).Body), StringComparison.Ordinal);

        Task<InvocationReply> WaitAsync(string silo, string owner, CancellationToken cancellation, int timeoutMs = LongMs) =>
            cluster.ServicesOf(silo).GetRequiredService<IInvoker>().InvokeAsync(
                new InvocationRequest
                {
                    Operation = "acquire",
                    Arguments = Encoding.UTF8.GetBytes($$"""{"key": "l", "owner": "{{owner}}", "leaseSeconds": 2}"""),
                    TimeoutMs = timeoutMs,
                    WaitWhile = AnswerTag.None,
                },
                caller: null,
                cancellation).AsTask();
    }

    [Fact]
    public async Task Call_ThatWaitsWhileLeadersChange_SeesWhatComesAfter()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        await DoneAsync(cluster, "campaign", """{"candidate": "anna"}""");
        var get = cluster.CallAsync("get", """{"key": "a"}""", timeoutMs: LongMs, waitWhile: AnswerTag.None);
        var campaign = cluster.CallAsync("campaign", """{"candidate": "zoe"}""", timeoutMs: LongMs, waitWhile: AnswerTag.Of("""{"result":{"event":null}}"""u8));
        await cluster.KillSiloAsync(await cluster.LeaderAsync("store"));
        await DoneAsync(cluster, "put", """{"key": "a", "value": 1}""");
        await DoneAsync(cluster, "release", """{"key": "primary", "owner": "anna"}""");
        Assert.Equal("""{"result":1,"version":1}""", Encoding.UTF8.GetString((await get).Body));
        Assert.Equal("""{"result":{"event":2}}""", Encoding.UTF8.GetString((await campaign).Body));
    }

    /// <summary>Whoever waits is answered as any reader is: with all that was answered to anybody before its call began, and nothing older than that.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task History_OfWritersAndOfThoseWhoWait_IsLinearizable_WhileLeadersAreKilled()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        var history = new ConcurrentQueue<Observed<RegisterCall, RegisterAnswer>>();
        using var stop = new CancellationTokenSource();
        var (written, changes) = (0L, 0);
        var writers = Enumerable.Range(0, 2).Select(_ => WriteAsync()).ToArray();
        var waiting = Enumerable.Range(0, 4).Select(_ => FollowAsync()).ToArray();
        for (var round = 0; round < 3; round++)
        {
            await UntilSeenAsync(50);
            var leader = await cluster.LeaderAsync("store");
            await cluster.KillSiloAsync(leader);
            await UntilSeenAsync(50);
            await cluster.StartSiloAsync(leader);
            await cluster.UntilReadyAsync();
        }

        await stop.CancelAsync();
        await Task.WhenAll(writers);

        // They may wait for a last change, which nobody makes any more.
        await DoneAsync(cluster, "delete", """{"key": "a"}""");
        await Task.WhenAll(waiting);
        Assert.Equal(Linearizability.Linearizable, LinearizabilityChecker<RegisterAnswer, RegisterCall, RegisterAnswer>.Check(new RegisterModel(), history));

        async Task WriteAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                var (value, calledAt) = (Interlocked.Increment(ref written), Stopwatch.GetTimestamp());
                var reply = await cluster.CallAsync("put", $$"""{"key": "a", "value": {{value}}}""");
                if (reply.Certainty != Certainty.NotDone)
                {
                    var returnedAt = reply.Status == CallStatus.Done ? Stopwatch.GetTimestamp() : long.MaxValue;
                    history.Enqueue(new(calledAt, returnedAt, new RegisterCall(RegisterCallKind.Put, value), default));
                }
            }
        }

        async Task FollowAsync()
        {
            var tag = AnswerTag.None;
            while (!stop.IsCancellationRequested)
            {
                var calledAt = Stopwatch.GetTimestamp();
                var reply = await cluster.CallAsync("get", """{"key": "a"}""", timeoutMs: LongMs, waitWhile: tag);
                if (reply.Status == CallStatus.Done && !stop.IsCancellationRequested)
                {
                    tag = AnswerTag.Of(reply.Body);
                    var answer = JsonDocument.Parse(reply.Body).RootElement;
                    var seen = new RegisterAnswer(answer.GetProperty("result").GetInt64(), answer.GetProperty("version").GetInt64());
                    history.Enqueue(new(calledAt, Stopwatch.GetTimestamp(), new RegisterCall(RegisterCallKind.Read, 0), seen));
                    Interlocked.Increment(ref changes);
                }
            }
        }

        async Task UntilSeenAsync(int more)
        {
            var enough = Volatile.Read(ref changes) + more;
            await Until.TrueAsync(() => Volatile.Read(ref changes) >= enough, "changes are seen");
        }
    }

    /// <summary>It answers what was there before: nothing, the first time.</summary>
    [Fact]
    public async Task Update_ThatHasWritten_IsNotMadeAgain_WhateverItAnswers()
    {
        var cluster = shared.Cluster;
        var answer = await cluster.CallAsync("replace", """{"key": "a", "value": 1}""", timeoutMs: LongMs, waitWhile: AnswerTag.None);
        Assert.Equal(("""{"result":null}""", false), (Encoding.UTF8.GetString(answer.Body), answer.IsUnwanted));
        Assert.Equal("""{"result":1,"version":1}""", Encoding.UTF8.GetString((await DoneAsync(cluster, "get", """{"key": "a"}""")).Body));
    }

    /// <summary>What they wait with is not kept for as long as they wait.</summary>
    [Fact]
    [Trait("Long", "silos")]
    public async Task Calls_ThatWaitWithLongArguments_TakeNobodysRoom()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest), static silo => silo.Services.Configure<ReplicaOptions>(static options => options.OpenBytesMax = 1 << 20));
        var value = new string('x', 300_000);
        var waiting = Enumerable.Range(0, 6).Select(client => cluster.CallAsync(
            "cas", $$"""{"key": "{{client}}", "value": "{{value}}", "expectedVersion": 7}""", timeoutMs: 8_000, waitWhile: AnswerTag.None)).ToArray();
        while (!Array.TrueForAll(waiting, static call => call.IsCompleted))
        {
            await DoneAsync(cluster, "put", """{"key": "a", "value": 1}""");
        }

        // On a busy machine a last try may not end in time.
        Assert.All(await Task.WhenAll(waiting), static answer => Assert.True(answer is { Status: CallStatus.Done, IsUnwanted: true } or { Status: CallStatus.OutcomeUnknown }, answer.Message));
    }

    [Fact]
    public async Task Wait_ForAnOlderState_IsRefused()
    {
        var reply = await shared.Cluster.CallAsync("get", """{"key": "a"}""", ageMsMax: 5, waitWhile: AnswerTag.None);
        Assert.Equal((CallStatus.InvalidArgument, Certainty.NotDone, "wait-while"), (reply.Status, reply.Certainty, reply.Argument));
    }

    /// <summary>One cluster for the tests that leave it as it is.</summary>
    public sealed class Shared : IAsyncLifetime
    {
        internal SiloCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));

        public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
    }

    private static async Task<InvocationReply> DoneAsync(SiloCluster cluster, string operation, string arguments)
    {
        var reply = await cluster.CallAsync(operation, arguments);
        Assert.True(reply.Status == CallStatus.Done, $"{operation}: {reply.Message}");
        return reply;
    }

    /// <summary>Pauses of a second and more never end.</summary>
    private sealed class ImpatientTime : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime >= TimeSpan.FromSeconds(1) && period == Timeout.InfiniteTimeSpan ? Timeout.InfiniteTimeSpan : dueTime, period);
    }
}
