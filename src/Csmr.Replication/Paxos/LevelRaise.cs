using Csmr.Replication.Ports;

namespace Csmr.Replication.Paxos;

/// <summary>
/// Decides when a leader raises its group's level (V9): when the silos of all members, including learners and witnesses, have durably agreed to it. An older program no longer starts with the data of such a silo,
/// so every replica that receives the change can execute the entries after it.
/// </summary>
public static class LevelRaise
{
    /// <summary>The configuration that a leader has to propose.</summary>
    /// <param name="current">The one that holds.</param>
    /// <param name="machine">The group's state machine.</param>
    /// <param name="agreed">The level that each member's silo has agreed to, by node; null if it has not reported one.</param>
    /// <returns>The next configuration; null if there is nothing to raise yet.</returns>
    public static GroupConfiguration? Next(GroupConfiguration current, MachineDefinition machine, Func<string, SiloLevel?> agreed)
    {
        var (level, machineVersion) = (int.MaxValue, machine.IsPartOfPlatform ? MachineDefinition.FirstVersion : int.MaxValue);
        foreach (var member in current.Members)
        {
            if (agreed(member.Node) is not { } silo)
            {
                return null;
            }

            level = Math.Min(level, silo.Level);
            machineVersion = Math.Min(machineVersion, silo.GetMachineVersion(machine.Name));
        }

        return level >= current.Level && machineVersion >= current.MachineVersion && (level > current.Level || machineVersion > current.MachineVersion)
            ? current.Raised(level, machineVersion)
            : null;
    }

    /// <summary>
    /// V12: raises a group to the floor without the word of its other members, because one of them may be lost. A silo agrees to the floor
    /// only while no program runs that lacks it, and such a program does not join afterwards.
    /// </summary>
    /// <param name="current">The configuration that holds.</param>
    /// <param name="own">The level that the leader's silo has agreed to.</param>
    /// <returns>The next configuration; null if the group has the floor, or the silo has not agreed to it.</returns>
    public static GroupConfiguration? ToFloor(GroupConfiguration current, SiloLevel own) =>
        current.Level < Levels.Floor && own.Level >= Levels.Floor ? current.Raised(Levels.Floor, current.MachineVersion) : null;

    /// <summary>
    /// Reads the highest level in a replica's records. The replica's silo has agreed to that level, because no leader proposes it before.
    /// </summary>
    /// <param name="records">The replica's records in the journal.</param>
    /// <param name="machine">The group's state machine.</param>
    /// <returns>The level, as far as this program and the machine's assembly know it.</returns>
    public static SiloLevel ReadAgreed(IReadOnlyList<JournalRecord> records, MachineDefinition machine)
    {
        var (level, machineVersion) = (Levels.First, MachineDefinition.FirstVersion);
        foreach (var configuration in records.Select(ReadConfiguration).OfType<GroupConfiguration>())
        {
            level = Math.Max(level, Math.Min(configuration.Level, Levels.Newest));
            machineVersion = Math.Max(machineVersion, Math.Min(configuration.MachineVersion, machine.Version));
        }

        return machineVersion == MachineDefinition.FirstVersion
            ? SiloLevel.First with { Level = level }
            : new SiloLevel(level, new Dictionary<string, int>(StringComparer.Ordinal) { [machine.Name] = machineVersion });
    }

    private static GroupConfiguration? ReadConfiguration(JournalRecord record) => record.Kind switch
    {
        JournalRecordKind.Base or JournalRecordKind.Formed => Formation.ReadConfiguration(record),
        JournalRecordKind.Accepted when Entry.IsConfiguration(record.Payload) => Entry.Read(record.Payload).Configuration,
        _ => null,
    };
}
