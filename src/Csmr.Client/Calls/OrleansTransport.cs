using System.Diagnostics;

namespace Csmr.Client;

/// <summary>Sends the attempts of calls to the proxy grain of a gateway. Thread-safe.</summary>
/// <param name="find">Finds the proxy grain with a key. An application's own cluster client may have none before it is connected.</param>
/// <param name="references">Creates references with which silos can call this client; null if they cannot.</param>
/// <param name="connections">Watches the connections; null if the application owns the cluster client.</param>
internal sealed class OrleansTransport(Func<long, IProxyGrain> find, Func<IGrainFactory>? references, ConnectionWatch? connections)
    : ICallTransport
{
    private const string NoConnection = "There is no connection to the cluster.";

    // Orleans sends all messages for one grain over one gateway, and picks the next gateway for the next grain. So another key leads away from a bad gateway.
    private const int KeyCount = 16;

    private static readonly TimeSpan ConnectMax = TimeSpan.FromSeconds(10);

    private readonly CallBatcher?[] _batchers = new CallBatcher?[KeyCount];
    private readonly Lock _lock = new();
    private Task _connecting = Task.CompletedTask;
    private int _key;

    /// <summary>The first connection, if the client connects in the background.</summary>
    public FirstConnection? First { get; init; }

    /// <summary>The calls that wait for a change.</summary>
    public WaitingCalls Waits { get; } = new(references);

    /// <inheritdoc/>
    public bool ConnectsInBackground => First is not null;

    /// <inheritdoc/>
    public long Connection => connections?.Opened ?? 0;

    /// <inheritdoc/>
    public async Task<byte[]> DescribeAsync() =>
        First is { IsThere: false } ? throw new IOException(First.Reason) : await find(Volatile.Read(ref _key)).DescribeAsync().ConfigureAwait(false);

    /// <inheritdoc/>
    public ISentCall Send(ClientCall call, TimeSpan given)
    {
        var sent = new SentCall(this, Volatile.Read(ref _key));
        sent.Answer = SendAsync(sent, call, given);
        return sent;
    }

    private static InvocationRequest CreateRequest(ClientCall call, TimeSpan given) => new()
    {
        Operation = call.Operation,
        Service = call.Options.Service,
        Arguments = call.Arguments,
        IdempotencyKey = call.Key,
        Session = call.Session?.Text ?? (call.Sequence > 0 ? InvocationRequest.NumberedKey : null),
        Sequence = call.Sequence,
        AcknowledgedBelow = call.Session?.AcknowledgedBelow() ?? 0,
        ExpiresAtMs = call.ExpiresAtMs,
        TimeoutMs = ToMilliseconds(given),
        IsExplained = call.Options.IsExplained,
        AgeMsMax = call.Options.AgeMax is { } age ? ToMilliseconds(age) : 0,
        WaitWhile = call.Options.WaitWhile,
        TraceParent = ClientTelemetry.Parent,
        Worker = call.Options.Worker,
    };

    private static int ToMilliseconds(TimeSpan time) => (int)Math.Clamp(time.TotalMilliseconds, 1, int.MaxValue);

    private async Task<Attempt> SendAsync(SentCall sent, ClientCall call, TimeSpan given)
    {
        CallBatcher calls;
        InvocationRequest request;
        try
        {
            calls = Find(sent.Key);
            if (connections is { IsConnected: false })
            {
                var begun = Stopwatch.GetTimestamp();
                await ConnectAsync(calls.Proxy).ConfigureAwait(false);
                given = TimeSpan.FromTicks(Math.Max((given - Stopwatch.GetElapsedTime(begun)).Ticks, given.Ticks / 4));
            }

            request = CreateRequest(call, given);
            request = call.IsWaiting ? Waits.Begin(request, calls.Proxy) : request;
            sent.Wait = request.Wait;
        }
        catch (Exception cause)
        {
            return Attempt.NotSent(call, cause);
        }

        if (!sent.TryBegin())
        {
            Waits.End(request.Wait, isAnswered: true);
            return Attempt.NotSent(call, new IOException(NoConnection));
        }

        var (end, sentAt) = (connections?.Next, Stopwatch.GetTimestamp());
        var answer = calls.SendAsync(request);
        while (true)
        {
            await ((Task)answer).WaitAsync(end?.Token ?? default).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (answer.IsCompleted || end!.Covers(sentAt))
            {
                break;
            }

            // Another connection has ended.
            end = end.Next;
        }

        Waits.End(request.Wait, answer.IsCompletedSuccessfully);
        return answer.IsCompleted
            ? await ReadAsync(answer).ConfigureAwait(false)
            : Attempt.Lost(new IOException("The connection to the cluster has ended.")) with { Later = ReadAsync(answer) };
    }

    /// <summary>
    /// Orleans connects when it has a message, and cannot take a message back. So a harmless one goes first, for all calls together. A call that waits for it is surely not sent.
    /// </summary>
    private async Task ConnectAsync(IProxyGrain proxy)
    {
        Task connecting;
        lock (_lock)
        {
            connecting = _connecting = _connecting.IsCompleted ? proxy.DescribeAsync() : _connecting;
        }

        try
        {
            await connecting.WaitAsync(ConnectMax).ConfigureAwait(false);
        }
        catch (Exception cause)
        {
            lock (_lock)
            {
                _connecting = _connecting == connecting ? Task.CompletedTask : _connecting;
            }

            connecting.Ignore();
            throw new IOException(NoConnection, cause);
        }
    }

    private static async Task<Attempt> ReadAsync(Task<InvocationReply> answer)
    {
        InvocationReply reply;
        try
        {
            reply = await answer.ConfigureAwait(false);
        }
        catch (Exception cause)
        {
            return Attempt.Lost(cause);
        }

        return reply.ToAttempt();
    }

    private CallBatcher Find(int key)
    {
        if (First is { IsThere: false })
        {
            throw new IOException(First.Reason);
        }

        // A call over a connection that has ended would get no answer.
        return connections is { HasOnlyEnded: true } ? throw new IOException(NoConnection) : _batchers[key] ?? Create(key);
    }

    private CallBatcher Create(int key) => LazyInitializer.EnsureInitialized(
        ref _batchers[key],
        () => new CallBatcher(find(key), observer => references?.Invoke().CreateObjectReference<IAnswerObserver>(observer) ?? observer));

    private sealed class SentCall(OrleansTransport transport, int key) : ISentCall
    {
        private const int Sent = 1;
        private const int HeldBack = 2;

        private int _state;

        public int Key => key;

        public long Wait { get; set; }

        public Task<Attempt> Answer { get; set; } = null!;

        // Many calls may fail at one gateway together. Only the first of them moves on.
        public void AvoidGateway() => Interlocked.CompareExchange(ref transport._key, (key + 1) % KeyCount, key);

        public bool TryBegin() => Interlocked.CompareExchange(ref _state, Sent, 0) == 0;

        public bool GiveUp()
        {
            var isSent = Interlocked.CompareExchange(ref _state, HeldBack, 0) == Sent;
            transport.Waits.End(Wait, isAnswered: !isSent);
            return isSent;
        }
    }
}
