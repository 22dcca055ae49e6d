namespace Csmr.Client.InMemory;

/// <summary>A session of a cluster in memory.</summary>
/// <param name="cluster">The cluster.</param>
internal sealed class InMemorySession(InMemoryCluster cluster) : ICsmrCaller
{
    private readonly SessionId _id = new((ulong)Random.Shared.NextInt64() | 1, (ulong)Random.Shared.NextInt64());

    /// <inheritdoc/>
    public Task<CallResult> InvokeAsync(string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default) => options?.IdempotencyKey is null
        ? cluster.InvokeAsync(operation, arguments, options ?? new CallOptions(), _id, cancellationToken)
        : throw new ArgumentException("A session sets the ids of its calls itself. Do not give an idempotency key.", nameof(options));

    /// <inheritdoc/>
    public ICsmrCaller NewSession() => cluster.NewSession();
}
