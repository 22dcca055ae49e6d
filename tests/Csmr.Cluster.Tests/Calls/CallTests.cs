using System.Text;
using Csmr.Client;
using Csmr.Grains.Routing;

namespace Csmr.Cluster.Tests.Calls;

/// <summary>Calls through the gateway silo of a healthy cluster.</summary>
public sealed class CallTests(HealthyCluster healthy) : IClassFixture<HealthyCluster>
{
    private readonly SiloCluster _cluster = healthy.Cluster;

    [Fact]
    public async Task Put_ThenGet_AnswersWhatWasPut()
    {
        var put = await _cluster.CallAsync("put", """{"key": "a", "value": "one"}""");
        Assert.Equal((CallStatus.Done, Certainty.Done), (put.Status, put.Certainty));
        Assert.True(Assert.Single(put.Steps).Slot > 0);

        var get = await _cluster.CallAsync("get", """{"key": "a"}""");
        Assert.Equal(CallStatus.Done, get.Status);
        Assert.Contains("\"one\"", Text(get), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Record_OverTwoGroups_DoesBothStepsAndSaysWhere()
    {
        var reply = await _cluster.CallAsync("record", """{"key": "r", "value": {"n": 1}}""");

        Assert.Equal(CallStatus.Done, reply.Status);
        Assert.Equal(["put@kv:done", "event@events:done"], reply.Steps.Select(step => $"{step.Step}@{step.Group}:{step.State}"));
    }

    [Fact]
    public async Task Append_RepeatedWithItsKey_IsAnsweredAgainAndNotDoneAgain()
    {
        var first = await _cluster.CallAsync("append", """{"entry": "once"}""", key: "key-1");
        var second = await _cluster.CallAsync("append", """{"entry": "once"}""", key: "key-1");

        Assert.False(first.IsReplayed);
        Assert.True(second.IsReplayed);
        Assert.Equal(Text(first), Text(second));
        Assert.Equal(first.Steps[0].Slot, second.Steps[0].Slot);
    }

    [Fact]
    public async Task Append_OtherArgumentsWithAUsedKey_IsRefused()
    {
        await _cluster.CallAsync("append", """{"entry": "first use"}""", key: "key-2");
        var reply = await _cluster.CallAsync("append", """{"entry": "another use"}""", key: "key-2");

        Assert.Equal((CallStatus.KeyReused, Certainty.NotDone), (reply.Status, reply.Certainty));
    }

    [Fact]
    public async Task Append_InASessionOfTheCallers_IsExactlyOnceAndSupersededWhenAcknowledged()
    {
        var session = new SessionId(7, 7).ToString();
        var first = await CallAsync(1, 0);
        var again = await CallAsync(1, 0);
        var next = await CallAsync(2, 2);
        var late = await CallAsync(1, 0);

        Assert.Equal((CallStatus.Done, Text(first), true), (again.Status, Text(again), again.IsReplayed));
        Assert.Equal(CallStatus.Done, next.Status);
        Assert.Equal(CallStatus.Expired, late.Status);

        async Task<InvocationReply> CallAsync(long sequence, long acknowledgedBelow) => await _cluster.Invoker.InvokeAsync(new InvocationRequest
        {
            Operation = "append",
            Arguments = """{"entry": "in a session"}"""u8.ToArray(),
            Session = session,
            Sequence = sequence,
            AcknowledgedBelow = acknowledgedBelow,
        });
    }

    /// <summary>Its id is in the ids of requests; who could speak in it could have everybody's calls refused.</summary>
    [Fact]
    public async Task Put_InTheSessionOfTheSilo_IsRefused()
    {
        var other = await _cluster.CallAsync("put", """{"key": "s", "value": 1}""");
        var reply = await _cluster.Invoker.InvokeAsync(new InvocationRequest
        {
            Operation = "put",
            Arguments = """{"key": "s", "value": 2}"""u8.ToArray(),
            Session = other.RequestId.Split('-')[0],
            Sequence = long.MaxValue,
            AcknowledgedBelow = long.MaxValue,
        });

        Assert.Equal((CallStatus.InvalidArgument, Certainty.NotDone, "session"), (reply.Status, reply.Certainty, reply.Argument));
        Assert.Equal(CallStatus.Done, (await _cluster.CallAsync("put", """{"key": "s", "value": 3}""")).Status);
    }

    [Fact]
    public async Task Append_InASessionThatAcknowledgesNothing_ItsOldestAnswersGo()
    {
        var session = new SessionId(8, 8).ToString();
        Assert.Equal(CallStatus.Done, (await CallAsync(1)).Status);
        Assert.True((await CallAsync(1)).IsReplayed);
        Assert.Equal(CallStatus.Done, (await CallAsync(200_002)).Status);
        Assert.Equal(CallStatus.Expired, (await CallAsync(1)).Status);

        async Task<InvocationReply> CallAsync(long sequence) => await _cluster.Invoker.InvokeAsync(
            new InvocationRequest { Operation = "append", Arguments = """{"entry": "e"}"""u8.ToArray(), Session = session, Sequence = sequence });
    }

    /// <summary>More than one message carries: some are asked for again.</summary>
    [Fact]
    public async Task Calls_WithLongAnswers_ManyAtOnce_AreAllDone()
    {
        var value = new string('v', 900_000);
        Assert.Equal(CallStatus.Done, (await _cluster.CallAsync("put", $$"""{"key": "long", "value": "{{value}}"}""")).Status);

        // A gateway refuses the reads that have waited for half of their time.
        var replies = await Task.WhenAll(
            Enumerable.Range(0, 60).Select(_ => _cluster.CallAsync("get", """{"key": "long"}""", timeoutMs: 60_000)));

        Assert.All(replies, reply => Assert.Contains(value, Text(reply), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("nothing", "{}", CallStatus.UnknownOperation, null)]
    [InlineData("wipe", "{}", CallStatus.RemovedOperation, null)]
    [InlineData("put", """{"key": "a"}""", CallStatus.InvalidArgument, "value")]
    [InlineData("put", """{"key": 1, "value": 2}""", CallStatus.InvalidArgument, "key")]
    [InlineData("put", "no JSON", CallStatus.InvalidArgument, null)]
    public async Task Call_ThatCannotBeExecuted_SaysWhyAndIsNotDone(string operation, string arguments, CallStatus status, string? argument)
    {
        var reply = await _cluster.CallAsync(operation, arguments);

        Assert.Equal((status, Certainty.NotDone, argument), (reply.Status, reply.Certainty, reply.Argument));
        Assert.NotEmpty(reply.Message);
    }

    [Fact]
    public async Task Call_OfAServiceThatDoesNotOfferTheOperation_IsUnknown()
    {
        var reply = await _cluster.Invoker.InvokeAsync(new InvocationRequest { Operation = "put", Service = "events", Arguments = [] });

        Assert.Equal(CallStatus.UnknownOperation, reply.Status);
    }

    [Fact]
    public async Task Calls_ManyAtOnce_AreAllDone()
    {
        var replies = await Task.WhenAll(Enumerable.Range(0, 2000).Select(i => _cluster.CallAsync("put", $$"""{"key": "many-{{i % 50}}", "value": {{i}}}""")));

        Assert.All(replies, reply => Assert.Equal(CallStatus.Done, reply.Status));
    }

    [Fact]
    public async Task Status_OfAHealthyCluster_HasOneServingLeaderForEachGroup()
    {
        // Leaders may be gathering yet, and a busy machine may keep a replica from answering for a moment.
        ClusterStatus status = null!;
        await Until.TrueAsync(
            async () => (status = await _cluster.View.GetStatusAsync()).IsReady && status.Groups.All(static group =>
                group.Leader is not null
                && group.Replicas.All(static replica => replica.IsReachable)
                && group.Replicas.Count(static replica => replica.Status!.IsServing) == 1),
            "every group has one serving leader, and all replicas answer");

        Assert.Equal(["gateway", "n1", "n2", "n3"], status.Silos.Select(silo => silo.Name));
    }

    private static string Text(InvocationReply reply) => Encoding.UTF8.GetString(reply.Body);
}
