using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>
/// Composite operations over several groups, as seen by one of the groups (DESIGN §6: Skeen's algorithm run by replicated
/// groups), and the commands of this group that conflict with them. Part of the replicated state: a pure function of the log.
/// </summary>
internal sealed partial class AtomicMulticast : IOrderedActions
{
    /// <summary>
    /// The shortest time for which a delayed answer is kept after its release. Other groups may not have executed the operation yet, and the gateway
    /// asks for the answer again.
    /// </summary>
    private const long KeptAfterReleaseMs = 60_000;

    private readonly GroupId _self;
    private readonly Executor _executor;
    private readonly SessionTable _sessions;
    private readonly ICompositeLanguage? _language;
    private readonly SessionLimits _limits;
    private readonly ExecutionOrder _order;
    private readonly LogicalClock _clock;
    private readonly Dictionary<RequestId, OrderedOperation> _open = [];
    private readonly List<Composite> _moves = [];
    private Slot _slot;
    private long _timeMs;

    /// <summary>Makes one in its first state.</summary>
    public AtomicMulticast(GroupId self, Executor executor, SessionTable sessions, ICompositeLanguage? language, SessionLimits limits)
    {
        (_self, _executor, _sessions, _language, _limits) = (self, executor, sessions, language, limits);
        (_order, _clock) = (new ExecutionOrder(this), new LogicalClock(self));
        Channels = new Channels(self);
    }

    /// <summary>The channels to and from other groups.</summary>
    public Channels Channels { get; }

    /// <summary>Answers released by this entry, of requests that were answered <see cref="CommandReplyKind.Waiting"/> before. The caller clears the list.</summary>
    public List<(RequestId Id, CommandReply Reply)> Released { get; } = [];

    /// <summary>Whether the order is empty. Then commands and reads are executed at once.</summary>
    public bool IsIdle => _order.All.Count == 0;

    /// <summary>The composite operations that are not exposed, in the order of arrival.</summary>
    public IEnumerable<Composite> Pending => _order.All.OfType<Composite>();

    /// <summary>The memory of pending operations and outboxes, in bytes. It is the same at every replica.</summary>
    public long PendingBytes => _order.Bytes + Channels.OutboxBytes + _imageBytes;

    private bool IsFull => _order.All.Count >= _limits.PendingMax || PendingBytes >= _limits.PendingBytesMax;

    /// <summary>Starts a new entry.</summary>
    public void BeginEntry(Slot slot, long timeMs) => (_slot, _timeMs) = (slot, timeMs);

    /// <summary>Handles a command of a gateway.</summary>
    /// <returns>The reply.</returns>
    public CommandReply Submit(in Command command)
    {
        if (_open.TryGetValue(command.Id, out var open))
        {
            return ReplyOpen(open, command);
        }

        if (!_sessions.IsNew(command, _timeMs, out var reply))
        {
            return !command.IsComposite && reply.Outcome is { } answer && _executor.HasEnded(command.Invocation, answer, _timeMs)
                ? new CommandReply(CommandReplyKind.Superseded, Slot.None, null)
                : reply;
        }

        if (command.IsComposite)
        {
            return SubmitComposite(command);
        }

        return IsIdle ? ExecuteNow(command) : SubmitSingle(command);
    }

    /// <summary>Handles a batch of another group from the log.</summary>
    /// <returns>The number of the last message received from that group.</returns>
    /// <exception cref="WireFormatException">The bytes are no batch. Nothing was taken.</exception>
    public long Receive(ReadOnlyMemory<byte> proposal)
    {
        var received = Channels.Receive(proposal, ReceiveMessage);
        _order.RunReady();
        return received;
    }

    /// <summary>Whether a read conflicts with an operation in the order.</summary>
    public bool MustBeOrdered(ReadOnlyMemory<byte> invocation) => !IsIdle && _order.Conflicts(_executor.GetFootprint(invocation));

    /// <summary>Finds the state of a request.</summary>
    /// <returns>Its answer; <see cref="CommandReplyKind.Waiting"/>; null if nothing is known of it.</returns>
    public CommandReply? Find(RequestId id) => _open.TryGetValue(id, out var open)
        ? open.IsReleased ? open.Reply : new CommandReply(CommandReplyKind.Waiting, Slot.None, null)
        : _sessions.Find(id)?.Reply ?? FindMoved(id);

    /// <inheritdoc cref="ReplicatedMachine.FindAwaited"/>
    public CommandReply? FindAwaited(RequestId id) => _open.ContainsKey(id) ? Find(id) : _sessions.FindFirstAnswer(id) ?? FindMoved(id);

    /// <inheritdoc/>
    void IOrderedActions.Execute(OrderedCommand command)
    {
        if (_timeMs >= command.Command.ExpiresAtMs)
        {
            // The command has expired while it waited. Its caller may have been told that it will not be executed.
            command.Reply = new CommandReply(CommandReplyKind.Expired, Slot.None, null);
            return;
        }

        command.Reply = _executor.ServesKeyOf(command.Command.Invocation, out var originalGroup, out var range)
            ? new CommandReply(CommandReplyKind.Executed, _slot, Execute(command.Command, command.Command.Invocation))
            : MovedKeys.MakeReply(originalGroup, range);
        _sessions.OnExecuted(command.Command.Id, _slot);
    }

    /// <inheritdoc/>
    bool IOrderedActions.Proceed(Composite composite)
    {
        if (composite.Run.IsUndoable)
        {
            if (!ProceedToVerdict(composite))
            {
                return false;
            }
        }
        else
        {
            RunSteps(composite);
            if (!composite.Run.IsFinished(composite.Self))
            {
                return false;
            }
        }

        composite.Reply = new CommandReply(CommandReplyKind.Executed, _slot, PackOwnResults(composite));
        _sessions.OnExecuted(composite.Command.Id, _slot);
        return true;
    }

    /// <inheritdoc/>
    void IOrderedActions.Clear(Composite composite)
    {
        if (composite.Cleared[composite.Self])
        {
            // The other groups know it from this group's proposal.
            return;
        }

        composite.Cleared[composite.Self] = true;
        SendToOthers(composite.Call.Destinations, new Cleared(composite.Command.Id));
    }

    /// <inheritdoc/>
    void IOrderedActions.Release(OrderedOperation operation)
    {
        Released.Add((operation.Command.Id, operation.Reply));
        if (operation is OrderedCommand)
        {
            _open.Remove(operation.Command.Id);
            KeepAfterRelease(operation);
        }
        else
        {
            // Repetitions get this reply until the operation is exposed.
            operation.Reply = operation.Reply with { Kind = CommandReplyKind.Replayed };
        }
    }

    /// <inheritdoc/>
    void IOrderedActions.Expose(Composite composite)
    {
        _open.Remove(composite.Command.Id);
        _moves.Remove(composite);
        KeepAfterRelease(composite);
    }

    private void KeepAfterRelease(OrderedOperation operation)
    {
        if (operation.Reply.Outcome is { } outcome)
        {
            var kept = operation.Command with { ExpiresAtMs = Math.Max(operation.Command.ExpiresAtMs, _timeMs + KeptAfterReleaseMs) };
            _sessions.Keep(kept, operation.Reply.Slot, outcome);
        }
    }

    // Copies the invocation, so that a kept command does not hold the whole log entry in memory.
    private static Command Detach(in Command command) => command with { Invocation = command.Invocation.ToArray() };

    private static ulong GetContentFingerprint(in Command command) => SessionTable.Fingerprint(command.Invocation.Span);

    private bool IsSame(in Command one, in Command other) => Command.AreSame(one.GetFingerprint(_sessions.Level), other.GetFingerprint(_sessions.Level), _sessions.Level);

    private CommandReply ReplyOpen(OrderedOperation open, in Command command) =>
        !IsSame(open.Command, command) ? new CommandReply(CommandReplyKind.IdReused, Slot.None, null)
        : open.IsReleased ? open.Reply
        : IsOtherTry(open.Command, command) ? new CommandReply(CommandReplyKind.Waiting, Slot.None, null)
        : ReplyPending(open);

    /// <summary>M7: whether two tries of a request differ, because keys were moved. Then their groups may differ, and so may the steps of this group.</summary>
    private static bool IsOtherTry(in Command one, in Command other) => GetContentFingerprint(one) != GetContentFingerprint(other);

    private CommandReply ExecuteNow(in Command command)
    {
        if (!_executor.ServesKeyOf(command.Invocation, out var originalGroup, out var range))
        {
            return MovedKeys.MakeReply(originalGroup, range);
        }

        var outcome = Execute(command, command.Invocation);
        _sessions.OnExecuted(command.Id, _slot);
        _sessions.Keep(command, _slot, outcome);
        return new CommandReply(CommandReplyKind.Executed, _slot, outcome);
    }

    /// <summary>Handles a command while the order is not empty. If it conflicts with an operation there, it is ordered too (rule 6).</summary>
    private CommandReply SubmitSingle(in Command command)
    {
        var footprint = _executor.GetFootprint(command.Invocation);
        if (!_order.Conflicts(footprint))
        {
            return ExecuteNow(command);
        }

        if (IsFull)
        {
            return new CommandReply(CommandReplyKind.SessionsFull, Slot.None, null);
        }

        var operation = new OrderedCommand { Command = Detach(command), Footprint = footprint, Timestamp = _clock.Next(), IsFinal = true, IsExecuted = false };
        return AddToOrder(operation);
    }

    private CommandReply SubmitComposite(in Command submitted)
    {
        // Operations that another group has accepted arrive by its channel and are never refused here.
        if (IsFull || _sessions.LongBytes >= _limits.LongBytesMax)
        {
            return new CommandReply(CommandReplyKind.SessionsFull, Slot.None, null);
        }

        var command = Detach(submitted);
        if (Read(command) is not { } read)
        {
            return new CommandReply(
                CommandReplyKind.Executed, _slot, Outcome.Fault("bad-composite", $"Group '{_self}' cannot execute this: the composite operation is unknown to it."));
        }

        // The operation has a voided round that is still open. Its missing votes could not be told from those of a new round.
        var key = (command.Id, GetContentFingerprint(command));
        if (_rounds.TryGetValue(key, out var voided))
        {
            return voided.IsMoved ? MovedKeys.RetrySoon : new CommandReply(CommandReplyKind.Expired, Slot.None, null);
        }

        if (FindRejection(read.Call, read.Run) is { } rejection)
        {
            return rejection;
        }

        var round = new VoteRound(read.Call.Destinations, key.Item2);
        _rounds.Add(key, round);
        var composite = AddComposite(command, read.Call, read.Run, round);
        Close(round, command.Id);
        return AddToOrder(composite);
    }

    /// <summary>Adds an operation to the order, and answers at once if nothing conflicts with it.</summary>
    private CommandReply AddToOrder(OrderedOperation operation)
    {
        if (operation is OrderedCommand)
        {
            _open.Add(operation.Command.Id, operation);
            _order.Add(operation);
        }

        _order.RunReady();
        if (!operation.IsReleased)
        {
            return ReplyPending(operation);
        }

        Released.RemoveAll(released => released.Id == operation.Command.Id);
        return operation.Reply.Kind == CommandReplyKind.Replayed ? operation.Reply with { Kind = CommandReplyKind.Executed } : operation.Reply;
    }

    /// <summary>Adds a composite operation: proposes a timestamp, holds its footprint and passes the operation on (rule 1).</summary>
    private Composite AddComposite(in Command command, MulticastCall call, ICompositeRun run, VoteRound round)
    {
        var self = call.IndexOf(_self);
        var footprint = GetFootprint(run, self);

        // Only if the gateway suggests a clock: logs of format versions without suggested clocks have to replay as before.
        var isFree = command.SuggestedClock > 0 && !_order.Conflicts(footprint);
        var composite = new Composite
        {
            Command = command,
            Call = call,
            SinceMs = _timeMs,
            Self = self,
            Run = run,
            Footprint = footprint,
            Timestamp = _clock.Next(command.SuggestedClock, _timeMs),
            IsFinal = false,
            Cleared = new bool[call.Destinations.Count],
        };
        round.Composite = composite;
        TrackMove(composite);
        _open.Add(command.Id, composite);
        _order.Add(composite);
        if (isFree && command.AllowsTentative && _clock.Now == command.SuggestedClock && call.Destinations.Count > 1 && !footprint.IsEverything)
        {
            ExecuteTentatively(composite);
        }

        SendVote(round, MakeProposal(composite, isFree));
        return composite;
    }

    private (MulticastCall Call, ICompositeRun Run)? Read(in Command command)
    {
        try
        {
            var call = MulticastCall.Read(command.Invocation);
            if (call.IndexOf(_self) < 0 || _language is null)
            {
                return null;
            }

            // If a step's group is not a destination, no group would execute the step, and all others would wait for it.
            var run = _language.Start(call.Program);
            return Enumerable.Range(0, run.StepCount).All(step => run.GetGroup(step) < call.Destinations.Count) && (!run.IsUndoable || _sessions.Level >= Levels.TakesStepsBack) ? (call, run) : null;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
