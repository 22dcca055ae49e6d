using System.Text.Json;

namespace Csmr.Client;

/// <summary>Retries each call until its outcome is known or its time is over. The cluster executes each call at most once, even after failures. Thread-safe.</summary>
/// <remarks>
/// When the time is over, the call throws a <see cref="CsmrUnavailableException"/> if no attempt can have been executed, and otherwise a
/// <see cref="CsmrOutcomeUnknownException"/>. The session does not send such a call again, but the cluster may still execute it until it expires
/// (<see cref="CsmrSessionOptions.ClockDifferenceMax"/> after its time-out).
/// </remarks>
public sealed class CsmrSession : ICsmrCaller, IClosingCaller, IClusterCaller
{
    private readonly CsmrClient _client;
    private readonly Session _session;

    internal CsmrSession(CsmrClient client, CsmrSessionOptions options)
    {
        options.Validate();
        (_client, _session) = (client, new Session(options.ToRetries()));
    }

    /// <summary>The session's id.</summary>
    public SessionId Id => _session.Id;

    /// <inheritdoc/>
    public JsonSerializerOptions SerializerOptions => _client.Caller.Format;

    /// <inheritdoc/>
    TimeProvider IClusterCaller.Time => _client.Caller.Time;

    /// <inheritdoc/>
    ClusterOperations IClusterCaller.Operations => _client.Caller.Operations;

    /// <inheritdoc/>
    bool IClosingCaller.IsSession => true;

    /// <inheritdoc/>
    CancellationToken IClosingCaller.Closing => ((IClosingCaller)_client).Closing;

    /// <inheritdoc/>
    PendingCalls IClosingCaller.Work => ((IClosingCaller)_client).Work;

    /// <inheritdoc/>
    void IClosingCaller.ReportAbandoned(string key, long leaseSeconds) => ((IClosingCaller)_client).ReportAbandoned(key, leaseSeconds);

    /// <inheritdoc/>
    public Task<CallResult> InvokeAsync(string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default) =>
        _client.Caller.InvokeAsync(operation, arguments, options, _session, cancellationToken);

    /// <inheritdoc/>
    ICsmrCaller ICsmrCaller.NewSession() => _client.NewSession();
}
