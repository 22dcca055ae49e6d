using Csmr.Composition.Plans;

namespace Csmr.Grains.Upgrades;

/// <summary>Tells at which level a cluster works, and raises it when all its silos run a newer program. Safe for concurrent use.</summary>
public interface IClusterUpgrade
{
    /// <summary>Asks all silos.</summary>
    /// <param name="cancellationToken">Ends the waiting.</param>
    /// <returns>The state of the upgrade.</returns>
    Task<UpgradeStatus> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>The plan with the operations that all their groups can execute now; the whole plan if they can execute all.</summary>
    Plan Offered { get; }

    /// <summary>Raises the cluster to the newest level that its silos know, unless there is an obstacle. There is no way back. The call may be repeated at any time.</summary>
    /// <param name="cancellationToken">Ends the waiting, not what was begun.</param>
    /// <returns>The state of the upgrade then.</returns>
    Task<UpgradeStatus> FinishAsync(CancellationToken cancellationToken = default);
}

/// <summary>The state of an upgrade.</summary>
/// <param name="Level">The level that all silos and groups have reached, of those that answer.</param>
/// <param name="Newest">The newest level that any of its silos knows.</param>
/// <param name="Obstacles">The obstacles, each with what to do; none if the upgrade can be finished, or is.</param>
/// <param name="Silos">The silos.</param>
/// <param name="Groups">The groups.</param>
public sealed record UpgradeStatus(int Level, int Newest, IReadOnlyList<string> Obstacles, IReadOnlyList<UpgradedSilo> Silos, IReadOnlyList<UpgradedGroup> Groups)
{
    /// <summary>Whether all silos and groups work at the newest level, with the newest versions of the state machines.</summary>
    public bool IsFinished => Level >= Newest && Groups.All(static group => group.Level >= group.NewestLevel && group.MachineVersion >= group.NewestMachineVersion);

    /// <summary>Whether every group has told its level. If not, an upgrade that does not look finished may be finished, or may never have begun.</summary>
    public bool IsKnown { get; init; } = true;

    /// <summary>In how many seconds it finishes by itself; null if it does not, or an obstacle is there.</summary>
    public long? FinishesInSeconds
    {
        get => IsFinished ? null : field;
        init;
    }
}

/// <summary>A silo during an upgrade.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Program">The version of its program; null if it does not answer.</param>
/// <param name="Level">The level that it has agreed to.</param>
/// <param name="Newest">The newest level that it knows.</param>
public sealed record UpgradedSilo(string Name, string? Program, int Level, int Newest);

/// <summary>A group during an upgrade.</summary>
/// <param name="Group">The group.</param>
/// <param name="Level">The level at which it works.</param>
/// <param name="NewestLevel">The newest one that the silos know.</param>
/// <param name="Machine">Its state machine.</param>
/// <param name="MachineVersion">Its version.</param>
/// <param name="NewestMachineVersion">The newest version that the silos know.</param>
public sealed record UpgradedGroup(GroupId Group, int Level, int NewestLevel, string Machine, int MachineVersion, int NewestMachineVersion);
