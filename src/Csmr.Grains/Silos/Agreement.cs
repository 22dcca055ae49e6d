using Csmr.Composition.Plans;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Silos;

/// <summary>The levels that a silo has agreed to, or can agree to, as a message (<see cref="SiloLevel"/>).</summary>
/// <param name="Level">The level.</param>
/// <param name="Machines">The versions of state machines by their names. Machines at their first version are left out.</param>
[GenerateSerializer, Immutable, Alias("csmr.Agreement")]
internal sealed record Agreement([property: Id(0)] int Level, [property: Id(1)] Dictionary<string, int> Machines)
{
    /// <summary>Finds the newest levels at which this program and the assemblies of a plan can work.</summary>
    /// <param name="plan">The plan.</param>
    /// <returns>The levels.</returns>
    public static Agreement Newest(Plan plan)
    {
        var machines = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var machine in plan.Groups.Select(static group => group.Definition)
            .Where(static machine => !machine.IsPartOfPlatform && machine.Version > MachineDefinition.FirstVersion))
        {
            machines[machine.Name] = machine.Version;
        }

        return new Agreement(Levels.Newest, machines);
    }

    /// <summary>Tells whether another agreement contains all levels of this one.</summary>
    /// <param name="other">The other one; null from a program without levels.</param>
    /// <returns>Whether it does.</returns>
    public bool IsIn(Agreement? other) =>
        other is not null && other.Level >= Level && Machines.All(machine => other.Machines.GetValueOrDefault(machine.Key, MachineDefinition.FirstVersion) >= machine.Value);

    /// <summary>Packs the levels of a silo.</summary>
    /// <param name="level">The levels.</param>
    /// <returns>The message.</returns>
    public static Agreement Of(SiloLevel level) => new(level.Level, level.Machines.ToDictionary(StringComparer.Ordinal));

    /// <summary>Unpacks the levels.</summary>
    /// <returns>The levels.</returns>
    public SiloLevel ToLevel() => new(Level, Machines);
}
