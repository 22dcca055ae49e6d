using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Seeds;

/// <summary>
/// The disk, the network and the clock of a <see cref="SeedNode"/>. No method waits. The host runs each callback later, as a step of its
/// own.
/// </summary>
public interface ISeedHost
{
    /// <summary>The host's clocks.</summary>
    HostTime Now { get; }

    /// <summary>The marks of the disk; null if it keeps none. It is not used during <see cref="Clear"/>.</summary>
    IDiskHistory? History { get; }

    /// <summary>Draws a random number.</summary>
    /// <returns>A number that was never drawn before.</returns>
    ulong Draw();

    /// <summary>Replaces the disk by an empty one. After a crash, the seed finds the whole old disk or an empty one.</summary>
    /// <param name="done">Runs when the empty disk is ready.</param>
    void Clear(Action done);

    /// <summary>Appends records to the journal.</summary>
    /// <param name="records">The records. The list is used again afterwards.</param>
    /// <param name="durable">Runs when they and all earlier records are durable.</param>
    void Append(IReadOnlyList<JournalRecord> records, Action durable);

    /// <summary>Stores a snapshot.</summary>
    /// <param name="slot">Its slot.</param>
    /// <param name="snapshot">Its bytes.</param>
    /// <param name="done">Runs with true when the snapshot is durable, and with false if it cannot be written.</param>
    void Save(Slot slot, byte[] snapshot, Action<bool> done);

    /// <summary>Deletes older snapshots.</summary>
    /// <param name="below">The slot of the snapshot that stays.</param>
    void DeleteSnapshots(Slot below);

    /// <summary>Sends a message, which may be lost.</summary>
    /// <param name="seed">The receiver's name.</param>
    /// <param name="message">The message.</param>
    void Send(string seed, PeerMessage message);

    /// <summary>Asks the process at a seed's address for its report. So another process with the same name cannot speak for it.</summary>
    /// <param name="seed">The seed's name.</param>
    /// <param name="request">The request.</param>
    /// <param name="answered">Runs if the seed answers this request.</param>
    void Ask(string seed, ReportRequest request, Action<SeedReport> answered);

    /// <summary>Tells the operator what happens.</summary>
    /// <param name="text">One line.</param>
    /// <param name="isWarning">Whether something was lost.</param>
    void Log(string text, bool isWarning);
}

/// <summary>The options of a seed.</summary>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Name">The seed's name.</param>
/// <param name="Seeds">The names of all seeds, in ordinal order. Their places are the ids with which a table is formed.</param>
public sealed record SeedOptions(string Cluster, string Name, IReadOnlyList<string> Seeds)
{
    /// <summary>The group of the seeds, in a journal of its own.</summary>
    public static GroupId Group { get; } = new("seeds");

    /// <summary>The slots between two snapshots.</summary>
    public int SnapshotSlots { get; init; } = 512;

    /// <summary>The bytes of executed entries that stay in memory.</summary>
    public int RetainedBytes { get; init; } = 64 << 10;

    /// <summary>The ticks for which all seeds must answer, and their table be beyond repair, before a seed gives it up.</summary>
    public int GiveUpTicks { get; init; } = 200;

    /// <summary>The ticks between two marks of the disk.</summary>
    public int MarkTicks { get; init; } = 1200;
}
