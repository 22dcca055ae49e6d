using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <summary>The entry that is being applied, for all parts of <see cref="AtomicMulticast"/>.</summary>
internal sealed class CurrentEntry
{
    public Slot Slot { get; set; }

    public long TimeMs { get; set; }

    /// <summary>The long answers of the commands that had waited for their turn, in bytes.</summary>
    public long WaitedBytes { get; set; }

    public ApplyContext GetContext(in Command command) =>
        new(Slot, TimeMs, command.IsCallerSession ? command.Id.Session : SessionId.None)
        {
            Trace = command.Trace,
            MustNotGrow = command.MustNotGrow,
        };

    public CommandReply Answer(Outcome outcome) => new(CommandReplyKind.Executed, Slot, outcome);
}
