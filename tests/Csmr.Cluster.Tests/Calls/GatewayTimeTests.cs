using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Grains.Hosting;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>When the waits, retries and streams of a gateway end. Each test moves the gateway's clock.</summary>
public sealed class GatewayTimeTests : IDisposable
{
    private const string A = """{"key": "a"}""";
    private const int TryMs = 1_500;
    private const int LookAgainMs = 5_000;

    private readonly ClockedGateway _gateway = new(
        """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: timed}
        defaults: {f: 0}
        services: {store: {machine: kv}, locks: {machine: lock}}
        compose: {api: {add: [{from: store}, {from: locks, only: [acquire]}]}}
        expose: [api]
        changes: [store]
        """,
        new GatewayOptions { ChangeWaitsMax = 1 });

    private ClockedGateway.WatchedClock Clock => _gateway.Clock;

    public void Dispose() => _gateway.Dispose();

    /// <summary>Clients repeat a call that is unavailable, but none that is not enabled.</summary>
    [Fact]
    public async Task NewOperation_WhileASlowNewClusterIsRaised_IsUnavailable_AndOnlyAfterTheStartNotEnabled()
    {
        const int PauseMs = 50;
        using var gateway = new ClockedGateway(
            """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: new}
            defaults: {f: 0}
            services: {store: {machine: queue}}
            expose: [store]
            """,
            new GatewayOptions());
        gateway["store"].Level = Levels.Floor;
        gateway.Clock.Advance(60_000);

        var early = gateway.CallAsync("purge-results", """{"queue": "a"}""", timeoutMs: 10_000);
        await gateway.Clock.UntilTimerAsync(PauseMs);
        gateway.Clock.Advance(10_000);
        Assert.Equal(("unavailable", Certainty.NotDone), ((await early).Code, (await early).Certainty));

        gateway.Start.End();
        Assert.Equal("not-enabled", (await gateway.CallAsync("purge-results", """{"queue": "a"}""")).Code);
    }

    [Fact]
    public async Task Wait_EndsWithAChange_AndOneTooManyIsRefused()
    {
        var first = _gateway.CallAsync("get", A, waitWhile: AnswerTag.None);
        var second = await _gateway.CallAsync("get", A, waitWhile: AnswerTag.None);
        Assert.Equal((CallStatus.Overloaded, Certainty.NotDone), (second.Status, second.Certainty));
        await Clock.UntilTimerAsync(LookAgainMs);
        await _gateway.CallAsync("put", """{"key": "a", "value": 7}""");
        Assert.Equal(7, Read(await first).GetProperty("result").GetInt32());
    }

    [Fact]
    public async Task Wait_WithoutAChange_GetsTheUnwantedAnswerHalfASecondBeforeItsTimeIsOver()
    {
        await _gateway.CallAsync("put", """{"key": "a", "value": 7}""");
        var known = await _gateway.CallAsync("get", A);
        var waiting = _gateway.CallAsync("get", A, timeoutMs: 3_000, waitWhile: AnswerTag.Of(known.Body));
        await Clock.UntilTimerAsync(LookAgainMs);
        Clock.Advance(2_499);
        Assert.Equal(CallStatus.Overloaded, (await _gateway.CallAsync("get", A, waitWhile: AnswerTag.None)).Status);
        Clock.Advance(1);
        var late = await waiting;
        Assert.Equal((CallStatus.Done, true, Encoding.UTF8.GetString(known.Body)), (late.Status, late.IsUnwanted, Read(late).GetRawText()));
    }

    [Fact]
    public async Task Wait_ForALockWhoseLeaseEnds_GetsItWithoutANotice()
    {
        await _gateway.CallAsync("acquire", """{"key": "l", "owner": "gone", "leaseSeconds": 4}""");
        var waiting = _gateway.CallAsync("acquire", """{"key": "l", "owner": "next"}""", waitWhile: AnswerTag.None);
        await Clock.UntilTimerAsync(LookAgainMs);
        Clock.Advance(LookAgainMs);
        Assert.Equal(2, Read(await waiting).GetProperty("token").GetInt32());
    }

    [Fact]
    public async Task Write_WhoseAnswerIsLost_IsSentAgainAfterTheTimeOfATry_AndExecutedOnce()
    {
        _gateway["store"].IsSendAgain = true;
        var adding = _gateway.CallAsync("add", """{"key": "a", "amount": 5}""");
        await Clock.UntilTimerAsync(TryMs);
        _gateway["store"].IsSendAgain = false;
        Clock.Advance(TryMs);
        var added = await adding;
        Assert.Equal((5, 2), (Read(added).GetProperty("result").GetInt32(), _gateway["store"].Batches));
    }

    [Theory]
    [InlineData("put", """{"key": "a", "value": 7}""", CallStatus.OutcomeUnknown, Certainty.Unknown)]
    [InlineData("get", A, CallStatus.Unavailable, Certainty.NotDone)]
    public async Task Call_WithoutAnAnswer_EndsAtItsDeadline(string operation, string arguments, CallStatus status, Certainty certainty)
    {
        _gateway["store"].IsSendAgain = true;
        var call = _gateway.CallAsync(operation, arguments, timeoutMs: 1_000);
        await Clock.UntilTimerAsync(TryMs);
        Clock.Advance(1_000);
        var reply = await call;
        Assert.Equal((status, certainty), (reply.Status, reply.Certainty));
    }

    [Fact]
    public async Task Follower_OfAQuietStore_GetsAnEmptyPageAfterItsWait()
    {
        var following = await FollowAsync(waitSeconds: 20);
        Clock.Advance(20_000);
        Assert.Empty(Read(await following).GetProperty("result").EnumerateArray());
    }

    [Fact]
    public async Task Follower_OfAGatewayThatIsCutOff_HearsItBeforeItsWaitIsOver()
    {
        var following = await FollowAsync(waitSeconds: 50);
        _gateway["store"].IsSendAgain = true;
        var begun = Clock.GetTimestamp();
        _ = _gateway.CallAsync("put", """{"key": "a", "value": 7}""");
        await Until.TrueAsync(
            () =>
            {
                Clock.Advance(Clock.GetElapsedTime(begun) < TimeSpan.FromSeconds(45) ? 250 : 0);
                return following.IsCompleted;
            },
            "the follower gets an answer");
        Assert.Equal(CallStatus.Unavailable, (await following).Status);
    }

    private static JsonElement Read(InvocationReply reply)
    {
        Assert.True(reply.Status == CallStatus.Done, reply.Message);
        return JsonElement.Parse(reply.Body);
    }

    /// <summary>Reads the store as it is, and then waits for its changes.</summary>
    private async Task<Task<InvocationReply>> FollowAsync(int waitSeconds)
    {
        var page = Read(await _gateway.CallAsync("$changes", """{"store": "store"}"""));
        var after = page.GetProperty("result").EnumerateArray().Last().GetProperty("id").GetString();
        var following = _gateway.CallAsync("$changes", $$"""{"store": "store", "after": "{{after}}", "waitSeconds": {{waitSeconds}}}""");
        await Until.TrueAsync(() => _gateway["store"].Watches > 0, "the gateway has its copy of the changes");

        // Reads reach the leader in their order, so the follower's own read is answered too.
        await _gateway.CallAsync("get", A);
        return following;
    }
}
