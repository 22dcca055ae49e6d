using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>P2: the group takes part in a composite operation only if it has the keys, and keeps them until it is executed.</summary>
internal sealed class MoveGuard(Executor executor, ExecutionOrder order, CurrentEntry entry)
{
    // Keys that wait for a move are closed for new composite operations for this time. The mover tries again much sooner.
    private const long ReservedMs = 1_000;

    private readonly List<Composite> _moves = [];

    /// <summary>The keys of the moves that this group has not executed yet.</summary>
    public IEnumerable<Footprint> Moving => _moves.Where(static move => !move.IsExecuted).Select(static move => move.Footprint);

    /// <summary>Whether an invocation is a step of a move. Outside a move, only a defect of a gateway can send one.</summary>
    public static bool IsMoveStep(ReadOnlyMemory<byte> invocation) =>
        invocation.Span is [_, (byte)'$', ..] && ReservedNames.FindKind(invocation.Span) == CallKind.Operation
        && TransferOperations.IsMove(GetOperationName(invocation));

    /// <summary>Notes an operation of the order, if it is a move.</summary>
    public void Add(Composite composite)
    {
        // Only operations with a request fingerprint can be moves. The check would pack the steps of all others for nothing.
        if (composite.Call.Request is not null && IsMove(composite.Run))
        {
            _moves.Add(composite);
        }
    }

    public void Remove(Composite composite) => _moves.Remove(composite);

    public bool Contains(Composite composite) => _moves.Contains(composite);

    /// <summary>Finds out whether key locations prevent this group from taking part in an operation; null if not.</summary>
    public CommandReply? FindRejection(MulticastCall call, ICompositeRun run, int self)
    {
        if (executor.Locations.Reserved is { } old && old.UntilMs <= entry.TimeMs)
        {
            executor.Locations.Reserved = null;
        }

        if (call.Request is null && _moves.Count == 0 && executor.Locations is { IsEmpty: true, Reserved: null })
        {
            // The usual case: no key was ever moved from or to here, and the operation names no moved key.
            return null;
        }

        if (IsMove(run))
        {
            var takesKeysAway = run.GetGroup(0) == self;
            return takesKeysAway ? FindRejectionOfMove(executor.GetFootprint(run, self)) : null;
        }

        for (var step = 0; step < run.StepCount; step++)
        {
            if (run.GetGroup(step) == self
                && run.Preview(step) is { } preview && !executor.ServesKeyOf(preview, out var originalGroup, out var range))
            {
                return MovedKeys.MakeReply(originalGroup, range);
            }
        }

        // If a running move came first, the keys would be gone when this operation is executed, while the other groups would execute it.
        var reserved = executor.Locations.Reserved?.Footprint ?? Footprint.None;
        return (reserved != Footprint.None || _moves.Count > 0) && executor.GetFootprint(run, self) is var footprint
            && (footprint.ConflictsWith(reserved) || _moves.Exists(move => !move.IsExecuted && move.Footprint.ConflictsWith(footprint)))
            ? MovedKeys.RetrySoon
            : null;
    }

    /// <summary>
    /// A timestamp that is not final may become larger than that of the move, and then the keys would be gone. So a move waits until all
    /// conflicting operations are executed, and blocks new ones meanwhile.
    /// </summary>
    private CommandReply? FindRejectionOfMove(Footprint footprint)
    {
        if (footprint.Items is not [var range, ..])
        {
            return null;
        }

        var reserved = executor.Locations.Reserved;
        var mustWait = order.MustWait(footprint);
        if (reserved is null || (reserved.From == range.From && reserved.To == range.To))
        {
            executor.Locations.Reserved = mustWait ? new Reservation(range.From, range.To!, entry.TimeMs + ReservedMs) : null;
        }

        return mustWait ? MovedKeys.RetrySoon : null;
    }

    /// <summary>One group packs the keys, the other takes them, and the first one deletes them. These steps have no other order.</summary>
    private static bool IsMove(ICompositeRun run) =>
        run.StepCount == 3 && run.GetGroup(0) == run.GetGroup(2) && run.GetGroup(0) != run.GetGroup(1)
        && IsStep(run, 0, TransferOperations.Export) && IsStep(run, 1, TransferOperations.Import)
        && IsStep(run, 2, TransferOperations.Release);

    public static bool IsStep(ICompositeRun run, int step, string operation) =>
        run.Preview(step) is { } preview && GetOperationName(preview) == operation;

    private static string GetOperationName(ReadOnlyMemory<byte> invocation)
    {
        var reader = new WireReader(invocation);
        try
        {
            return reader.String();
        }
        catch (WireFormatException)
        {
            return "";
        }
    }
}
