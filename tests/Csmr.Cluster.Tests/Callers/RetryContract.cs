using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Cluster.Tests.Client;
using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>How every client retries: the same failures, over each transport. The two gateways stand for one cluster.</summary>
public abstract class RetryContract
{
    private const string Description = """{"operations":[{"name":"get","access":"read","steps":[{}]}]}""";

    private static readonly CallOptions Waiting = new() { WaitWhile = AnswerTag.None, Timeout = TimeSpan.FromMinutes(1) };

    private protected static TimeSpan Timeout { get; } = TimeSpan.FromMinutes(1);

    private protected FakeProxy First { get; } = new() { Description = Description };

    private protected FakeProxy Second { get; } = new() { Description = Description };

    /// <summary>A client that sends a further attempt only after a failure, also on a busy machine.</summary>
    private ICsmrCaller Client => Patient.Client;

    private (ICsmrCaller Client, RetryingCaller Caller) Patient => field.Client is null ? field = Connect(Timeout) : field;

    private ICsmrCaller Hasty => Connect(TimeSpan.FromMilliseconds(100)).Client;

    private InvocationRequest[] Requests => [.. First.Requests, .. Second.Requests];

    [Theory]
    [InlineData("get", false)]
    [InlineData("put", false)]
    [InlineData("put", true)]
    public async Task Call_AtAFrozenGateway_GoesToTheNextOne(string operation, bool isSession)
    {
        First.Otherwise = static _ => new TaskCompletionSource<InvocationReply>().Task;
        await (isSession ? Hasty.NewSession() : Hasty).InvokeAsync(operation);

        // Each attempt of a read is executed anew.
        Assert.InRange(Second.Executions, 1, operation == "put" ? 1 : Second.Requests.Count);
    }

    [Theory]
    [InlineData("get")]
    [InlineData("put")]
    public async Task Call_AtAGatewayThatIsCutOff_GoesToTheNextOne(string operation)
    {
        First.Otherwise = static _ => Task.FromResult(FakeProxy.Failed(CallStatus.Unavailable, Certainty.NotDone, retryAfterMs: 1000));
        await Client.InvokeAsync(operation);
        Assert.Equal(1, Second.Executions);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("order-ä 21601")]
    public async Task Write_WhoseAnswerIsLost_IsExecutedOnce(string? key)
    {
        First.Otherwise = request =>
        {
            Second.Execute(request);
            return Task.FromResult(FakeProxy.Failed(CallStatus.OutcomeUnknown, Certainty.Unknown));
        };
        var answer = await Client.InvokeAsync("put", null, new CallOptions { IdempotencyKey = key });
        Assert.Equal((1, true), (Second.Executions, answer.IsReplayed));
    }

    /// <summary>Each attempt is answered only after the next one was sent.</summary>
    [Theory]
    [InlineData("get")]
    [InlineData("put")]
    public async Task Answer_ThatComesAfterItsAttemptsTime_Counts(string operation)
    {
        Action? answerEarlier = null;
        First.Otherwise = Second.Otherwise = request =>
        {
            var answer = new TaskCompletionSource<InvocationReply>(TaskCreationOptions.RunContinuationsAsynchronously);
            Interlocked.Exchange(ref answerEarlier, () => answer.SetResult(Second.Execute(request)))?.Invoke();
            return answer.Task;
        };
        await Hasty.InvokeAsync(operation);
        Assert.True(Requests.Max(static request => request.TimeoutMs) >= 2 * Requests.Min(static request => request.TimeoutMs), "The next attempt gets twice the time.");
    }

    [Fact]
    public async Task Write_ThatIsLostAndThenTurnedAway_IsNeverCalledNotDone()
    {
        First.Script.Enqueue(static _ => Task.FromResult(FakeProxy.Failed(CallStatus.OutcomeUnknown, Certainty.Unknown)));
        First.Otherwise = Second.Otherwise = static _ => Task.FromResult(FakeProxy.Failed(CallStatus.InvalidArgument, Certainty.NotDone));
        Assert.Equal(Certainty.Unknown, (await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Client.InvokeAsync("put"))).Certainty);
    }

    [Theory]
    [InlineData(Certainty.Done)]
    [InlineData(Certainty.Unknown)]
    public async Task Retry_ThatIsSuperseded_SaysWhatTheClusterKnows(Certainty certainty)
    {
        First.Script.Enqueue(static _ => Task.FromResult(FakeProxy.Failed(CallStatus.OutcomeUnknown, Certainty.Unknown)));
        First.Otherwise = Second.Otherwise = _ => Task.FromResult(FakeProxy.Failed(CallStatus.Expired, certainty) with { Code = "superseded" });
        var failure = await Assert.ThrowsAsync<CsmrOutcomeUnknownException>(() => Client.InvokeAsync("put"));
        Assert.Equal((certainty, "superseded"), (failure.Certainty, failure.Code));
    }

    /// <summary>A gateway that stops answers its waiting calls at once.</summary>
    [Fact]
    public async Task WaitingWrite_WithAnEarlyUnwantedAnswer_WaitsOn_AsANewRequest()
    {
        await LearnAsync();
        First.Script.Enqueue(static _ => Task.FromResult(new InvocationReply { Status = CallStatus.Done, Certainty = Certainty.Done, Body = """{"result":null}"""u8.ToArray(), IsUnwanted = true }));
        First.Otherwise = request => Task.FromResult(Second.Execute(request));
        Assert.Equal(1, (await Client.InvokeAsync("put", null, Waiting)).ResultAs<int>());
        Assert.Equal([1L, 2L], Requests.Select(static request => request.Sequence).Distinct().Order());
    }

    [Fact]
    public async Task PlainWrite_AtAnOverloadedGroup_FailsAtOnce()
    {
        First.Otherwise = Second.Otherwise = static _ => Task.FromResult(FakeProxy.Failed(CallStatus.Overloaded, Certainty.NotDone, retryAfterMs: 200));
        var failure = await Assert.ThrowsAsync<CsmrUnavailableException>(() => Client.InvokeAsync("put"));
        Assert.Equal((Certainty.NotDone, "what to do", TimeSpan.FromMilliseconds(200)), (failure.Certainty, failure.Message.TrimEnd('.'), failure.RetryAfter));
    }

    [Fact]
    public async Task Writes_OneAfterTheOther_ShareANumberedKey_AndReadsHaveNone()
    {
        await LearnAsync();
        await Client.InvokeAsync("put");
        await Client.InvokeAsync("get");
        await Client.InvokeAsync("put");
        var puts = Requests.Where(static request => request.Operation == "put").ToArray();
        Assert.Single(puts.Select(static request => request.IdempotencyKey).Distinct());
        Assert.Equal([1L, 2L], puts.Select(static request => request.Sequence).Distinct().Order());
        Assert.All(Requests.Except(puts), static request => Assert.Null(request.IdempotencyKey));
    }

    /// <summary>Without an expiry, a full group keeps the answer for 90 s only.</summary>
    [Theory]
    [InlineData(60, false)]
    [InlineData(61, true)]
    public async Task CallWithAKey_ThatMayBeRepeatedForLong_HasAnExpiry(int seconds, bool hasExpiry)
    {
        await Client.InvokeAsync("put", null, new CallOptions { IdempotencyKey = "k", Timeout = TimeSpan.FromSeconds(seconds) });
        Assert.Equal(hasExpiry, Requests[0].ExpiresAtMs > DateTimeOffset.UtcNow.AddMinutes(50).ToUnixTimeMilliseconds());
    }

    /// <summary>A frozen gateway may execute an attempt at any later time. The group keeps the answer until the expiry.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task PlainWrite_HasOneExpiry_InAllAttempts(bool isDescribed)
    {
        await (isDescribed ? LearnAsync() : Task.CompletedTask);
        First.Description = Second.Description = isDescribed ? Description : "no description";

        // A client that gets no description may have moved on to the second gateway before its first attempt.
        var attempts = 0;
        First.Otherwise = Second.Otherwise = request => Task.FromResult(
            Interlocked.Increment(ref attempts) == 1
                ? FakeProxy.Failed(CallStatus.OutcomeUnknown, Certainty.Unknown)
                : Second.Execute(request));
        var before = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        await Client.InvokeAsync("put");
        Assert.True(Requests.Length > 1);
        var expiry = Assert.Single(Requests.Select(static request => request.ExpiresAtMs).Distinct());
        Assert.InRange(expiry, before, DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds());
    }

    /// <summary>After the first refusal the client goes by the group's time. If that does not help, it sends no expiry.</summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task PlainWrite_WhoseExpiryDoesNotFit_IsExecutedOnce(int refusals, bool hasExpiry)
    {
        await LearnAsync();
        var groupTimeMs = DateTimeOffset.UtcNow.AddHours(5).ToUnixTimeMilliseconds();
        var expired = FakeProxy.Failed(CallStatus.Expired, Certainty.Unknown) with { GroupTimeMs = groupTimeMs, MayStampAgain = true };
        var executed = new List<long>();
        First.Otherwise = Second.Otherwise = request =>
        {
            executed.AddRange(refusals-- > 0 ? [] : [request.ExpiresAtMs]);
            return Task.FromResult(executed.Count == 0 ? expired : Second.Execute(request));
        };
        await Client.InvokeAsync("put");
        Assert.Equal(hasExpiry, Assert.Single(executed) > groupTimeMs);
    }

    /// <summary>The gateway refuses an expiry that looks like seconds, or that is more than a day ahead.</summary>
    [Theory]
    [InlineData(1970)]
    [InlineData(2100)]
    public async Task PlainWrite_OfAClientWhoseClockIsWrongByYears_IsExecuted(int year)
    {
        Patient.Caller.GroupTimeMs = new DateTimeOffset(year, 1, 2, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        First.Otherwise = request => Task.FromResult(Second.Execute(request));
        await Client.InvokeAsync("put");
        Assert.Equal(1, Second.Executions);
    }

    private protected abstract (ICsmrCaller Client, RetryingCaller Caller) Connect(TimeSpan tryTimeout);

    private Task LearnAsync()
    {
        Patient.Caller.Cluster.Learn();
        return Until.TrueAsync(() => Patient.Caller.Cluster.IsDescribed, "the client knows the cluster");
    }
}

/// <summary>The client over Orleans keeps the contract.</summary>
public sealed class OrleansRetryTests : RetryContract
{
    /// <summary>A later repetition could find the first answer gone, and be executed again.</summary>
    [Fact]
    public async Task PlainWrite_WithoutAnAnswer_IsRepeatedForAMinuteAtMost()
    {
        var time = new SteppedTime();
        First.Otherwise = request =>
        {
            time.Advance(TimeSpan.FromMilliseconds(request.TimeoutMs));
            return Task.FromResult(FakeProxy.Failed(CallStatus.OutcomeUnknown, Certainty.Unknown));
        };
        await using var client = new CsmrClient(First, TimeSpan.FromHours(1), time);
        await Assert.ThrowsAsync<CsmrOutcomeUnknownException>(() => client.InvokeAsync("put"));
        Assert.Equal([3_000, 6_000, 12_000, 24_000, 15_000], First.Requests.Select(static request => request.TimeoutMs));
    }

    private protected override (ICsmrCaller Client, RetryingCaller Caller) Connect(TimeSpan tryTimeout)
    {
        var client = new CsmrClient(key => key % 2 == 0 ? First : Second, Timeout, TimeProvider.System, new RetryOptions { TryTimeout = tryTimeout });
        return (client, client.Caller);
    }
}

/// <summary>The client over REST keeps the contract.</summary>
public sealed class RestRetryTests : RetryContract, IAsyncLifetime
{
    private readonly List<CsmrRestClient> _clients = [];
    private RestHost[] _hosts = [];

    public async ValueTask InitializeAsync()
    {
        _hosts = [new RestHost { OtherInvoker = First }, new RestHost { OtherInvoker = Second }];
        foreach (var host in _hosts)
        {
            await host.InitializeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in _clients.Concat<IAsyncDisposable>(_hosts))
        {
            await part.DisposeAsync();
        }
    }

    private protected override (ICsmrCaller Client, RetryingCaller Caller) Connect(TimeSpan tryTimeout)
    {
        var addresses = string.Join(',', _hosts.Select(static host => host.Http.BaseAddress));
        _clients.Add(new CsmrRestClient(new CsmrRestClientOptions { Address = addresses, Timeout = Timeout, TryTimeout = tryTimeout }));
        return (_clients[^1], _clients[^1].Caller);
    }
}
