using System.Text.Json;

namespace Csmr.Client;

/// <summary>Makes the calls of a client and of its sessions, over any transport. Thread-safe.</summary>
#pragma warning disable CA1001 // The source has no timer, and leases refer to its token after the client has closed.
internal sealed class RetryingCaller
#pragma warning restore CA1001
{
    private readonly CancellationTokenSource _closing = new();
    private readonly RetryOptions _retries;
    private readonly TimeSpan _timeout;
    private long _groupsAheadMs;
    private volatile bool _isClosed;

    /// <summary>Creates a caller whose calls have the given time-out, unless they have their own.</summary>
    public RetryingCaller(ICallTransport transport, TimeSpan timeout, RetryOptions retries, TimeProvider time)
    {
        (Transport, _timeout, _retries, Time) = (transport, timeout, retries, time);
        Cluster = new KnownCluster(transport);
        Keys = new OwnKeys(Cluster);
        Operations = new ClusterOperations(transport.DescribeAsync, timeout, time);
    }

    public ICallTransport Transport { get; }

    public TimeProvider Time { get; }

    public KnownCluster Cluster { get; }

    public OwnKeys Keys { get; }

    public ClusterOperations Operations { get; }

    /// <summary>The format of the application's values.</summary>
    public JsonSerializerOptions Format { get; init; } = JsonArguments.Options;

    /// <summary>The calls that must end before the client closes.</summary>
    public PendingCalls Work { get; } = new();

    /// <summary>Cancelled when the client begins to close.</summary>
    public CancellationToken Closing => _closing.Token;

    /// <summary>
    /// The time of the groups, in milliseconds. It follows this machine's clock until a group reports a different time. If all replicas started with a wrong clock, their
    /// time can differ by days.
    /// </summary>
    public long GroupTimeMs
    {
        get => Time.GetUtcNow().ToUnixTimeMilliseconds() + Volatile.Read(ref _groupsAheadMs);
        set => Volatile.Write(ref _groupsAheadMs, value - Time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    /// <summary>Makes a call (<see cref="ICsmrCaller.InvokeAsync"/>), in a session or without one.</summary>
    public Task<CallResult> InvokeAsync(string operation, object? arguments, CallOptions? options, Session? session, CancellationToken cancellationToken)
    {
        var call = ClientTelemetry.IsOn ? MeasureAsync(operation, arguments, options, session, cancellationToken) : CallAsync(operation, arguments, options, session, cancellationToken);
        if (options?.OnLateAnswer is not null)
        {
            Work.Add(call);
        }

        return call;
    }

    /// <summary>Whether the client sends no further attempts of a call. A client that closes still gives locks and jobs back, but takes none.</summary>
    public bool Refuses(CallOptions options) => _isClosed || (_closing.IsCancellationRequested && options is { OnLateAnswer: not null, IdempotencyKey: null });

    /// <summary>Lets the open calls give back what they hold, and then sends no further ones.</summary>
    /// <param name="limit">The most time for giving back.</param>
    /// <param name="endWaits">Ends the calls that wait for a change; null if the transport cannot.</param>
    public async Task CloseAsync(TimeSpan limit, Func<Task>? endWaits = null)
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await (endWaits?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
        await Work.EndAsync(limit).ConfigureAwait(false);
        _isClosed = true;
    }

    private Task<CallResult> MeasureAsync(string operation, object? arguments, CallOptions? options, Session? session, CancellationToken cancellationToken) =>
        ClientTelemetry.MeasureAsync(operation, options, () => CallAsync(operation, arguments, options, session, cancellationToken));

    private Task<CallResult> CallAsync(string operation, object? arguments, CallOptions? options, Session? session, CancellationToken cancellationToken)
    {
        try
        {
            ArgumentException.ThrowIfNullOrEmpty(operation);
            if (session is not null && options?.IdempotencyKey is not null)
            {
                throw new ArgumentException("A session sets the ids of its calls itself. Do not give an idempotency key.", nameof(options));
            }

            var timeout = CallOptions.GetTimeout(options, _timeout);
            options ??= CallOptions.None;
            options.Validate();
            var json = EnumArguments.Write(operation, arguments, Format, options, out var enums);
            var call = new ClientCall(operation, json, options) { Key = options.IdempotencyKey, Session = session };
            return enums is null
                ? RunAsync(call, timeout, cancellationToken)
                : NameEnumsAndRunAsync(call, enums, timeout, cancellationToken);
        }
        catch (Exception problem)
        {
            return Task.FromException<CallResult>(problem);
        }
    }

    private async Task<CallResult> NameEnumsAndRunAsync(ClientCall call, IEnumArguments enums, TimeSpan timeout, CancellationToken stop)
    {
        var json = await enums.WriteAsync(call.Options, Operations, stop).ConfigureAwait(false);
        return await RunAsync(call with { Arguments = json }, timeout, stop).ConfigureAwait(false);
    }

    private Task<CallResult> RunAsync(ClientCall call, TimeSpan timeout, CancellationToken stop) =>
        new RetryingCall(this, call.Session?.Retries ?? _retries, call, timeout).RunAsync(stop);
}
