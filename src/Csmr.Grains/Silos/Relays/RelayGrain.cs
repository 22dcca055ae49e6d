using Orleans.CodeGeneration;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Csmr.Grains.Silos.Relays;

/// <summary>
/// M11: passes on the calls between two silos whose link is cut. It returns the target's own answer and keeps nothing, so a call is only
/// later than by the direct way. Each silo has one.
/// </summary>
[Alias("csmr.IRelayGrain"), GrainInterfaceType("csmr.IRelayGrain")]
internal interface IRelayGrain : IGrainWithStringKey
{
    /// <summary>Answers at once, or after the silo <paramref name="behind"/> has answered this one.</summary>
    [Alias("Ping"), ResponseTimeout("00:00:03")]
    Task PingAsync(string? behind);

    /// <summary>Makes a call of a pinned grain. The time-out is that of the longest call between silos.</summary>
    [Alias("Pass"), ResponseTimeout("1.00:00:00")]
    Task<object?> PassAsync(GrainId target, GrainInterfaceType type, [Immutable] IInvokable call);

    [Alias("PassOneWay"), OneWay]
    Task PassOneWayAsync(GrainId target, GrainInterfaceType type, [Immutable] IInvokable call);
}

/// <summary>See <see cref="IRelayGrain"/>.</summary>
[GrainType(ReplicaKey.RelayGrainType), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class RelayGrain(IGrainReferenceRuntime runtime) : SiloOnlyGrain, IRelayGrain
{
    public static IRelayGrain Of(IGrainFactory grains, string silo) => grains.GetGrain<IRelayGrain>(ReplicaKey.OfSilo(silo));

    public Task PingAsync(string? behind) => behind is null ? Task.CompletedTask : Of(GrainFactory, behind).PingAsync(null);

    public async Task<object?> PassAsync(GrainId target, GrainInterfaceType type, IInvokable call) =>
        await runtime.InvokeMethodAsync<object>(Find(target, type), call, InvokeMethodOptions.None);

    public async Task PassOneWayAsync(GrainId target, GrainInterfaceType type, IInvokable call) =>
        await runtime.InvokeMethodAsync(Find(target, type), call, InvokeMethodOptions.OneWay);

    private GrainReference Find(GrainId target, GrainInterfaceType type) => ReplicaKey.IsPinned(target)
        ? (GrainReference)GrainFactory.GetGrain(target, type)
        : throw new ArgumentException($"Grain '{target}' is no part of CSMR.", nameof(target));
}
