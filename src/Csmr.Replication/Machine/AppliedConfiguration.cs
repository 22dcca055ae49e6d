using Csmr.Replication.Paxos;

namespace Csmr.Replication.Machine;

/// <summary>The configuration that holds after the applied slots, as kept in snapshots for replicas that start from one.</summary>
/// <param name="Number">Its number.</param>
/// <param name="Packed">The configuration, packed; empty for the one that the group was formed with.</param>
/// <param name="Level">The group's level.</param>
/// <param name="MachineVersion">The version of its state machine, unless that is part of the platform.</param>
internal readonly record struct AppliedConfiguration(long Number, ReadOnlyMemory<byte> Packed, int Level, int MachineVersion)
{
    /// <summary>The one that the group was formed with.</summary>
    public static AppliedConfiguration Initial { get; } = new(0, default, Levels.First, MachineDefinition.FirstVersion);

    /// <inheritdoc cref="GroupConfiguration.Secret"/>
    public string? Secret { get; private init; }

    /// <summary>Computes the configuration after an entry. A configuration that does not follow has no effect (see <see cref="Configurations.IsNext"/>).</summary>
    /// <param name="entry">The entry.</param>
    /// <returns>The configuration.</returns>
    public AppliedConfiguration After(Entry entry) =>
        entry.Configuration is { } next && next.Number == Number + 1 ? Of(next, next.Pack()) : this;

    /// <summary>Reads one from a snapshot.</summary>
    /// <param name="packed">The packed configuration from the snapshot.</param>
    /// <returns>The configuration.</returns>
    /// <exception cref="WireFormatException">The bytes are no configuration.</exception>
    public static AppliedConfiguration Read(ReadOnlyMemory<byte> packed) =>
        packed.IsEmpty ? Initial : Of(GroupConfiguration.Read(packed), packed.ToArray());

    private static AppliedConfiguration Of(GroupConfiguration configuration, byte[] packed) =>
        new(configuration.Number, packed, configuration.Level, configuration.MachineVersion) { Secret = configuration.Secret };
}
