using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <summary>The requests whose operations are in the order, and their answers. Afterwards the session table keeps the answer.</summary>
internal sealed class OpenRequests(SessionTable sessions, CurrentEntry entry)
{
    // Other groups may not have executed the operation when its answer is released, and the gateway asks for the answer again.
    private const long KeptAfterReleaseMs = 60_000;

    private static readonly CommandReply Waiting = CommandReply.Of(CommandReplyKind.Waiting);

    private readonly Dictionary<RequestId, OrderedOperation> _open = [];

    /// <summary>Answers released by this entry, of requests that were answered <see cref="CommandReplyKind.Waiting"/> before.</summary>
    public List<(RequestId Id, CommandReply Reply)> Released { get; } = [];

    public int Level => sessions.Level;

    /// <summary>M7: it differs between two tries of a request if keys were moved. Then their groups and steps may differ too.</summary>
    public static ulong GetContent(in Command command) => command.IsComposite && MulticastCall.FindSplit(command.Invocation) is { } split
        ? split.Content
        : SessionTable.Fingerprint(command.Invocation.Span);

    public void Add(OrderedOperation operation) => _open.Add(operation.Command.Id, operation);

    public OrderedOperation? FindOpen(RequestId id) => _open.TryGetValue(id, out var open) ? open : null;

    /// <summary>Finds the answer to a request, or <see cref="CommandReplyKind.Waiting"/>; null if nothing is known of it.</summary>
    public CommandReply? Find(RequestId id) =>
        FindOpen(id) is { } open ? FindReply(open) ?? Waiting : sessions.Find(id)?.Reply ?? FindTemporary(id);

    /// <inheritdoc cref="ReplicatedMachine.FindAwaited"/>
    public CommandReply? FindAwaited(RequestId id) => _open.ContainsKey(id) ? Find(id) : sessions.FindFirstAnswer(id) ?? FindTemporary(id);

    /// <summary>Finds the answer to a request with the same content; null if the group knows nothing of it, and would have to.</summary>
    public CommandReply? Find(in RequestStatusQuery query, long timeMs)
    {
        var fingerprint = FindOpen(query.Id) is { } open
            ? sessions.Qualify(open.Command.Request, open.Command.OriginalGroup)
            : sessions.Find(query.Id)?.Fingerprint;
        if (fingerprint is { } known)
        {
            var isSame = Command.AreSame(known, sessions.Qualify(query.Request, query.OriginalGroup), Level);
            return !isSame ? CommandReply.Of(CommandReplyKind.IdReused)
                : query.OriginalGroup is { } shard && FindOpen(query.Id) is null
                    ? sessions.Find(query.Id, service => shard.Service.SequenceEqual(service))?.Reply
                    : Find(query.Id);
        }

        // A request that has expired may have been executed, and be forgotten.
        return sessions.IsAcknowledged(query.Id) ? CommandReply.Of(CommandReplyKind.Superseded)
            : query.ExpiresAtMs > 0 && timeMs >= query.ExpiresAtMs ? CommandReply.Of(CommandReplyKind.Expired)
            : null;
    }

    /// <summary>Finds the reason why this group cannot take part in an operation of another group; null if it can.</summary>
    public CommandReplyKind? FindObjection(in Command command)
    {
        // The content is the same: the other group has dropped the result, or the voided round, and has started again.
        if (FindOpen(command.Id) is { } open)
        {
            var mayBeGivenUp = open is Composite { Unpromised: not 0 };
            return GetContent(open.Command) == GetContent(command) && !mayBeGivenUp ? CommandReplyKind.Expired
                : IsSame(open.Command, command) ? CommandReplyKind.Moved // An earlier try, which may come to nothing, is still open here.
                : CommandReplyKind.IdReused;
        }

        if (sessions.Find(command.Id) is { } kept)
        {
            var isSame = Command.AreSame(kept.Fingerprint, sessions.GetFingerprint(command), Level);
            return isSame ? CommandReplyKind.Expired : CommandReplyKind.IdReused;
        }

        return sessions.IsAcknowledged(command.Id) ? CommandReplyKind.Superseded : null;
    }

    /// <summary>Answers the repetition of an open request; null if no request with its id is open.</summary>
    public CommandReply? ReplyIfOpen(in Command command) => FindOpen(command.Id) is not { } open ? null
        : !IsSame(open.Command, command) ? CommandReply.Of(CommandReplyKind.IdReused)
        : FindReply(open) is { } reply ? reply
        : GetContent(open.Command) != GetContent(command) ? Waiting
        : ReplyPending(open);

    /// <summary>Answers the command that has just put an operation into the order.</summary>
    public CommandReply ReplyFirst(OrderedOperation operation)
    {
        if (!operation.IsReleased)
        {
            return ReplyPending(operation);
        }

        Released.RemoveAll(released => released.Id == operation.Command.Id);
        var reply = operation.Reply;
        return reply.Kind == CommandReplyKind.Replayed ? reply with { Kind = CommandReplyKind.Executed } : reply;
    }

    /// <summary>Answers an operation that was given up.</summary>
    public void GiveUp(Composite composite) => Released.Add((composite.Command.Id, FindReply(composite)!.Value));

    public void Release(OrderedOperation operation)
    {
        if (operation is Composite { IsGivenUp: true })
        {
            return;
        }

        Released.Add((operation.Command.Id, operation.Reply));
        if (operation is OrderedCommand)
        {
            Close(operation);
        }
        else
        {
            // Repetitions get this reply until the operation is exposed.
            operation.Reply = operation.Reply with { Kind = CommandReplyKind.Replayed };
        }
    }

    /// <summary>The operation has left the order: hands its answer to the session table.</summary>
    public void Close(OrderedOperation operation)
    {
        _open.Remove(operation.Command.Id);
        var command = Prolong(operation.Command);
        if (operation is Composite { GivenUpFor: { } waitsFor } composite)
        {
            // M9: a read must not be confirmed later. A write has left no trace, so its client may retry it with the same key.
            if (composite.Command.GiveUp.IsRemembered())
            {
                sessions.Keep(command, sessions.GetFingerprint(command), CommandReply.Blocked(waitsFor));
            }

            return;
        }

        if (operation.Reply.Outcome is { } outcome)
        {
            sessions.Keep(command, operation.Reply.Slot, outcome);
        }
    }

    /// <summary>No group executes an operation: answers it if it was in the order here, and refuses late copies.</summary>
    public void Void(Voided voided, bool wasInOrder)
    {
        var reply = voided.Reply;
        if (wasInOrder)
        {
            _open.Remove(voided.Id);
            Released.Add((voided.Id, reply));
        }

        if (!voided.IsTemporary && !_open.ContainsKey(voided.Id) && sessions.Find(voided.Id) is null && !sessions.IsAcknowledged(voided.Id))
        {
            var unmet = new Command(voided.Id, entry.TimeMs + voided.RemainingMs, 0, false, ReadOnlyMemory<byte>.Empty, IsComposite: true);
            sessions.Keep(unmet, voided.Request, reply);
        }
    }

    private static CommandReply? FindReply(OrderedOperation open) =>
        open is Composite { GivenUpFor: { } waitsFor } ? CommandReply.Blocked(waitsFor) : open.IsReleased ? open.Reply : null;

    private Command Prolong(in Command command) =>
        command with { ExpiresAtMs = Math.Max(command.ExpiresAtMs, entry.TimeMs + KeptAfterReleaseMs) };

    private bool IsSame(in Command one, in Command other) =>
        Command.AreSame(sessions.GetFingerprint(one), sessions.GetFingerprint(other), Level);

    private CommandReply ReplyPending(OrderedOperation operation) => operation is Composite { IsTentative: true } composite
        && composite.Run.IsFinished(composite.Self) && (!composite.Run.IsUndoable || composite.Votes[composite.Self] == true)
        ? ReplyTentatively(composite)
        : Waiting;

    private CommandReply ReplyTentatively(Composite composite)
    {
        composite.IsAnswered = composite.Command.GiveUp != GiveUpRule.Never;
        return new CommandReply(CommandReplyKind.Tentative, entry.Slot, composite.PackOwnResults()) { Clock = composite.Timestamp.Clock };
    }

    /// <summary>Finds the answer of the last entry to an operation whose keys were moved or blocked. Such answers are not kept.</summary>
    private CommandReply? FindTemporary(RequestId id)
    {
        foreach (var (released, reply) in Released)
        {
            if (released == id && reply.IsTemporary)
            {
                return reply;
            }
        }

        return null;
    }
}
