using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Upgrades;
using Csmr.Grains.Replicas;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting.Compatibility;

/// <summary>See <see cref="ISiloGrain"/>.</summary>
/// <param name="plan">The running plan.</param>
/// <param name="version">The levels at which this program can work.</param>
/// <param name="level">The level that the silo has agreed to.</param>
/// <param name="self">This silo.</param>
/// <param name="logger">The log.</param>
/// <param name="connections">The silo's connections.</param>
/// <param name="services">The silo's services, which have the history of its disk.</param>
[GrainType(ReplicaKey.SiloGrainType), Pinned, GrainDirectory(PinnedDirectory.Name), Reentrant]
internal sealed partial class SiloGrain(
    Plan plan, ProtocolVersion version, ISiloLevel level, ILocalSiloDetails self, ILogger<SiloGrain> logger, SiloConnections connections, IServiceProvider services)
    : SiloOnlyGrain, ISiloGrain
{
    // Another silo accepts a mark that is older than the first one of these.
    private const int MarksMax = 100;

    /// <inheritdoc/>
    public Task<SiloHello> HelloAsync()
    {
        var disk = services.GetService<ReplicaPorts>()?.Disk?.Invoke();
        var hello = services.GetRequiredService<AssumedGroups>().AddTo(Describe());
        return Task.FromResult(hello with
        {
            FinishesInSeconds = services.GetService<UpgradeCountdown>()?.SecondsLeft,
            HasNoData = services.GetService<IOptions<NameCheckOptions>>()?.Value.HasEmptyDisk == true && services.GetService<LocalReplicas>() is { HasJoinedGroup: false },
            Resets = services.GetService<LocalReplicas>()?.Formed.ListResets(),
            Drops = services.GetService<LocalReplicas>()?.Removed?.Drops.ToDictionary(StringComparer.Ordinal),
            Disk = disk?.Disk,
            Marks = disk?.Past.TakeLast(MarksMax).Select(static mark => mark.ToString()).ToArray(),
            Disks = disk?.Others.ToDictionary(StringComparer.Ordinal),
        });
    }

    /// <inheritdoc/>
    public Task<bool> HasOpenedAsync(SiloAddress asker, bool hasOpened) => connections.AnswerAsync(asker, hasOpened);

    /// <inheritdoc/>
    public async Task AgreeAsync(Agreement agreement)
    {
        var before = level.Current.Level;
        await Task.Run(() => level.Raise(agreement.ToLevel()));
        if (level.Current.Level > before && !level.IsNew)
        {
            LogAgreed(logger, self.Name, level.Current.Level);
        }
    }

    /// <inheritdoc/>
    public async Task<bool> NoteMoveAsync(string shard, string destination, MoveStage stage)
    {
        var isExpected = MoveConflicts.Expects(Describe(), shard, destination);
        if (isExpected && stage != MoveStage.Planned && services.GetService<LocalReplicas>()?.Moves is { } moves)
        {
            long? arrivedAtMs = stage == MoveStage.Arrived ? TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() : null;
            await Task.Run(() => moves.Keep(ShardPlan.GetService(shard), new ServiceMove(destination, arrivedAtMs)));
        }

        return isExpected;
    }

    private SiloHello Describe() => SiloHello.Create(plan, version, level, services.GetService<LocalReplicas>()?.Moves);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Silo} has agreed to level {Level}: an older version cannot use its data any more")]
    private static partial void LogAgreed(ILogger logger, string silo, int level);
}
