namespace Csmr.Grains.Silos;

/// <summary>A grain that only silos may call. Orleans clients call the proxy grain.</summary>
internal abstract class SiloOnlyGrain : Grain, IIncomingGrainCallFilter
{
    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context) => IsClient(context.SourceId)
        ? throw new UnauthorizedAccessException("This grain takes calls from servers only: clients call the proxy grain (IProxyGrain).")
        : context.Invoke();

    /// <summary>Tells whether the caller is a client outside of the silos. The name of a client inside a silo begins with <c>hosted-</c>.</summary>
    private static bool IsClient(GrainId? source) =>
        source is { } id && id.Type.Value.AsSpan().StartsWith("sys.client"u8) && !id.Key.Value.Span.StartsWith("hosted-"u8);
}
