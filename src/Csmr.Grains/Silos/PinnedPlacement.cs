using Orleans.Placement;
using Orleans.Runtime;
using Orleans.Runtime.Placement;

namespace Csmr.Grains.Silos;

/// <summary>Activates grains on the silo that their key names.</summary>
internal sealed class PinnedStrategy : PlacementStrategy
{
    /// <summary>True, so that <see cref="PinnedDirectory"/> can refuse an activation at the wrong silo.</summary>
    public override bool IsUsingGrainDirectory => true;
}

/// <summary>Marks a grain class that uses <see cref="PinnedStrategy"/>.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class PinnedAttribute() : PlacementAttribute(new PinnedStrategy());

/// <summary>Places pinned grains. Orleans calls it only if cache and directory have no address, because the silo is not in the cluster.</summary>
/// <param name="silos">The addresses of the silos.</param>
internal sealed class PinnedDirector(SiloMap silos) : IPlacementDirector
{
    /// <inheritdoc/>
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
        silos.FindAddress(target.GrainIdentity)?.SiloAddress is { } silo
            ? Task.FromResult(silo)
            : throw new ReplicaUnavailableException(target.GrainIdentity.Key.ToString() ?? "");
}

/// <summary>
/// The silo of a replica is not in the cluster. Orleans would repeat a call for half a second after an exception of its own. This exception reaches the caller at
/// once, and the caller asks another replica.
/// </summary>
[GenerateSerializer, Alias("csmr.ReplicaUnavailableException")]
internal sealed class ReplicaUnavailableException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="key">The replica's key.</param>
    public ReplicaUnavailableException(string key)
        : base($"The server of replica '{key}' is not in the cluster.")
    {
    }

    /// <summary>It has none. Orleans would load the symbols of this assembly for it, in each start.</summary>
    public override string? StackTrace => null;
}
