using System.Collections.Immutable;
using Orleans.CodeGeneration;
using Orleans.Runtime;

namespace Csmr.Grains.Silos.Relays;

/// <summary>Sends this silo's calls of pinned grains through a relay, if <see cref="LinkLoop"/> has found the direct link cut.</summary>
internal sealed class RelayFilter(SiloMap silos, TimeProvider clock) : IOutgoingGrainCallFilter
{
    private static readonly GrainType RelayType = GrainType.Create(ReplicaKey.RelayGrainType);

    private ImmutableDictionary<SiloAddress, IRelayGrain> _relays = ImmutableDictionary<SiloAddress, IRelayGrain>.Empty;

    /// <summary>The relays by the silos that they lead to.</summary>
    public ImmutableDictionary<SiloAddress, IRelayGrain> Relays
    {
        get => Volatile.Read(ref _relays);
        set => Volatile.Write(ref _relays, value);
    }

    public Task Invoke(IOutgoingGrainCallContext context) =>
        !Relays.IsEmpty && FindRelay(context) is { } relay ? PassAsync(relay, context) : context.Invoke();

    // A call passes one relay at most. The question about a connection concerns the direct link itself.
    private IRelayGrain? FindRelay(IOutgoingGrainCallContext context) =>
        ReplicaKey.IsPinned(context.TargetId) && context.TargetId.Type != RelayType && context.SourceId?.Type != RelayType
        && context.MethodName != nameof(ISiloGrain.HasOpenedAsync) && silos.FindAddress(context.TargetId)?.SiloAddress is { } silo
            ? Relays.GetValueOrDefault(silo)
            : null;

    private async Task PassAsync(IRelayGrain relay, IOutgoingGrainCallContext context)
    {
        if (((IRequest)context.Request).Options.HasFlag(InvokeMethodOptions.OneWay))
        {
            await relay.PassOneWayAsync(context.TargetId, context.InterfaceType, context.Request);
            context.Result = null;
            return;
        }

        var answer = relay.PassAsync(context.TargetId, context.InterfaceType, context.Request);
        answer.Ignore();
        context.Result = await answer.WaitAsync(context.Request.GetDefaultResponseTimeout() ?? Timeout.InfiniteTimeSpan, clock);
    }
}
