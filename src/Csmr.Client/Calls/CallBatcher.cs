namespace Csmr.Client;

/// <summary>
/// Sends the calls of a client. Calls that start at about the same time share one message, because a message costs more than its content.
/// No call waits for later calls, and no answer waits for a slower one (see <see cref="IAnswerObserver"/>).
/// </summary>
/// <param name="proxy">The grain that receives the calls.</param>
/// <param name="createReference">Creates a reference with which silos can call this client.</param>
internal sealed class CallBatcher(IProxyGrain proxy, Func<IAnswerObserver, IAnswerObserver> createReference) : IAnswerObserver
{
    // Below this number, batching gains nothing (measured in docs/inside/performance.md).
    private const int FewCalls = 6;
    private const int CallsMax = 256;
    private const int BytesMax = 1 << 20;

    private static readonly TimeSpan OvertakenMax = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly List<SentCall> _gathered = [];
    private readonly Dictionary<long, ArraySegment<SentCall>> _batches = [];
    private IAnswerObserver? _self;
    private long _lastBatch;
    private int _messages;

    // The last batches had few calls: the next calls are sent at once, each in its own message.
    private bool _isQuiet = true;

    /// <summary>The grain that receives the calls.</summary>
    public IProxyGrain Proxy => proxy;

    /// <summary>Sends a call once.</summary>
    /// <param name="request">The call.</param>
    /// <returns>The answer. If it throws, the outcome is unknown.</returns>
    public Task<InvocationReply> SendAsync(InvocationRequest request)
    {
        if (request.WaitWhile is not null)
        {
            // The message of a waiting call is open for the whole wait. It does not show how busy this client is.
            return SendWaitingAsync(request);
        }

        SentCall? call = null;
        lock (_lock)
        {
            if (!_isQuiet || _messages >= FewCalls)
            {
                call = new SentCall(request);
                _gathered.Add(call);
                if (_gathered.Count > 1)
                {
                    return call.Task;
                }
            }
            else
            {
                _messages++;
            }
        }

        if (call is null)
        {
            return SendOneAsync(request);
        }

        // Queued behind the callers that continue now: answers arrive together, so the next calls start together.
        ThreadPool.UnsafeQueueUserWorkItem(static batcher => batcher.SendGathered(), this, preferLocal: false);
        return call.Task;
    }

    /// <inheritdoc/>
    public void Take(long batch, byte[] replies)
    {
        ArraySegment<SentCall> calls;
        lock (_lock)
        {
            // Empty if the batch was given up.
            calls = _batches.GetValueOrDefault(batch);
        }

        if (calls.Count > 0)
        {
            CompleteCalls(calls, replies);
        }
    }

    private async Task<InvocationReply> SendWaitingAsync(InvocationRequest request) => await proxy.InvokeAsync(request).ConfigureAwait(false);

    private void SendGathered()
    {
        SentCall[] calls;
        lock (_lock)
        {
            calls = [.. _gathered];
            _gathered.Clear();
            _isQuiet = calls.Length <= FewCalls;
        }

        for (var first = 0; first < calls.Length;)
        {
            var (count, bytes) = (0, 0);
            while (first + count < calls.Length && count < CallsMax && (count == 0 || bytes + calls[first + count].Bytes <= BytesMax))
            {
                bytes += calls[first + count].Bytes;
                count++;
            }

            _ = SendAllAsync(new ArraySegment<SentCall>(calls, first, count));
            first += count;
        }
    }

    /// <summary>Sends a call in its own message. The caller has counted the message.</summary>
    private async Task<InvocationReply> SendOneAsync(InvocationRequest request)
    {
        try
        {
            return await proxy.InvokeAsync(request).ConfigureAwait(false);
        }
        finally
        {
            lock (_lock)
            {
                _messages--;
            }
        }
    }

    private async Task SendAllAsync(ArraySegment<SentCall> calls)
    {
        long batch;
        lock (_lock)
        {
            _messages++;
            batch = ++_lastBatch;
            _batches.Add(batch, calls);
        }

        Exception? cause = null;
        try
        {
            _self ??= createReference(this);
            InvocationRequest[] requests = [.. calls.Select(static call => call.Request)];
            BatchTraces.Attach(requests);
            CompleteCalls(calls, await proxy.InvokeAllAsync(CallBundle.PackRequests(requests), batch, _self).ConfigureAwait(false));

            // The remaining calls were answered by an earlier message, which may arrive after this one.
            await Task.WhenAll(calls.Select(static call => call.Task)).WaitAsync(OvertakenMax).ConfigureAwait(false);
        }
        catch (Exception thrown)
        {
            cause = thrown;
        }

        lock (_lock)
        {
            _messages--;
            _batches.Remove(batch);
        }

        if (cause is not null)
        {
            foreach (var call in calls)
            {
                call.TrySetException(cause);
            }
        }
    }

    private static void CompleteCalls(ArraySegment<SentCall> calls, byte[] replies)
    {
        foreach (var (position, reply) in CallBundle.ReadReplies(replies))
        {
            calls[position].TrySetResult(reply);
        }
    }

    /// <summary>A call without an answer.</summary>
    private sealed class SentCall(InvocationRequest request) : TaskCompletionSource<InvocationReply>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public InvocationRequest Request { get; } = request;

        public int Bytes => Request.Arguments.Length;
    }
}
