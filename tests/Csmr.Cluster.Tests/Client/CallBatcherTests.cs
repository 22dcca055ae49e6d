using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Csmr.Client;

namespace Csmr.Cluster.Tests.Client;

/// <summary>Calls that are made together go in one message, and are answered each for itself.</summary>
[Collection(AloneCollection.Name)]
public sealed class CallBatcherTests
{
    private const int Calls = 50;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly FakeProxy _proxy = new();

    [Fact]
    public async Task Invoke_ManyAtOnce_GoTogetherAndEachHasItsOwnAnswer()
    {
        _proxy.Otherwise = static async request =>
        {
            await Task.Yield();
            return Echo(request);
        };
        await using var client = new CsmrClient(_proxy, Limit, TimeProvider.System);

        // Each thread of the pool may take the first ones off before the others come: not in every round.
        for (var round = 0; _proxy.Batches.IsEmpty && round < 1000; round++)
        {
            var answers = await Task.WhenAll(Enumerable.Range(0, Calls).Select(call => client.InvokeAsync("put", new { key = call })));
            Assert.Equal(Enumerable.Range(0, Calls), answers.Select(static answer => answer.ResultAs<int>()));
        }

        Assert.NotEmpty(_proxy.Batches);
    }

    [Fact]
    public async Task Invoke_ManyAtOnce_NothingIsThrownInside()
    {
        var thrown = new ConcurrentQueue<string>();
        void Note(object? sender, FirstChanceExceptionEventArgs now)
        {
            if (now.Exception is InvalidOperationException && new StackTrace().ToString().Contains(nameof(CallBatcher), StringComparison.Ordinal))
            {
                thrown.Enqueue(now.Exception.Message);
            }
        }

        AppDomain.CurrentDomain.FirstChanceException += Note;
        try
        {
            await Invoke_ManyAtOnce_GoTogetherAndEachHasItsOwnAnswer();
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= Note;
        }

        Assert.Empty(thrown);
    }

    [Fact]
    public async Task Invoke_OneOfABatchTakesLong_TheOthersAreAnsweredMeanwhile()
    {
        await using var client = new CsmrClient(_proxy, Limit, TimeProvider.System);
        for (var round = 0; _proxy.Batches.IsEmpty && round < 1000; round++)
        {
            var slow = new TaskCompletionSource();
            _proxy.Otherwise = async request =>
            {
                await Task.Yield();
                var answer = Echo(request);
                await (answer.Body.AsSpan().SequenceEqual("""{"result":7}"""u8) ? slow.Task : Task.CompletedTask);
                return answer;
            };
            var calls = Enumerable.Range(0, Calls).Select(call => client.InvokeAsync("put", new { key = call })).ToArray();
            await Task.WhenAll(calls.Where(static (_, call) => call != 7)).WaitAsync(Limit, TestContext.Current.CancellationToken);
            Assert.False(calls[7].IsCompleted);
            slow.SetResult();
            Assert.Equal(7, (await calls[7]).ResultAs<int>());
        }

        Assert.NotEmpty(_proxy.Batches);
    }

    [Fact]
    public async Task Invoke_ABatchGetsNoAnswer_ItsCallsAreOfUnknownOutcome()
    {
        await FailAllAsync(new BrokenProxy(new IOException("gone")));
    }

    [Fact]
    public async Task Invoke_AnEarlyAnswerIsLost_ItsCallIsOfUnknownOutcome()
    {
        await FailAllAsync(new BrokenProxy(null));
    }

    [Fact]
    public async Task InvokeAll_TheClientCannotBeTold_TheBatchHasNoAnswer()
    {
        _proxy.Otherwise = static request => request.Operation == "slow" ? new TaskCompletionSource<InvocationReply>().Task : Task.FromResult(Echo(request));
        var requests = new[] { "fast", "slow" }.Select(static operation => new InvocationRequest { Operation = operation, Arguments = """{"key":1}"""u8.ToArray() });
        await Assert.ThrowsAsync<IOException>(() => _proxy.InvokeAllAsync(CallBundle.PackRequests([.. requests]), 1, new GoneObserver()).WaitAsync(Limit, TestContext.Current.CancellationToken));
        Assert.Empty(CallBundle.ReadReplies(await _proxy.InvokeAllAsync(CallBundle.PackRequests([]), 2, new GoneObserver())));
    }

    private static async Task FailAllAsync(BrokenProxy proxy)
    {
        // The pause is longer than a call's time, so each call has one attempt.
        await using var client = new CsmrClient(_ => proxy, TimeSpan.FromMinutes(2), TimeProvider.System, new RetryOptions { TryTimeout = Limit, PauseMin = TimeSpan.FromHours(1) });
        for (var round = 0; proxy.Failed.IsEmpty && round < 1000; round++)
        {
            foreach (var call in Enumerable.Range(0, Calls).Select(_ => client.InvokeAsync("put")).ToArray())
            {
                var thrown = await Assert.ThrowsAsync<CsmrOutcomeUnknownException>(() => call);
                Assert.Equal(proxy.Cause?.GetType() ?? typeof(TimeoutException), thrown.InnerException!.GetType());
            }
        }

        Assert.NotEmpty(proxy.Failed);
    }

    private static InvocationReply Echo(InvocationRequest request) => new()
    {
        Status = CallStatus.Done,
        Certainty = Certainty.Done,
        Body = [.. """{"result":"""u8, .. request.Arguments.AsSpan("""{"key":"""u8.Length)],
    };

    private sealed class GoneObserver : IAnswerObserver
    {
        public void Take(long batch, byte[] replies) => throw new IOException("gone");
    }

    /// <summary>Answers no call.</summary>
    /// <param name="cause">What comes of them; null where batches are said to be answered already.</param>
    private sealed class BrokenProxy(Exception? cause) : IProxyGrain
    {
        public Exception? Cause => cause;

        public ConcurrentQueue<int> Failed { get; } = new();

        public async Task<InvocationReply> InvokeAsync(InvocationRequest request)
        {
            await Task.Delay(1); // pause: so that others gather
            throw cause ?? new TimeoutException();
        }

        public Task<byte[]> InvokeAllAsync(byte[] requests, long batch, IAnswerObserver client)
        {
            Failed.Enqueue(CallBundle.ReadRequests(requests).Length);
            return cause is null ? Task.FromResult(CallBundle.PackReplies([])) : Task.FromException<byte[]>(cause);
        }

        public Task<byte[]> DescribeAsync() => throw new NotSupportedException();
    }
}
