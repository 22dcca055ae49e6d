using System.Diagnostics;

namespace Csmr.Client;

/// <summary>Sends calls and waits for their answers.</summary>
internal sealed class CallSender : IAsyncDisposable
{
    private const string NoConnection = "There is no connection to the cluster.";

    /// <summary>The time that the network may add to the server's time for a call.</summary>
    public static readonly TimeSpan Transit = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan SendMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan WaitSlice = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WaitPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan WaitEnd = TimeSpan.FromSeconds(1);

    private readonly Func<IProxyGrain> _find;
    private readonly IGrainFactory? _references;
    private readonly ConnectionWatch? _connections;
    private readonly TimeProvider _time;
    private readonly WaitingCalls _waits;
    private readonly ReadOnlyOperations _operations;
    private readonly CancellationTokenSource _closing = new();
    private CallBatcher? _calls;
    private volatile bool _isClosing;
    private volatile bool _isClosed;

    /// <summary>Creates a sender.</summary>
    /// <param name="find">Finds the grain that receives calls. An application's own cluster client may have none before it is connected.</param>
    /// <param name="references">Creates references with which silos can call this client; null if they cannot.</param>
    /// <param name="connections">Watches the connections; null if the application owns the cluster client.</param>
    /// <param name="time">The clock.</param>
    public CallSender(Func<IProxyGrain> find, IGrainFactory? references, ConnectionWatch? connections, TimeProvider time)
    {
        (_find, _references, _connections, _time) = (find, references, connections, time);
        _waits = new WaitingCalls(references);
        _operations = new ReadOnlyOperations(() => _find().DescribeAsync());
    }

    /// <summary>Whether an operation only reads. Such a call changed nothing, even if its answer is lost.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="options">The caller's options.</param>
    /// <returns>Whether it only reads.</returns>
    public bool IsRead(string operation, CallOptions? options) => _operations.IsRead(operation, options?.OnlyReads == true);

    /// <summary>How long closing may take (<see cref="CsmrClientOptions.CloseTimeout"/>).</summary>
    public TimeSpan CloseTimeout { get; init; } = CsmrClientOptions.CloseTimeoutDefault;

    /// <summary>The first connection, if the client connects in the background.</summary>
    public FirstConnection? First { get; init; }

    /// <summary>Cancelled when the client begins to close.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>The calls that must end before the client closes.</summary>
    public PendingCalls Work { get; } = new();

    /// <summary>Loads the list of operations that only read, in the background.</summary>
    public void Learn() => _operations.Learn(_connections?.Opened ?? 0);

    /// <summary>The operations that the composition offers.</summary>
    /// <param name="wait">The maximum wait for the first connection.</param>
    /// <param name="cancellationToken">Cancels that wait.</param>
    /// <returns>A JSON object as UTF-8 text.</returns>
    public async Task<byte[]> DescribeAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        await (First?.WaitAsync(wait, _time, Closing, cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
        return await _find().DescribeAsync().ConfigureAwait(false);
    }

    /// <summary>Sends a request and waits for the answer.</summary>
    /// <param name="request">The call.</param>
    /// <param name="wait">The maximum wait.</param>
    /// <param name="onLateAnswer">Handles an answer that arrives after the wait; null if it can be ignored.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The answer.</returns>
    /// <exception cref="NotSentException">The call was not sent. After any other exception except a cancellation, the outcome is unknown.</exception>
    public Task<InvocationReply> SendAsync(InvocationRequest request, TimeSpan wait, Func<CallResult, Task>? onLateAnswer, CancellationToken cancellationToken)
    {
        var call = First is not null ? SendWhenConnectedAsync(request, wait, onLateAnswer, cancellationToken) : SendAtOnceAsync(request, wait, onLateAnswer, cancellationToken);
        if (onLateAnswer is not null)
        {
            Work.Add(call);
        }

        return call;
    }

    /// <summary>Ends all open calls and sends no further ones.</summary>
    /// <returns>Completes when the silo knows that no call waits any more, or cannot be reached.</returns>
    public async ValueTask DisposeAsync()
    {
        // From here on, no new call may take a lock or a job: it could not be given back.
        _isClosing = true;
        await _closing.CancelAsync().ConfigureAwait(false);
        await _waits.EndAllAsync().ConfigureAwait(false);
        await Work.EndAsync(CloseTimeout).ConfigureAwait(false);
        _isClosed = true;
        _connections?.EndAll();
    }

    /// <summary>Sends a request, and does not wait for a connection if there is none (<see cref="SendAsync"/>).</summary>
    public Task<InvocationReply> SendAtOnceAsync(InvocationRequest request, TimeSpan wait, Func<CallResult, Task>? onLateAnswer, CancellationToken cancellationToken) =>
        request.WaitWhile is null ? SendOnceAsync(request, wait, onLateAnswer, cancellationToken) : SendWaitingAsync(request, wait, onLateAnswer, cancellationToken);

    /// <summary>Sends a request when there is a connection. A call that was not sent can be sent again.</summary>
    private async Task<InvocationReply> SendWhenConnectedAsync(InvocationRequest request, TimeSpan wait, Func<CallResult, Task>? onLateAnswer, CancellationToken cancellationToken)
    {
        // With less time, the answer would come too late, and the outcome would be unknown.
        var sending = SendMin < wait / 2 ? SendMin : wait / 2;
        var begun = _time.GetTimestamp();
        if (!First!.IsThere)
        {
            await First.WaitAsync(wait - sending, _time, Closing, cancellationToken).ConfigureAwait(false);
        }

        for (var left = wait - _time.GetElapsedTime(begun); ; left = wait - _time.GetElapsedTime(begun))
        {
            var given = Math.Min(request.TimeoutMs, CsmrClient.ToMilliseconds(LeaveTransit(left)));
            try
            {
                return await SendAtOnceAsync(given == request.TimeoutMs ? request : request with { TimeoutMs = given }, left, onLateAnswer, cancellationToken).ConfigureAwait(false);
            }
            catch (NotSentException) when (!_isClosing && !cancellationToken.IsCancellationRequested && wait - _time.GetElapsedTime(begun) > ConnectPause + sending)
            {
                using var either = CancellationTokenSource.CreateLinkedTokenSource(Closing, cancellationToken);
                await Task.Delay(ConnectPause, _time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static TimeSpan LeaveTransit(TimeSpan wait) => TimeSpan.FromTicks(Math.Max((wait - Transit).Ticks, wait.Ticks / 2));

    /// <summary>Sends a waiting call in slices of a few seconds. If a silo cannot reach its client, it then stops soon to take a lock for it.</summary>
    private async Task<InvocationReply> SendWaitingAsync(InvocationRequest request, TimeSpan wait, Func<CallResult, Task>? onLateAnswer, CancellationToken cancellationToken)
    {
        var begun = _time.GetTimestamp();
        var (named, isAnswered) = (request, false);
        try
        {
            named = _waits.Begin(request);
            InvocationReply? unwanted = null;
            while (true)
            {
                var left = wait - _time.GetElapsedTime(begun);
                if (unwanted is not null && left < WaitEnd)
                {
                    isAnswered = true;
                    return unwanted;
                }

                var given = TimeSpan.FromTicks(Math.Min(WaitSlice.Ticks, LeaveTransit(left).Ticks));
                var reply = await SendOnceAsync(
                    named with { TimeoutMs = CsmrClient.ToMilliseconds(given) }, given + Transit < left ? given + Transit : left, onLateAnswer, cancellationToken).ConfigureAwait(false);
                if (reply.IsUnwanted)
                {
                    unwanted = reply;
                }
                else if (reply.Status != CallStatus.Unavailable || wait - _time.GetElapsedTime(begun) < WaitEnd)
                {
                    isAnswered = true;
                    return reply.Status == CallStatus.Unavailable ? unwanted ?? reply : reply;
                }

                // A silo that is stopping does not accept waiting calls.
                await Task.Delay(WaitPause, _time, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            _waits.End(named, isAnswered);
        }
    }

    private async Task<InvocationReply> SendOnceAsync(InvocationRequest request, TimeSpan wait, Func<CallResult, Task>? onLateAnswer, CancellationToken cancellationToken)
    {
        var calls = Find(onLateAnswer is not null && request.IdempotencyKey is null);
        if (_connections is { HasOnlyEnded: true })
        {
            // The call would get no answer, and its outcome would be unknown.
            throw new NotSentException(new IOException(NoConnection));
        }

        Learn();
        var (end, opened, isConnected) = (_connections?.Next, _connections?.Opened ?? 0, _connections?.IsConnected ?? true);
        var (begun, sentAt) = (_time.GetTimestamp(), Stopwatch.GetTimestamp());
        var answer = calls.SendAsync(request);
        try
        {
            while (true)
            {
                var left = wait - _time.GetElapsedTime(begun);
                using var either = end is not null && cancellationToken.CanBeCanceled ? CancellationTokenSource.CreateLinkedTokenSource(end.Token, cancellationToken) : null;
                try
                {
                    return await answer.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, _time, either?.Token ?? end?.Token ?? cancellationToken).ConfigureAwait(false);
                }
                catch (OperationCanceledException) when (end?.Token.IsCancellationRequested == true && !cancellationToken.IsCancellationRequested && !answer.IsCompleted && !end.Covers(sentAt))
                {
                    // Another connection has ended.
                    end = end.Next;
                }
            }
        }
        catch (Exception ended) when (!answer.IsCompleted)
        {
            var late = HandleLateAnswerAsync(answer, onLateAnswer);
            if (onLateAnswer is not null)
            {
                Work.Add(late);
            }

            cancellationToken.ThrowIfCancellationRequested();
            if (end?.Token.IsCancellationRequested == true)
            {
                throw new IOException("The connection to the cluster has ended.", ended);
            }

            throw;
        }
        catch when (answer.IsCompletedSuccessfully)
        {
            // The answer arrived at the last moment. It may contain a lock or a job.
            return await answer.ConfigureAwait(false);
        }
        catch (Exception cause) when (!isConnected && _connections!.Opened == opened)
        {
            // Orleans gave the message up, and there was no connection in the whole time.
            throw new NotSentException(new IOException(NoConnection, cause));
        }
    }

    private CallBatcher Find(bool mayTake)
    {
        try
        {
            ObjectDisposedException.ThrowIf(_isClosed || (_isClosing && mayTake), typeof(CsmrClient));
            return _calls ?? LazyInitializer.EnsureInitialized(
                ref _calls, () => new CallBatcher(_find(), observer => _references?.CreateObjectReference<IAnswerObserver>(observer) ?? observer));
        }
        catch (Exception cause)
        {
            throw new NotSentException(cause);
        }
    }

    private static async Task HandleLateAnswerAsync(Task<InvocationReply> answer, Func<CallResult, Task>? take)
    {
        // No caller waits any more. A failure is observed here, so that it is not reported as unobserved.
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (take is not null && answer.IsCompletedSuccessfully && await answer.ConfigureAwait(false) is { Status: CallStatus.Done, IsUnwanted: false } reply)
        {
            await take(reply.ToResult()).ConfigureAwait(false);
        }
    }
}
