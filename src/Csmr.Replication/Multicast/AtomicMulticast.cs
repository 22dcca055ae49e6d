using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast.Resets;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>
/// Composite operations over several groups, as seen by one of the groups, and the commands of this group that conflict with them.
/// It is Skeen's algorithm, run by replicated groups (<c>docs/inside/multicast.md</c>). It and its parts are replicated state.
/// </summary>
internal sealed class AtomicMulticast : IOrderedActions
{
    private readonly GroupId _self;
    private readonly Executor _executor;
    private readonly SessionTable _sessions;
    private readonly CurrentEntry _entry = new();
    private readonly ExecutionOrder _order;
    private readonly LogicalClock _clock;
    private readonly MoveGuard _moves;
    private readonly StepExecutor _steps;
    private readonly UndecidedSteps _undecided;
    private readonly OwnSteps _runner;
    private readonly TentativeSteps _tentative;
    private readonly VoteRounds _rounds;
    private readonly OwedMessages _owed;
    private readonly StuckCalls _stuck;
    private readonly DroppedCalls _dropped;
    private readonly ResetSteps _resets;

    public AtomicMulticast(GroupId self, Executor executor, SessionTable sessions, ICompositeLanguage? language)
    {
        (_self, _executor, _sessions) = (self, executor, sessions);
        (_order, _clock) = (new ExecutionOrder(this), new LogicalClock(self));
        (Channels, Requests) = (new Channels(self), new OpenRequests(sessions, _entry));
        _moves = new MoveGuard(executor, _order, _entry);
        _steps = new StepExecutor(self, executor, sessions, language, _moves, _entry);
        sessions.IsAbout = _steps.IsAbout;
        _undecided = new UndecidedSteps(executor, _steps, _entry);
        _runner = new OwnSteps(_steps, _undecided, Channels, _entry);
        var shared = new SharedRuns(executor.Factory, new MethodExecutor(executor), _steps, _entry);
        _tentative = new TentativeSteps(_steps, _undecided, _runner, shared, _entry);
        _owed = new OwedMessages(_order, Channels);
        _stuck = new StuckCalls(_order, Requests, Channels, _steps, _undecided, _owed);
        _dropped = new DroppedCalls(Requests);
        var votes = new VoteSender(Channels, sessions);
        _rounds = new VoteRounds(self, _clock, _order, Requests, Channels, votes, _moves, _steps, _tentative, _stuck, _dropped, _entry);
        _resets = new ResetSteps(_order, _rounds, Channels, _stuck, _dropped, executor.Locations, _entry);
    }

    public Channels Channels { get; }

    public OpenRequests Requests { get; }

    public long LastReset => _resets.Number;

    public int OpenRounds => _rounds.Count;

    /// <summary>Whether the order is empty. Then commands and reads are executed at once.</summary>
    public bool IsIdle => _order.All.Count == 0;

    /// <summary>The composite operations that are not exposed, in the order of arrival.</summary>
    public IEnumerable<Composite> Pending => _order.All.OfType<Composite>();

    /// <inheritdoc cref="MoveGuard.Moving"/>
    public IEnumerable<Footprint> Moving => _moves.Moving;

    /// <summary>The memory of pending operations and channels, in bytes. It is the same at every replica.</summary>
    public long PendingBytes => _order.Bytes + Channels.UnacknowledgedBytes + _undecided.Bytes;

    bool IOrderedActions.WaitsForExposure => _sessions.Level >= Replay.GivesCallsUp;

    // What waits for a missing group takes no room from other calls. It does not grow (M8).
    private bool IsFull => IsFullWithout(default) && IsFullWithout(_stuck.Measure());

    public void BeginEntry(Slot slot, long timeMs)
    {
        (_entry.Slot, _entry.TimeMs) = (slot, timeMs);
        _entry.WaitedBytes = 0;
        Requests.Released.Clear();
    }

    /// <summary>Handles a command of a gateway.</summary>
    public CommandReply Submit(in Command command)
    {
        if (Requests.ReplyIfOpen(command) is { } known)
        {
            return known;
        }

        if (!_sessions.IsNew(command, _entry.TimeMs, out var reply))
        {
            return !command.IsComposite && reply.Outcome is { } answer && _executor.HasEnded(command.Invocation, answer, _entry.TimeMs)
                ? CommandReply.Of(CommandReplyKind.Superseded)
                : reply;
        }

        if (command.IsComposite)
        {
            return SubmitComposite(command);
        }

        return IsIdle ? ExecuteNow(command) : SubmitSingle(command);
    }

    /// <summary>Handles a batch of another group, and returns the number of the last message received from that group.</summary>
    /// <exception cref="WireFormatException">The bytes are no batch. Nothing was taken.</exception>
    public long Receive(ReadOnlyMemory<byte> proposal)
    {
        var received = Channels.Receive(proposal, ReceiveMessage);
        _order.RunReady();
        return received;
    }

    public void Take(GroupNotice notice, WireWriter reply)
    {
        switch (notice)
        {
            case CallsOverdue overdue:
                _stuck.NoteOverdue(overdue.UntilMs);
                break;
            case ResetNotice step:
                _resets.Take(step).Write(reply);
                break;
        }
    }

    /// <inheritdoc cref="StuckCalls.FindOldestMs"/>
    public long? FindOldestWaitMs() => _stuck.FindOldestMs();

    public PendingComposite Describe(Composite composite) =>
        new(composite.Command.Id, composite.Call.Destinations, composite.SinceMs, composite.IsFinal, composite.IsExecuted)
        {
            IsGivenUp = composite.IsGivenUp,
            WaitsFor = _owed.Find(composite),
            Program = composite.Call.Program,
        };

    /// <summary>Whether a read conflicts with an operation in the order.</summary>
    public bool MustBeOrdered(ReadOnlyMemory<byte> invocation) => !IsIdle && _order.Conflicts(_executor.GetFootprint(invocation));

    /// <summary>Whether a command would be refused, because it conflicts with a stuck operation.</summary>
    public bool IsBlocked(byte[] invocation) => _stuck.HasStuck && _stuck.FindRejection(_executor.GetFootprint(invocation)) is not null;

    public void Snapshot(WireWriter writer, int level)
    {
        writer.VarUInt((ulong)_clock.Now);
        OrderSnapshot.Write(_order, writer, level);
        _rounds.Snapshot(writer);
        Channels.Snapshot(writer, level);
        if (level >= Replay.ResetsGroups)
        {
            _resets.Snapshot(writer);
        }
    }

    /// <summary>Reads the output of <see cref="Snapshot"/>, into a state just made.</summary>
    /// <exception cref="WireFormatException">The bytes are no such state.</exception>
    public void Restore(ref WireReader reader, int level)
    {
        _clock.Restore(reader.Number());
        new OrderSnapshot(_self, _steps).Read(_order, ref reader, level);
        foreach (var operation in _order.All)
        {
            SnapshotRules.Require(Requests.FindOpen(operation.Command.Id) is null, "an operation is there twice");
            Requests.Add(operation);
            if (operation is Composite composite)
            {
                _moves.Add(composite);
                _undecided.Restore(composite);
            }
        }

        _rounds.Restore(ref reader);
        Channels.Restore(ref reader, level);
        if (level >= Replay.ResetsGroups)
        {
            _resets.Restore(ref reader);
        }
    }

    void IOrderedActions.Execute(OrderedCommand command)
    {
        if (_entry.TimeMs >= command.Command.ExpiresAtMs)
        {
            // The command has expired while it waited. Its caller may have been told that it will not be executed.
            command.Reply = CommandReply.Of(CommandReplyKind.Expired);
            return;
        }

        if (_entry.WaitedBytes >= _sessions.Limits.BatchBytesMax && _sessions.Level >= Levels.BoundsBatches)
        {
            // FS4: the end of one operation may let thousands of commands run. They are bounded like a batch.
            command.Reply = CommandReply.Of(CommandReplyKind.Deferred);
            return;
        }

        command.Reply = _executor.ServesKeyOf(command.Command.Invocation, out var originalGroup, out var range)
            ? Answer(_steps.Execute(command.Command, command.Command.Invocation))
            : MovedKeys.MakeReply(originalGroup, range);
        _sessions.OnExecuted(command.Command.Id, _entry.Slot);
        _entry.WaitedBytes += new KeptResult(Fingerprint: 0, command.Reply).Bytes.Long;
    }

    bool IOrderedActions.Proceed(Composite composite)
    {
        if (!_runner.Proceed(composite))
        {
            return false;
        }

        composite.Reply = _entry.Answer(composite.PackOwnResults());
        _sessions.OnExecuted(composite.Command.Id, _entry.Slot);
        return true;
    }

    void IOrderedActions.Clear(Composite composite)
    {
        if (composite.Cleared[composite.Self])
        {
            // The other groups know it from this group's proposal.
            return;
        }

        composite.Cleared[composite.Self] = true;
        if (composite.GivenUpFor is { } waitsFor && !composite.Command.GiveUp.IsRemembered())
        {
            Channels.SendToOthers(composite.Call.Destinations, new GivenUp(composite.Command.Id, waitsFor));
            return;
        }

        Channels.SendToOthers(composite.Call.Destinations, new Cleared(composite.Command.Id));
    }

    void IOrderedActions.Release(OrderedOperation operation) => Requests.Release(operation);

    void IOrderedActions.Expose(Composite composite)
    {
        _moves.Remove(composite);
        Requests.Close(composite);
        if (composite.IsGivenUp || composite.Verdict == false)
        {
            _dropped.Add(composite);
        }
    }

    // Copies the invocation, so that a kept command does not hold the whole log entry in memory.
    private static Command Detach(in Command command) => command with { Invocation = command.Invocation.ToArray() };

    private bool IsFullWithout((int Count, long Bytes) part) =>
        _order.All.Count - part.Count >= _sessions.Limits.PendingMax || PendingBytes - part.Bytes >= _sessions.Limits.PendingBytesMax;

    private CommandReply Answer(Outcome outcome) =>
        Outbox.IsNoRoom(outcome) ? CommandReply.Of(CommandReplyKind.OutboxFull) : _entry.Answer(outcome);

    private CommandReply ExecuteNow(in Command command)
    {
        if (!_executor.ServesKeyOf(command.Invocation, out var originalGroup, out var range))
        {
            return MovedKeys.MakeReply(originalGroup, range);
        }

        var outcome = _steps.Execute(command, command.Invocation);
        if (Outbox.IsNoRoom(outcome))
        {
            return Answer(outcome);
        }

        _sessions.OnExecuted(command.Id, _entry.Slot);
        _sessions.Keep(command, _entry.Slot, outcome);
        return _entry.Answer(outcome);
    }

    /// <summary>Handles a command while the order is not empty. If it conflicts with an operation there, it is ordered too.</summary>
    private CommandReply SubmitSingle(in Command command)
    {
        var footprint = _executor.GetFootprint(command.Invocation);
        if (!_order.Conflicts(footprint))
        {
            return ExecuteNow(command);
        }

        if (_stuck.FindRejection(footprint) is { } blocked)
        {
            return blocked;
        }

        if (IsFull)
        {
            return CommandReply.Of(CommandReplyKind.SessionsFull);
        }

        var operation = new OrderedCommand { Command = Detach(command), Footprint = footprint, Timestamp = _clock.Next(), IsFinal = true };
        Requests.Add(operation);
        _order.Add(operation);
        _order.RunReady();
        return Requests.ReplyFirst(operation);
    }

    private CommandReply SubmitComposite(in Command submitted)
    {
        var head = MulticastCall.FindSplit(submitted.Invocation);
        if (head is { HasAllShares: false } && _sessions.Level >= Levels.SplitsCalls)
        {
            return AnswerUnknownShare(submitted);
        }

        // Operations that another group has accepted arrive by its channel and are never refused here.
        if (IsFull || _sessions.LongBytes >= _sessions.Limits.LongBytesMax)
        {
            return CommandReply.Of(CommandReplyKind.SessionsFull);
        }

        var split = head is not null && _sessions.Level >= Levels.SplitsCalls ? SplitCall.Read(submitted) : null;
        var command = split?.ToShare(split.Lead) ?? Detach(submitted);
        if (_steps.Read(command) is not var (call, run) || (head is not null && split?.Lead != call.IndexOf(_self)))
        {
            var message = $"Group '{_self}' cannot execute this: the composite operation is unknown to it.";
            return _entry.Answer(Outcome.Fault("bad-composite", message));
        }

        var content = OpenRequests.GetContent(command);
        if (_rounds.FindRejection(command.Id, content, call, run) is { } rejection)
        {
            return rejection;
        }

        var composite = _rounds.Begin(command, content, call, run, split);
        _order.RunReady();
        return Requests.ReplyFirst(composite);
    }

    /// <summary>
    /// Answers a gateway's question about a split operation of which this group knows nothing. Only the lead begins one. If the lead has
    /// answered, the question has no steps, and this group has forgotten its answer.
    /// </summary>
    private CommandReply AnswerUnknownShare(in Command command) => _steps.Read(command) is var (call, run)
        ? _rounds.FindObstacle(call, run) ?? MovedKeys.RetrySoon
        : CommandReply.Of(CommandReplyKind.Expired);

    private void ReceiveMessage(GroupId from, ChannelMessage message)
    {
        if (message is Proposed or Voided)
        {
            _rounds.TakeVote(from, message);
            return;
        }

        // A reset removes operations without waiting for their messages.
        var composite = Requests.FindOpen(message.Id) as Composite;
        if (message is Greeting || (composite is null && Channels.HasClosed))
        {
            return;
        }

        // M1: the sender has this group's proposal, so the operation stays here until the sender's vote has arrived.
        Invariant.Require(composite is not null && composite.Call.IndexOf(from) >= 0, "M1");
        var sender = composite.Call.IndexOf(from);
        switch (message)
        {
            case Cleared:
                composite.Cleared[sender] = true;
                break;
            case GivenUp givenUp:
                Invariant.Require(composite.IsGivenUp || !composite.IsExecuted, "M10");
                composite.Cleared[sender] = true;
                _stuck.GiveUp(composite, givenUp.WaitsFor);
                break;
            case Voted vote:
                Invariant.Require(composite.Run.IsUndoable && composite.HasFirstPhase(sender) && composite.Votes[sender] is null, "U2");
                composite.Votes[sender] = vote.IsYes;
                break;
            case StepSettled settled:
                Invariant.Require(settled.Step < composite.Run.StepCount && composite.Run.GetGroup(settled.Step) == sender, "M1");
                Invariant.Require(!composite.Results.ContainsKey(settled.Step), "M1");
                composite.Settle(settled.Step, settled.Result, _entry.Slot);
                break;
            default:
                throw new InvalidOperationException($"unknown message {message.GetType().Name}");
        }

        _order.OnChanged(composite);
    }
}
