using static Csmr.Composition.Plans.ShardPlan;

namespace Csmr.Grains.Silos;

/// <summary>SH7: compares what the manifests and the disks of two silos say of services that move to a shared group.</summary>
internal static class MoveConflicts
{
    /// <summary>Finds a move that one silo has on its disk, and that the manifest of the other one contradicts; null for none.</summary>
    public static string? FindUnknown(SiloHello keeper, SiloHello other) => (keeper.Moves ?? [])
        .Where(one => other.Groups.Keys.Any(shard => GetService(shard) == one.Key && !Expects(other, shard, one.Value.Destination)))
        .Select(static one => one.Value.ExplainUnfinished(one.Key))
        .FirstOrDefault();

    /// <summary>Whether a shard may be in its own group at one silo, and in the shared one at the other.</summary>
    /// <remarks>A gateway has no disk. The nodes speak for it.</remarks>
    public static bool HasArrived(string shard, SiloHello before, SiloHello after) =>
        before.MovesTo?.GetValueOrDefault(GetService(shard)) == GetService(after.FindGroup(shard))
        && (before.Moves is null || before.Moves.GetValueOrDefault(GetService(shard))?.ArrivedAtMs is not null);

    /// <summary>Whether the manifest of a silo lets the service of a shard move to a group, or has it there.</summary>
    public static bool Expects(SiloHello silo, string shard, string destination) =>
        (silo.MovesTo?.GetValueOrDefault(GetService(shard)) ?? GetService(silo.FindGroup(shard))) == destination;
}
