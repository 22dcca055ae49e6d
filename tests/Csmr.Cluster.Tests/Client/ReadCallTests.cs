using Csmr.Client;

namespace Csmr.Cluster.Tests.Client;

/// <summary>A call that only reads has changed nothing: it is never said that it may have been executed, and whoever follows a value goes on.</summary>
public sealed class ReadCallTests : IAsyncDisposable
{
    private static readonly CallOptions Short = new() { Timeout = TimeSpan.FromMilliseconds(60) };

    private readonly FakeProxy _proxy = new();
    private readonly CsmrClient _client;

    public ReadCallTests() => _client = new CsmrClient(_proxy, TimeSpan.FromSeconds(20), TimeProvider.System);

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Read_WithoutAnAnswer_IsNotOfUnknownOutcome(bool isSession)
    {
        _proxy.Description = """{"operations":[{"name":"look","access":"read","steps":[{}]},{"name":"find","access":"update","steps":[{},{}]},{"name":"who","access":"update","changesNothing":true,"steps":[{},{}]}]}""";
        var caller = isSession ? (ICsmrCaller)_client.NewSession() : _client;
        await caller.InvokeAsync("look");
        foreach (var failure in new Func<InvocationRequest, Task<InvocationReply>>[]
        {
            static _ => new TaskCompletionSource<InvocationReply>().Task,
            static _ => throw new IOException("gone"),
            static _ => Task.FromResult(FakeProxy.Failed(CallStatus.OutcomeUnknown, Certainty.Unknown)),
        })
        {
            _proxy.Otherwise = failure;
            foreach (var call in new[] { () => caller.InvokeAsync("look", null, Short), () => caller.InvokeAsync("who", null, Short), () => (Task)caller.Service<IKeyValueStore>().GetAsync("a", Short) })
            {
                var thrown = await Assert.ThrowsAsync<CsmrUnavailableException>(call);
                Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (thrown.Status, thrown.Certainty));
            }

            // It has the name of one that only looks, and is made of several steps here.
            await Assert.ThrowsAsync<CsmrOutcomeUnknownException>(() => caller.Service<IRegistry>().FindAsync("a", Short));
        }
    }

    [Fact]
    public async Task Update_WithTheNameOfAnotherServicesRead_IsOfUnknownOutcome()
    {
        _proxy.Description = """
            {"operations":[
              {"name":"look","service":"shelf","access":"read","steps":[{}]},
              {"name":"look","service":"counted","needsService":true,"access":"update","steps":[{}]}]}
            """;
        await _client.InvokeAsync("look");
        _proxy.Otherwise = static _ => throw new IOException("gone");

        await Assert.ThrowsAsync<CsmrUnavailableException>(() => _client.InvokeAsync("look", null, Short with { Service = "shelf" }));
        await Assert.ThrowsAsync<CsmrUnavailableException>(() => _client.InvokeAsync("shelf.look", null, Short));
        await Assert.ThrowsAsync<CsmrOutcomeUnknownException>(() => _client.InvokeAsync("look", null, Short with { Service = "counted" }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Follow_TheClusterIsAway_GoesOnUntilItsTokenIsCancelled(bool isSession)
    {
        var caller = isSession ? (ICsmrCaller)_client.NewSession() : _client;
        _proxy.Script.Enqueue(static _ => throw new IOException("gone"));
        _proxy.Script.Enqueue(static _ => Task.FromResult(FakeProxy.Failed(CallStatus.Unavailable, Certainty.NotDone)));
        _proxy.Script.Enqueue(static _ => Task.FromResult(FakeProxy.Failed(CallStatus.OutcomeUnknown, Certainty.Unknown)));
        using var enough = new CancellationTokenSource();
        var seen = 0;
        await Assert.ThrowsAsync<CsmrCanceledException>(async () =>
        {
            await foreach (var answer in caller.FollowAsync("get", new { key = "a" }, Short, enough.Token))
            {
                Assert.Equal(++seen, answer.Result.GetInt32());
                _proxy.Script.Enqueue(static _ => throw new TimeoutException("no answer"));
                if (seen == 3)
                {
                    _proxy.Otherwise = static _ => throw new IOException("gone for long");
                    enough.CancelAfter(TimeSpan.FromMilliseconds(300));
                }
            }
        });
        Assert.Equal(3, seen);
    }

    [Fact]
    public async Task Follow_ThatCannotBe_Ends()
    {
        _proxy.Otherwise = static _ => Task.FromResult(FakeProxy.Failed(CallStatus.UnknownOperation, Certainty.NotDone));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(async () => await _client.FollowAsync("nosuch").GetAsyncEnumerator().MoveNextAsync());
        _proxy.Otherwise = static _ => throw new ObjectDisposedException("client");
        await Assert.ThrowsAnyAsync<CsmrException>(async () => await _client.FollowAsync("get").GetAsyncEnumerator().MoveNextAsync());
    }
}
