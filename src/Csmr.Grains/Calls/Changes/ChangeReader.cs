using Csmr.Client;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls.Changes;

/// <inheritdoc cref="IChangeReader"/>
internal sealed class ChangeReader(ChangeCalls changes, GatewayOptions options, Action freePlace) : IChangeReader
{
    private Action? _freePlace = freePlace;

    /// <inheritdoc/>
    public Task<InvocationReply> ReadAsync(InvocationRequest request, CancellationToken cancellationToken) =>
        changes.RunAsync(request.Arguments, options.GetTimeout(request.TimeoutMs), cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => Interlocked.Exchange(ref _freePlace, null)?.Invoke();
}
