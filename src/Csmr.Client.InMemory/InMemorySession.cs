using System.Text.Json;

namespace Csmr.Client.InMemory;

/// <summary>A session of a cluster in memory.</summary>
internal sealed class InMemorySession(InMemoryCluster cluster) : ICsmrCaller, IClusterCaller
{
    private readonly Session _session = new(RetryOptions.Default);

    public JsonSerializerOptions SerializerOptions => cluster.SerializerOptions;

    public TimeProvider Time => ((IClusterCaller)cluster).Time;

    public ClusterOperations Operations => ((IClusterCaller)cluster).Operations;

    public Task<CallResult> InvokeAsync(
        string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default) =>
        options?.IdempotencyKey is null
            ? cluster.CallAsync(operation, arguments, options ?? CallOptions.None, _session, cancellationToken)
            : throw new ArgumentException("A session sets the ids of its calls itself. Do not give an idempotency key.", nameof(options));

    public ICsmrCaller NewSession() => cluster.NewSession();
}
