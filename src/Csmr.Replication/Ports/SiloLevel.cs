namespace Csmr.Replication.Ports;

/// <summary>
/// The level that a silo has agreed to: its groups may be raised up to here. Older programs and assemblies must never start with the silo's data again, so the level is saved on disk
/// first. It never decreases.
/// </summary>
/// <param name="Level">The level (<see cref="Levels"/>).</param>
/// <param name="Machines">The versions of the state machines that are not part of the platform, by name; without those at their first version.</param>
public sealed record SiloLevel(int Level, IReadOnlyDictionary<string, int> Machines)
{
    /// <summary>The level of a new silo.</summary>
    public static SiloLevel First { get; } = new(Levels.First, new Dictionary<string, int>(StringComparer.Ordinal));

    /// <summary>Gets the version of a state machine.</summary>
    /// <param name="machine">Its name.</param>
    /// <returns>The version.</returns>
    public int GetMachineVersion(string machine) => Machines.GetValueOrDefault(machine, MachineDefinition.FirstVersion);

    /// <summary>Combines two levels: takes the higher one of each value.</summary>
    /// <param name="other">The other level.</param>
    /// <returns>The combined level; this object if the other one has no higher value.</returns>
    public SiloLevel With(SiloLevel other)
    {
        if (other.Level <= Level && other.Machines.All(machine => GetMachineVersion(machine.Key) >= machine.Value))
        {
            return this;
        }

        var machines = new SortedDictionary<string, int>(StringComparer.Ordinal);
        foreach (var name in Machines.Keys.Union(other.Machines.Keys))
        {
            machines[name] = Math.Max(GetMachineVersion(name), other.GetMachineVersion(name));
        }

        return new SiloLevel(Math.Max(Level, other.Level), machines);
    }
}

/// <summary>Stores the level that a silo has agreed to. Thread-safe.</summary>
public interface ISiloLevel
{
    /// <summary>The durable level.</summary>
    SiloLevel Current { get; }

    /// <summary>Whether no older program can need the silo's data (V11). Once the silo has agreed, this ends with the process.</summary>
    bool IsNew { get; }

    /// <summary>The silo agrees to more.</summary>
    /// <param name="level">The level. Values lower than <see cref="Current"/> have no effect.</param>
    void Raise(SiloLevel level);

    /// <summary>The silo joins a node that is not new. So its own data are not new either, if it has any.</summary>
    void NoteOldCluster()
    {
    }
}

/// <summary>The level of a silo without a disk. After a restart it learns the level from other silos.</summary>
public sealed class SiloLevelInMemory : ISiloLevel
{
    private readonly Lock _lock = new();

    /// <inheritdoc/>
    public SiloLevel Current { get; private set; } = SiloLevel.First;

    /// <inheritdoc/>
    public bool IsNew => true;

    /// <inheritdoc/>
    public void Raise(SiloLevel level)
    {
        lock (_lock)
        {
            Current = Current.With(level);
        }
    }
}
