using Csmr.Grains.Silos;
using Orleans.Concurrency;
using Orleans.GrainDirectory;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>Answers questions of other gateways about a silo's checkpoints, jobs and calls. Each silo has one, with a key of <see cref="ReplicaKey"/>.</summary>
[Alias("csmr.IKeeperGrain"), GrainInterfaceType("Csmr.Grains.Checkpoints.IKeeperGrain")]
internal interface IKeeperGrain : IGrainWithStringKey
{
    /// <summary>Answers a question.</summary>
    /// <param name="question">The question.</param>
    /// <returns>The answer.</returns>
    [Alias("Ask"), ResponseTimeout("00:00:05")]
    Task<KeeperAnswer> AskAsync(KeeperQuestion question);
}

/// <summary>See <see cref="IKeeperGrain"/>.</summary>
/// <param name="keeper">Answers.</param>
[GrainType(ReplicaKey.KeeperGrainType), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed class KeeperGrain(CheckpointKeeper keeper) : SiloOnlyGrain, IKeeperGrain
{
    /// <inheritdoc/>
    public Task<KeeperAnswer> AskAsync(KeeperQuestion question) =>
        Task.Run(() => keeper.AnswerAsync(question)); // It reads files, so it must not be a turn of the grain.
}
