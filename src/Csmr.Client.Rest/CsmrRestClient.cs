using System.Text.Json;
using Csmr.Client.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Client.Rest;

/// <summary>
/// Calls the operations of a composition over REST. Thread-safe: make one client for the whole application. If an answer is lost, the client retries the call within its
/// time, and the cluster executes it once. To repeat a call after that time, or after a restart, give it an <see cref="CallOptions.IdempotencyKey"/>.
/// </summary>
public sealed partial class CsmrRestClient : ICsmrCaller, IClosingCaller, IClusterCaller, IHealthCaller, IAsyncDisposable, IDisposable
{
    private readonly CsmrRestClientOptions _options;
    private readonly RetryOptions _retries;
    private readonly Gateways _gateways;
    private readonly HttpClient? _own;
    private readonly ILogger? _log;
    private int _isDisposed;

    /// <summary>Creates a client with its own connections.</summary>
    /// <param name="options">The address of a gateway, and further options.</param>
    /// <exception cref="InvalidOperationException">An option is missing or invalid. The message says which.</exception>
    public CsmrRestClient(CsmrRestClientOptions options)
        : this(new HttpClient(CreateHandler()) { Timeout = System.Threading.Timeout.InfiniteTimeSpan }, options) => _own = Http;

    /// <summary>Creates a client that uses an application's HTTP client.</summary>
    /// <param name="http">The HTTP client. The caller disposes of it. Its handlers may repeat requests, and must not follow redirections.</param>
    /// <param name="options">The address of a gateway, and further options.</param>
    /// <param name="log">Receives events that no caller sees; null for none.</param>
    /// <exception cref="InvalidOperationException">An option is missing or invalid. The message says which.</exception>
    public CsmrRestClient(HttpClient http, CsmrRestClientOptions options, ILogger<CsmrRestClient>? log = null)
    {
        ArgumentNullException.ThrowIfNull(http);
        ArgumentNullException.ThrowIfNull(options);
        (Http, _options, _log) = (http, options, log);
        (_gateways, _retries) = (new Gateways(http, options.Validate(), options.ApiKey), new RetryOptions { TryTimeout = options.TryTimeout, IsPatientWithReads = true });
        Caller = new RetryingCaller(new RestTransport(_gateways, DescribeForSelfAsync), options.Timeout, _retries, TimeProvider.System)
        {
            Format = JsonArguments.CreateFormat(options.ConfigureJson),
        };
    }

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

    /// <summary>Makes the calls of the client and of its sessions.</summary>
    internal RetryingCaller Caller { get; }

    private HttpClient Http { get; }

    /// <summary>Creates the handler for connections to gateways.</summary>
    /// <returns>The handler.</returns>
    internal static SocketsHttpHandler CreateHandler() => new()
    {
        // A redirection could turn a POST into a GET, and the key must not go to another server.
        AllowAutoRedirect = false,
        ConnectTimeout = TimeSpan.FromSeconds(3),

        // A name can lead to new addresses.
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        UseCookies = false,
    };

    /// <inheritdoc/>
    public Task<CallResult> InvokeAsync(string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default) =>
        Caller.InvokeAsync(operation, arguments, options, session: null, cancellationToken);

    /// <summary>Returns the operations of the composition, as <c>GET /v1/operations</c> shows them.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>A JSON object.</returns>
    /// <exception cref="CsmrException">No gateway was reached, or it refused the key.</exception>
    public Task<JsonElement> DescribeAsync(CancellationToken cancellationToken = default) =>
        _gateways.GetAsync("v1/operations", _options.Timeout, RestReply.ReadDescriptionAsync, cancellationToken);

    /// <inheritdoc/>
    public ICsmrCaller NewSession() => new RestSession(this, new Session(_retries));

    /// <summary>Gives back the locks and registrations that the client keeps, and closes its connections.</summary>
    /// <returns>Completes when everything is given back, at the latest after <see cref="CsmrRestClientOptions.CloseTimeout"/>.</returns>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            await Caller.CloseAsync(_options.CloseTimeout).ConfigureAwait(false);
            _own?.Dispose();
        }
    }

    /// <summary>Does the same as <see cref="DisposeAsync"/>, for a container that is not disposed of asynchronously.</summary>
#pragma warning disable VSTHRD002 // Nothing in DisposeAsync needs the caller's thread.
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
#pragma warning restore VSTHRD002

    /// <inheritdoc/>
    async Task<string[]> IHealthCaller.FindGroupsWithoutLeaderAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            return await _gateways.GetAsync("health/ready?groups=all", wait, RestReply.ReadGroupsAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (CsmrInvalidCallException refusal)
        {
            throw new CsmrUnavailableException($"No gateway answers. {refusal.Message}", refusal);
        }
    }

    /// <inheritdoc/>
    void IClosingCaller.ReportAbandoned(string key, long leaseSeconds)
    {
        if (_log is not null)
        {
            LogAbandoned(_log, key, leaseSeconds);
        }
    }

    private async Task<byte[]> DescribeForSelfAsync()
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(await DescribeAsync(Caller.Closing).ConfigureAwait(false));
        }
        catch (CsmrInvalidCallException)
        {
            // The key does not allow it. There is no use in asking again.
            return """{"operations":[]}"""u8.ToArray();
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The program has no reference to the lease of '{Key}' any more and did not dispose of it. The lease is not renewed and ends within {Seconds} s.")]
    private static partial void LogAbandoned(ILogger log, string key, long seconds);
}
