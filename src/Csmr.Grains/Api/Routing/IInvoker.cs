using Csmr.Client;
using Csmr.Composition.Plans;

namespace Csmr.Grains.Routing;

/// <summary>
/// Executes calls of the composition's operations. Each silo has one, for any number of callers. The proxy grain and the REST gateway only pass calls on to it.
/// </summary>
public interface IInvoker
{
    /// <summary>Executes one operation. Errors are answers, not exceptions.</summary>
    /// <param name="request">The call.</param>
    /// <param name="caller">The owner of the idempotency key; each caller has its own keys. Null if the gateway does not tell callers apart: then they share them.</param>
    /// <param name="cancellationToken">The caller does not wait any more. A request that was sent may still be executed.</param>
    /// <returns>The answer, at the latest when the call's time is over.</returns>
    ValueTask<InvocationReply> InvokeAsync(InvocationRequest request, string? caller = null, CancellationToken cancellationToken = default);

    /// <summary>Executes one operation for a caller with limited rights. The answer hides the steps that it may not call itself.</summary>
    /// <param name="request">The call. The caller may make it.</param>
    /// <param name="caller">The owner of the idempotency key.</param>
    /// <param name="mayCall">Whether the caller may call an exposed operation.</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>The answer.</returns>
    ValueTask<InvocationReply> InvokeAsync(
        InvocationRequest request, string caller, Func<OperationPlan, bool> mayCall, CancellationToken cancellationToken);

    /// <summary>The operations that clients see, as the JSON of <c>GET /v1/operations</c>. The array is shared: do not change it.</summary>
    /// <returns>UTF-8 text.</returns>
    byte[] Describe();

    /// <summary>Takes one of the places of calls that wait, for a whole stream of changes.</summary>
    /// <returns>The reader of the stream; null if no place is free.</returns>
    IChangeReader? TryFollowChanges();
}

/// <summary>Reads the pages of one stream of changes. It keeps its place among the calls that wait until it is disposed of.</summary>
public interface IChangeReader : IDisposable
{
    /// <summary>Reads the next page, as the operation <c>$changes</c> does.</summary>
    Task<InvocationReply> ReadAsync(InvocationRequest request, CancellationToken cancellationToken);
}
