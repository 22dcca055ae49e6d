using Csmr.Client;
using Csmr.Grains.Routing;
using Orleans.Concurrency;

namespace Csmr.Grains.Calls;

/// <summary>Takes the calls of Orleans clients, and gives them to this silo's invoker.</summary>
/// <param name="invoker">Executes calls.</param>
/// <param name="waits">The calls that wait.</param>
/// <param name="view">The state of the groups.</param>
[StatelessWorker, Reentrant]
internal sealed class ProxyGrain(IInvoker invoker, ClientWaits waits, IClusterView view) : Grain, IProxyGrain
{
    /// <inheritdoc/>
    public Task<InvocationReply> InvokeAsync(InvocationRequest request) => request switch
    {
        { Operation: InvocationRequest.HealthOperation } => HealthAnswer.CreateAsync(view),
        { Caller: null } => invoker.InvokeAsync(request).AsTask(),
        { WaitWhile: null } => waits.EndAsync(request),
        _ => waits.RunAsync(request, invoker),
    };

    /// <inheritdoc/>
    public Task<byte[]> InvokeAllAsync(byte[] requests, long batch, IAnswerObserver client)
    {
        var calls = CallBundle.ReadRequests(requests);
        BatchTraces.Apply(calls);
        return Task.Run(new CallBatch(invoker, calls, batch, client).RunAsync); // Not in turns of this grain: that would be one turn for each step of a call.
    }

    /// <inheritdoc/>
    public Task<byte[]> DescribeAsync() => Task.FromResult(invoker.Describe());
}
