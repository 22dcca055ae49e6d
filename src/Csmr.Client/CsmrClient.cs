using System.Text.Json;
using Csmr.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Csmr.Client;

/// <summary>
/// Calls the operations of a composition through Orleans. Thread-safe. If an answer is lost, the client retries the call within its time, and the cluster executes it
/// once. To repeat a call after that time, or after a restart, give it an <see cref="CallOptions.IdempotencyKey"/>.
/// </summary>
public sealed partial class CsmrClient : ICsmrCaller, IClosingCaller, IClusterCaller, IHealthCaller, IAsyncDisposable, IDisposable
{
    private readonly OrleansTransport _transport;
    private readonly ClientHost? _host;
    private readonly TimeSpan _closeTimeout;
    private int _isDisposed;

    /// <summary>
    /// Creates a client from an existing cluster client: in a silo, or in an application that has its own. The cluster client can be connected later. Until then, calls
    /// throw a <see cref="CsmrUnavailableException"/>.
    /// </summary>
    /// <param name="cluster">The cluster client. The caller disposes of it.</param>
    /// <param name="timeout">How long a call waits for its answer by default; 10 s if null.</param>
    public CsmrClient(IClusterClient cluster, TimeSpan? timeout = null)
        : this(cluster, new CsmrClientOptions { ClusterId = "", Timeout = timeout ?? CsmrClientOptions.TimeoutDefault }, host: null)
    {
    }

    internal CsmrClient(IProxyGrain proxy, TimeSpan timeout, TimeProvider time)
        : this(_ => proxy, timeout, time, RetryOptions.Default)
    {
    }

    internal CsmrClient(Func<long, IProxyGrain> find, TimeSpan timeout, TimeProvider time, RetryOptions retries)
    {
        (Timeout, _transport) = (timeout, new OrleansTransport(find, null, null));
        Caller = new RetryingCaller(_transport, timeout, retries, time);
    }

    private CsmrClient(IClusterClient cluster, CsmrClientOptions options, ClientHost? host, FirstConnection? first = null)
        : this(() => cluster, (cluster ?? throw new ArgumentNullException(nameof(cluster))).ServiceProvider, options, host, first)
    {
    }

    /// <summary>Creates a client that needs its cluster client only after the first connection.</summary>
    internal CsmrClient(
        Func<IClusterClient> cluster, IServiceProvider services, CsmrClientOptions options, ClientHost? host, FirstConnection? first)
    {
        (Timeout, _closeTimeout, _host) = (options.Timeout, options.CloseTimeout, host);
        Log = services.GetService<ILoggerFactory>()?.CreateLogger<CsmrClient>();
        _transport = new OrleansTransport(key => cluster().GetGrain<IProxyGrain>(key), cluster, host?.Connections) { First = first };
        Caller = new RetryingCaller(_transport, Timeout, new RetryOptions { TryTimeout = options.TryTimeout }, TimeProvider.System)
        {
            Format = JsonArguments.CreateFormat(options.ConfigureJson),
        };
    }

    /// <summary>How long a call waits for its answer, if it has no time-out of its own.</summary>
    public TimeSpan Timeout { get; }

    /// <summary>Makes the calls of the client and of its sessions.</summary>
    internal RetryingCaller Caller { get; }

    /// <summary>Receives events that no caller sees; null if there is no log.</summary>
    internal ILogger? Log { get; }

    /// <inheritdoc/>
    public JsonSerializerOptions SerializerOptions => Caller.Format;

    /// <inheritdoc/>
    TimeProvider IClusterCaller.Time => Caller.Time;

    /// <inheritdoc/>
    ClusterOperations IClusterCaller.Operations => Caller.Operations;

    /// <inheritdoc/>
    bool IClosingCaller.IsSession => false;

    /// <inheritdoc/>
    CancellationToken IClosingCaller.Closing => Caller.Closing;

    /// <inheritdoc/>
    PendingCalls IClosingCaller.Work => Caller.Work;

    /// <summary>Connects to a cluster. If no silo answers, it retries for about three minutes.</summary>
    /// <param name="options">The addresses and the name of the cluster.</param>
    /// <param name="cancellationToken">Cancels the attempts.</param>
    /// <returns>The client, to be disposed of.</returns>
    /// <exception cref="InvalidOperationException">The options do not tell how to find the cluster.</exception>
    /// <exception cref="CsmrUnavailableException">No silo was reached.</exception>
    /// <exception cref="CsmrCanceledException">The token was cancelled before a silo was reached. The message contains the reason of the last failure.</exception>
    public static async Task<CsmrClient> ConnectAsync(CsmrClientOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var host = new ClientHost(options, isPatient: false);
        await host.ConnectAsync(cancellationToken).ConfigureAwait(false);
        var client = new CsmrClient(host.Cluster, options, host);
        client.Caller.Cluster.Learn();
        return client;
    }

    /// <summary>Creates a client from an existing cluster client, as the constructor does, with a JSON format of its own.</summary>
    /// <param name="cluster">The cluster client. The caller disposes of it.</param>
    /// <param name="configureJson">As <see cref="CsmrClientOptions.ConfigureJson"/>.</param>
    /// <param name="timeout">How long a call waits for its answer by default; 10 s if null.</param>
    /// <returns>The client.</returns>
    public static CsmrClient Create(IClusterClient cluster, Action<JsonSerializerOptions> configureJson, TimeSpan? timeout = null) => new(
        cluster,
        new CsmrClientOptions { ClusterId = "", Timeout = timeout ?? CsmrClientOptions.TimeoutDefault, ConfigureJson = configureJson },
        host: null);

    /// <summary>Creates a client that connects in the background. It tries until it closes, and its calls wait for the connection.</summary>
    /// <param name="options">The addresses and the name of the cluster.</param>
    /// <returns>The client, to be disposed of.</returns>
    /// <exception cref="InvalidOperationException">The options are invalid.</exception>
    internal static CsmrClient Start(CsmrClientOptions options)
    {
        var host = new ClientHost(options, isPatient: true);
        return new CsmrClient(host.Cluster, options, host, new FirstConnection(host.ConnectInBackgroundAsync(), () => host.Reason));
    }

    /// <inheritdoc/>
    public Task<CallResult> InvokeAsync(string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default) =>
        Caller.InvokeAsync(operation, arguments, options, session: null, cancellationToken);

    /// <summary>Returns the operations of the composition, as <c>GET /v1/operations</c> shows them.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A JSON object.</returns>
    public async Task<JsonElement> DescribeAsync(CancellationToken cancellationToken = default)
    {
        await (_transport.First?.WaitAsync(Timeout, Caller.Time, cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
        return JsonElement.Parse(await _transport.DescribeAsync().WaitAsync(Timeout, Caller.Time, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Starts a session. It is the owner of the locks that it takes. It also retries its calls while the cluster is away or overloaded.</summary>
    /// <param name="options">The session's options; null for the defaults.</param>
    /// <returns>The session.</returns>
    /// <exception cref="InvalidOperationException">The options are invalid.</exception>
    public CsmrSession NewSession(CsmrSessionOptions? options = null) => new(this, options ?? new CsmrSessionOptions());

    /// <inheritdoc/>
    ICsmrCaller ICsmrCaller.NewSession() => NewSession();

    /// <inheritdoc/>
    async Task<string[]> IHealthCaller.FindGroupsWithoutLeaderAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var sent = _transport.Send(new ClientCall(InvocationRequest.HealthOperation, JsonArguments.Write(null), CallOptions.None), wait);
        await ((Task)sent.Answer).WaitAsync(wait, Caller.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        var attempt = sent.Answer.IsCompleted ? await sent.Answer.ConfigureAwait(false) : Attempt.Lost(new TimeoutException("The time is over."));
        if (attempt.Failure?.Cause is { } cause)
        {
            sent.AvoidGateway();
            throw new CsmrUnavailableException(_transport.First is { IsThere: false } ? cause.Message : $"No gateway of the cluster answers. {cause.Message}", cause);
        }

        // A refusal also shows that a gateway is there.
        return attempt.Result?.ResultAs<string[]>() ?? [];
    }

    /// <summary>Ends all open calls and disconnects. If the client uses an application's cluster client, it does nothing.</summary>
    /// <returns>Completes when the client is disconnected.</returns>
    public async ValueTask DisposeAsync()
    {
        if (_host is not null && Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            await Caller.CloseAsync(_closeTimeout, _transport.Waits.EndAllAsync).ConfigureAwait(false);
            _host.Connections.EndAll();
            await _host.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Does the same as <see cref="DisposeAsync"/>, for a container that is not disposed of asynchronously.</summary>
#pragma warning disable VSTHRD002 // Nothing in DisposeAsync needs the caller's thread.
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
#pragma warning restore VSTHRD002

    /// <inheritdoc/>
    void IClosingCaller.ReportAbandoned(string key, long leaseSeconds)
    {
        if (Log is { } log)
        {
            LogAbandoned(log, key, leaseSeconds);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The program has no reference to the lease of '{Key}' any more and did not dispose of it. The lease is not renewed and ends within {Seconds} s.")]
    private static partial void LogAbandoned(ILogger log, string key, long seconds);
}
