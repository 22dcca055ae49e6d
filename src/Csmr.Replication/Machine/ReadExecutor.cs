using Csmr.Replication.Changes;
using Csmr.Replication.Keys;
using Csmr.Replication.Multicast;

namespace Csmr.Replication.Machine;

/// <summary>Answers each kind of read that passes no log.</summary>
internal sealed class ReadExecutor(Executor executor)
{
    private readonly SteadyReads _steady = new(executor);

    /// <summary>Answers one read on the present state.</summary>
    /// <param name="last">The context of the entry that was applied last.</param>
    /// <param name="nowMs">The group's time; 0 if it is unknown.</param>
    public CommandReply Answer(ReadOnlyMemory<byte> packed, AtomicMulticast multicast, in ApplyContext last, long nowMs)
    {
        switch (ReservedNames.FindKind(packed.Span))
        {
            case CallKind.RequestStatus when RequestStatusQuery.Read(ReservedNames.GetBody(packed)) is { } query:
                return Executed(last, RequestStatusQuery.Answer(multicast.Requests.Find(query, last.TimeMs), last.TimeMs));
            case CallKind.Changes when ChangeQuery.Read(ReservedNames.GetBody(packed)) is { } changes:
                var undecided = multicast.Pending.Where(static call => call.Images.Count > 0);
                return Executed(last, executor.ReadChanges(changes, undecided, multicast.Moving));
            case CallKind.Steady when SteadyRead.Read(ReservedNames.GetBody(packed)) is { } steady:
                return _steady.Answer(steady, multicast, last);
            case CallKind.Index:
                return Executed(last, IndexQuestion.Answer(ReservedNames.GetBody(packed).Span, executor.Locations));
            case CallKind.Usage:
                return Executed(last, executor.Transfer.ReadUsage());
            default:
                // Also for a broken query: the executor answers that with a fault.
                return Execute(packed, multicast, last, nowMs);
        }
    }

    private static CommandReply Executed(in ApplyContext last, Outcome outcome) => new(CommandReplyKind.Executed, last.Slot, outcome);

    private CommandReply Execute(ReadOnlyMemory<byte> packed, AtomicMulticast multicast, in ApplyContext last, long nowMs)
    {
        if (multicast.MustBeOrdered(packed) || executor.IsOutdated(packed, last, nowMs))
        {
            return CommandReply.Of(CommandReplyKind.MustBeOrdered);
        }

        return executor.ServesKeyOf(packed, out var originalGroup, out var range)
            ? Executed(last, executor.Execute(packed, last, isRead: true))
            : MovedKeys.MakeReply(originalGroup, range);
    }
}
