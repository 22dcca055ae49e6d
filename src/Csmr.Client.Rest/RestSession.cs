using System.Text.Json;

namespace Csmr.Client.Rest;

/// <summary>A session of a client over REST. Thread-safe.</summary>
/// <param name="client">The client.</param>
/// <param name="session">Numbers the calls.</param>
internal sealed class RestSession(CsmrRestClient client, Session session) : ICsmrCaller, IClosingCaller, IClusterCaller
{
    /// <inheritdoc/>
    public JsonSerializerOptions SerializerOptions => client.Caller.Format;

    /// <inheritdoc/>
    TimeProvider IClusterCaller.Time => client.Caller.Time;

    /// <inheritdoc/>
    ClusterOperations IClusterCaller.Operations => client.Caller.Operations;

    /// <inheritdoc/>
    bool IClosingCaller.IsSession => true;

    /// <inheritdoc/>
    CancellationToken IClosingCaller.Closing => client.Caller.Closing;

    /// <inheritdoc/>
    PendingCalls IClosingCaller.Work => client.Caller.Work;

    /// <inheritdoc/>
    void IClosingCaller.ReportAbandoned(string key, long leaseSeconds) => ((IClosingCaller)client).ReportAbandoned(key, leaseSeconds);

    /// <inheritdoc/>
    public Task<CallResult> InvokeAsync(string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default) =>
        client.Caller.InvokeAsync(operation, arguments, options, session, cancellationToken);

    /// <inheritdoc/>
    public ICsmrCaller NewSession() => client.NewSession();
}
