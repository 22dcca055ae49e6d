using Orleans.Runtime;

namespace Csmr.Grains.Silos;

/// <summary>Answers requests about a silo. Each silo has one such grain, with a key of <see cref="ReplicaKey"/>.</summary>
[Alias("csmr.ISiloGrain"), GrainInterfaceType("Csmr.Grains.Hosting.Compatibility.ISiloGrain")]
internal interface ISiloGrain : IGrainWithStringKey
{
    /// <summary>Describes the silo: its versions, groups and disk.</summary>
    /// <returns>The description.</returns>
    [Alias("Hello"), ResponseTimeout("00:00:05")]
    Task<SiloHello> HelloAsync();

    /// <summary>Tells whether the silo has opened a connection to another one.</summary>
    /// <param name="asker">The other silo, which asks.</param>
    /// <param name="hasOpened">Whether the other silo has opened a connection to this one.</param>
    /// <returns>Whether this silo had a connection of its own. It may have closed that one, if there were two.</returns>
    [Alias("HasOpened"), ResponseTimeout("00:00:05")]
    Task<bool> HasOpenedAsync(SiloAddress asker, bool hasOpened);

    /// <summary>Makes the silo agree to a level. From then on, it works only with silos that know this level. Called only if all silos know levels.</summary>
    /// <param name="agreement">The level.</param>
    /// <returns>Completes when the agreement is durable.</returns>
    [Alias("Agree"), ResponseTimeout("00:00:30")]
    Task AgreeAsync(Agreement agreement);

    /// <summary>Tells how far the service of a shard has moved to a shared group. A node keeps that on its disk.</summary>
    /// <returns>Whether the silo's manifest has that move. If not, it keeps nothing.</returns>
    [Alias("NoteMove"), ResponseTimeout("00:00:30")]
    Task<bool> NoteMoveAsync(string shard, string destination, MoveStage stage);
}

/// <summary>How far a service has moved to a shared group.</summary>
[GenerateSerializer, Alias("csmr.MoveStage")]
internal enum MoveStage
{
    /// <summary>No key has moved, and the operator can still take the move out of the manifest.</summary>
    Planned = 0,

    Begun = 1,

    Arrived = 2,
}
