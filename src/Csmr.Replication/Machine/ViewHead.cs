using Csmr.Machines;
using Csmr.Replication.Paxos;
using Csmr.Replication.Verifying;

namespace Csmr.Replication.Machine;

/// <summary>The head of a snapshot.</summary>
/// <param name="Slot">The last applied slot.</param>
/// <param name="TimeMs">The entry time.</param>
/// <param name="Configuration">The configuration that holds after the slot, packed; empty for the one that the group was formed with.</param>
public readonly record struct ViewHead(Slot Slot, long TimeMs, ReadOnlyMemory<byte> Configuration)
{
    // Above the first level, each format has a number of its own, so that programs that only know the first level refuse it.
    private const byte AboveFirstLevel = 2;

    /// <summary>The group's level.</summary>
    public int Level { get; init; } = Levels.First;

    /// <summary>Whether keys were moved from or to the group. Then the snapshot contains their locations.</summary>
    public bool HasKeyLocations { get; init; }

    /// <summary>The build that the group has named; null if it has not.</summary>
    public string? Build { get; init; }

    /// <inheritdoc cref="StateTransfer.Identity"/>
    public string? Identity { get; init; }

    public Suspicion Suspicion { get; init; } = Suspicion.None;

    /// <summary>The size of a head, at most.</summary>
    public const int BytesMax = 64 << 10;

    /// <summary>Reads the head of a snapshot.</summary>
    /// <param name="snapshot">Its first bytes, <see cref="BytesMax"/> of them if there are as many.</param>
    /// <returns>The head.</returns>
    /// <exception cref="WireFormatException">The bytes are no snapshot that this program reads.</exception>
    public static ViewHead Read(ReadOnlyMemory<byte> snapshot)
    {
        var reader = new WireReader(snapshot);
        return Read(ref reader);
    }

    internal static ViewHead Read(ref WireReader reader)
    {
        var format = reader.Byte();
        SnapshotRules.Require(
            format is >= ReplicatedMachine.SnapshotFormat and <= ReplicatedMachine.MovedKeysSnapshotFormat + AboveFirstLevel,
            $"format {format} of a snapshot is unknown; this program reads formats {ReplicatedMachine.SnapshotFormat} to {ReplicatedMachine.MovedKeysSnapshotFormat + AboveFirstLevel}");
        var isAbove = format > ReplicatedMachine.MovedKeysSnapshotFormat;
        var head = new ViewHead(new Slot(reader.Number()), reader.VarInt(), reader.Bytes());
        var level = AppliedConfiguration.Read(head.Configuration).Level;
        SnapshotRules.Require(level > Levels.First == isAbove, $"a snapshot of level {level} has format {format}");
        head = head with { Level = level, HasKeyLocations = format is ReplicatedMachine.MovedKeysSnapshotFormat or ReplicatedMachine.MovedKeysSnapshotFormat + AboveFirstLevel };
        head = head with { Build = level >= Replay.NamesBuilds && reader.String() is { Length: > 0 } build ? build : null };
        head = head with { Identity = level >= Replay.KeepsIdentity && reader.String() is { Length: > 0 } identity ? identity : null };
        head = head with { Suspicion = level >= Replay.LogsVerdicts ? Suspicion.Read(ref reader) : Suspicion.None };
        SnapshotRules.Require(head.TimeMs >= 0, "the time of a snapshot is before all time");
        return head;
    }

    internal void Write(WireWriter writer)
    {
        writer.Byte((byte)((HasKeyLocations ? ReplicatedMachine.MovedKeysSnapshotFormat : ReplicatedMachine.SnapshotFormat) + (Level > Levels.First ? AboveFirstLevel : 0)));
        writer.VarUInt((ulong)Slot.Number);
        writer.VarInt(TimeMs);
        writer.Bytes(Configuration.Span);
        if (Level >= Replay.NamesBuilds)
        {
            writer.String(Build ?? "");
        }

        if (Level >= Replay.KeepsIdentity)
        {
            writer.String(Identity ?? "");
        }

        if (Level >= Replay.LogsVerdicts)
        {
            Suspicion.WriteFields(writer);
        }
    }
}
