using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Seeds;

/// <summary>How far a seed takes part.</summary>
public enum SeedStage
{
    /// <summary>It has no usable data. It waits until the leader adds it, or until all seeds are without data.</summary>
    Empty = 0,

    /// <summary>It forms a new table with the others, or writes its first record after the leader has added it.</summary>
    Beginning = 1,

    /// <summary>It has a replica of a table.</summary>
    Member = 2,
}

/// <summary>A message to or from a seed. <see cref="SeedCodec"/> packs it.</summary>
public abstract record SeedMessage;

/// <summary>A message between two replicas of a table.</summary>
/// <param name="Table">The id of the sender's table; 0 before the table is formed.</param>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
/// <param name="Message">The message.</param>
public sealed record PeerMessage(ulong Table, ReplicaId From, ReplicaId To, Message Message) : SeedMessage;

/// <summary>Asks a seed for its <see cref="SeedReport"/>.</summary>
/// <param name="Disk">The number of the asking seed's disk; empty if it has none.</param>
public sealed record ReportRequest(string Disk) : SeedMessage;

/// <summary>What a seed tells the others about itself.</summary>
/// <param name="Stage">Its stage.</param>
/// <param name="Draw">A random number. The seed draws another one each time that it becomes empty.</param>
/// <param name="Replica">Its replica, if it is a member.</param>
public sealed record SeedReport(SeedStage Stage, ulong Draw, ReplicaReport? Replica) : SeedMessage
{
    /// <summary>Whether the seed's server is stopping, and its silo still needs the table. The host sets it.</summary>
    public bool IsSiloStopping { get; init; }
}

/// <summary>The replica of a seed.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Ticket">The data that its table was formed with.</param>
/// <param name="Configuration">The newest configuration that it knows as chosen.</param>
/// <param name="Disk">The number of its disk; empty if the disk keeps no marks.</param>
/// <param name="Marks">The marks of the disk's last starts.</param>
/// <param name="Remembered">The newest mark that it remembers of the asking seed's disk.</param>
public sealed record ReplicaReport(
    ReplicaId Id, JoinTicket Ticket, GroupConfiguration Configuration, string Disk, IReadOnlyList<DiskMark> Marks, DiskMark? Remembered)
{
    /// <summary>The id of its table.</summary>
    public ulong Table => SeedReplica.GetTable(Ticket);
}

/// <summary>A server's request to the leader. The answer is a <see cref="TableAnswer"/> or a <see cref="NotLeading"/>.</summary>
/// <param name="Table">The id of the table that the server knows; 0 for none. Another table does not execute the command.</param>
/// <param name="Command">The command; null for a read.</param>
public sealed record TableRequest(ulong Table, MembersCommand? Command) : SeedMessage;

/// <summary>Asks a seed to pass a request to the leader, and to return its answer. It needs protocol 2.</summary>
/// <param name="Leader">The name of the leader.</param>
/// <param name="Request">The request.</param>
public sealed record RelayRequest(string Leader, TableRequest Request) : SeedMessage;

/// <summary>The leader's answer.</summary>
/// <param name="Table">The id of its table.</param>
/// <param name="Version">The table's version.</param>
/// <param name="IsDone">Whether a command was executed and not refused.</param>
/// <param name="Rows">All rows after a read; none after a command.</param>
/// <param name="Voting">The names of the seeds that vote and answer.</param>
public sealed record TableAnswer(ulong Table, long Version, bool IsDone, IReadOnlyList<MemberRow> Rows, IReadOnlyList<string> Voting)
    : SeedMessage;

/// <summary>The seed does not lead, or has stopped leading. A command may have been executed.</summary>
/// <param name="Stage">The seed's stage.</param>
/// <param name="Leader">The name of the seed that it follows; empty for none.</param>
public sealed record NotLeading(SeedStage Stage, string Leader = "") : SeedMessage;
