using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast.Resets;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>
/// The open rounds of votes: they decide which operations take place, and their final timestamps (steps 1 and 2 in
/// <c>docs/inside/multicast.md</c>).
/// </summary>
internal sealed class VoteRounds(
    GroupId self, LogicalClock clock, ExecutionOrder order, OpenRequests requests, Channels channels, VoteSender sender,
    MoveGuard moves, StepExecutor steps, TentativeSteps tentative, StuckCalls stuck, DroppedCalls dropped, CurrentEntry entry)
{
    private readonly Dictionary<(RequestId Id, ulong Content), VoteRound> _rounds = [];

    // The votes about split operations that have overtaken the lead's proposal. No operation is in both tables.
    private readonly Dictionary<(RequestId Id, ulong Content), VoteRound> _awaitingLead = [];

    public int Count => _rounds.Count + _awaitingLead.Count;

    /// <summary>
    /// Finds out why no round can begin about the operation of a gateway; null if one can. A voided round must be closed first, because
    /// its missing votes could not be told from those of a new round.
    /// </summary>
    public CommandReply? FindRejection(RequestId id, ulong content, MulticastCall call, ICompositeRun run) =>
        _rounds.TryGetValue((id, content), out var voided)
            ? voided.TemporaryVoid?.Reply ?? CommandReply.Of(CommandReplyKind.Expired)
            : FindObstacle(call, run);

    /// <summary>Finds out why this group cannot take part in an operation now; null if it can.</summary>
    public CommandReply? FindObstacle(MulticastCall call, ICompositeRun run) =>
        stuck.FindRejection(call, run, call.IndexOf(self)) ?? moves.FindRejection(call, run, call.IndexOf(self));

    /// <summary>Begins a round about the operation of a gateway.</summary>
    /// <param name="split">The shares of all groups, if the operation is split.</param>
    public Composite Begin(in Command command, ulong content, MulticastCall call, ICompositeRun run, SplitCall? split)
    {
        var round = new VoteRound(call.Destinations, content);
        _rounds.Add((command.Id, content), round);
        var composite = Propose(command, call, run, round, split);
        Close(round, command.Id);
        return composite;
    }

    /// <summary>Another group's vote about an operation has arrived. If this group has not voted yet, it does so now.</summary>
    public void TakeVote(GroupId from, ChannelMessage vote)
    {
        var (content, destinations) = FindSubject(vote);
        if (destinations is null)
        {
            AwaitLead(from, vote, content);
            return;
        }

        Invariant.Require(destinations.Contains(from) && destinations.Contains(self), "M1");
        if (_rounds.TryGetValue((vote.Id, content), out var round) && round.HasVoteOf(from))
        {
            round.Early.Enqueue((from, vote));
            return;
        }

        if (round is null && destinations.Any(channels.IsClosed))
        {
            // The reset finds that this group has not voted, and rolls the operation back.
            if (vote is Proposed { Call.Split: not null })
            {
                // Only this vote names all groups. By it, the reset finds the other votes that it must drop.
                AwaitLead(from, vote, content);
            }

            return;
        }

        if (round is null)
        {
            _rounds.Add((vote.Id, content), round = new VoteRound(destinations, content));
            AnswerVote(round, vote);
        }

        round.SetVote(from, vote);
        if (vote is Voided voided)
        {
            Void(round, voided);
        }

        Close(round, vote.Id);
        if (_awaitingLead.Count > 0 && _awaitingLead.Remove((vote.Id, content), out var overtaking))
        {
            TakeEarlyVotes(overtaking);
        }
    }

    /// <summary>M12: gives an operation its final timestamp without the missing proposals of lost groups.</summary>
    public void ProposeForClosedGroups(Composite composite, Timestamp final)
    {
        if (composite.Round is not { } round)
        {
            return;
        }

        foreach (var group in round.Destinations.Where(group => channels.IsClosed(group) && !round.HasVoteOf(group)))
        {
            round.SetVote(group, new Proposed(composite.Command, group == final.Group ? final.Clock : 0, RemainingMs: 0, IsFree: false));
        }

        Close(round, composite.Command.Id);
    }

    public void DropWithClosedGroups()
    {
        foreach (var (key, open) in _rounds.Where(pair => pair.Value.Destinations.Any(channels.IsClosed)))
        {
            clock.AdvanceTo(open.LargestClock);
            _rounds.Remove(key);
        }

        foreach (var (key, _) in _awaitingLead.Where(pair => pair.Value.Early.Any(early => NamesClosedGroup(early.Vote))))
        {
            _awaitingLead.Remove(key);
        }
    }

    public void Snapshot(WireWriter writer)
    {
        writer.VarUInt((uint)Count);
        foreach (var (key, round) in _rounds.Concat(_awaitingLead).OrderBy(static pair => GetPlace(pair.Key.Id, pair.Key.Content)))
        {
            key.Id.Write(writer);
            round.Snapshot(writer);
        }
    }

    public void Restore(ref WireReader reader)
    {
        (SessionId, long, int, ulong)? last = null;
        for (var left = reader.Count(31); left > 0; left--)
        {
            var id = RequestId.Read(ref reader);
            var round = VoteRound.Read(ref reader, id, self, FindOpen);
            var place = GetPlace(id, round.Content);
            SnapshotRules.Require(last is null || last.Value.CompareTo(place) < 0, "the rounds are not in order");
            (round.AwaitsLead ? _awaitingLead : _rounds).Add((id, round.Content), round);
            last = place;
        }
    }

    private static (SessionId, long, int, ulong) GetPlace(RequestId id, ulong content) => (id.Session, id.Sequence, id.Step, content);

    private Composite? FindOpen(RequestId id, ulong content) =>
        requests.FindOpen(id) is Composite composite && OpenRequests.GetContent(composite.Command) == content ? composite : null;

    private (ulong Content, IReadOnlyList<GroupId>? Destinations) FindSubject(ChannelMessage vote) => vote switch
    {
        { Reference: { } reference } => (reference.Content, _rounds.GetValueOrDefault((vote.Id, reference.Content))?.Destinations),
        Proposed proposed => (OpenRequests.GetContent(proposed.Command), proposed.Call!.Destinations),
        _ => (((Voided)vote).Content, ((Voided)vote).Destinations),
    };

    private void AwaitLead(GroupId from, ChannelMessage vote, ulong content)
    {
        if (!_awaitingLead.TryGetValue((vote.Id, content), out var round))
        {
            _awaitingLead.Add((vote.Id, content), round = new VoteRound([], content));
        }

        round.Early.Enqueue((from, vote));
    }

    private bool NamesClosedGroup(ChannelMessage vote) => vote.Reference is { } reference
        ? channels.IsClosed(reference.Lead)
        : vote is Proposed { Call: { } call } && call.Destinations.Any(channels.IsClosed);

    /// <summary>Votes after the first vote of another group: this group takes part, or voids the operation.</summary>
    private void AnswerVote(VoteRound round, ChannelMessage vote)
    {
        if (vote is not Proposed proposed)
        {
            round.SetVote(self, vote);
            sender.Send((Voided)vote, reference: null);
            return;
        }

        var command = proposed.Command;
        var objection = CommandReply.Of(CommandReplyKind.IdReused);
        if (steps.Read(command) is var (call, run))
        {
            var known = requests.FindObjection(command);
            if ((known is { } kind ? CommandReply.Of(kind) : FindObstacle(call, run)) is not { } found)
            {
                var expiresAtMs = Math.Max(command.ExpiresAtMs, entry.TimeMs + proposed.RemainingMs);
                Propose(command with { ExpiresAtMs = expiresAtMs }, call, run, round, split: null);
                return;
            }

            objection = found;
        }

        var voided = new Voided(command.Id, round.Destinations, round.Content, command.Request, objection.Kind, proposed.RemainingMs)
        {
            WaitsFor = objection.WaitsFor,
        };
        Void(round, voided);
        round.SetVote(self, voided);
        sender.Send(voided, CallReference.To(proposed.Call!));
    }

    /// <summary>Adds an operation to the order: proposes a timestamp, holds its footprint and passes the operation on.</summary>
    private Composite Propose(in Command command, MulticastCall call, ICompositeRun run, VoteRound round, SplitCall? split)
    {
        var position = call.IndexOf(self);
        var footprint = steps.GetFootprint(run, position);

        // Only if the gateway suggests a clock: logs of format versions without suggested clocks have to replay as before.
        var isFree = command.SuggestedClock > 0 && !order.Conflicts(footprint);
        var isFirm = isFree || command.GiveUp != GiveUpRule.UntilPromised
            || (command.SuggestedClock > 0 && !stuck.MayWaitForOtherGroups(call, footprint));
        var composite = round.Composite = new Composite
        {
            Round = round,
            Unpromised = isFirm ? 0 : 1UL << position,
            Command = command,
            Call = call,
            SinceMs = entry.TimeMs,
            Self = position,
            Run = run,
            Footprint = footprint,
            Timestamp = clock.Next(command.SuggestedClock, entry.TimeMs),
            IsFinal = false,
        };
        moves.Add(composite);
        requests.Add(composite);
        order.Add(composite);

        // The gateway asks the groups of a split operation only after the lead's final answer, so tentative steps would have no use.
        var isTentative = isFree && command.AllowsTentative && clock.Now == command.SuggestedClock && call.Destinations.Count > 1
            && !footprint.IsEverything && call.Split is null;
        var offer = isTentative ? tentative.Execute(composite) : null;
        var proposal = tentative.MakeProposal(composite, isFree, offer);
        round.SetVote(self, proposal);
        sender.Send(composite, proposal, split);
        return composite;
    }

    /// <summary>A group cannot take part, so no group executes the operation. Its footprint is released.</summary>
    private void Void(VoteRound round, Voided voided)
    {
        if (round.Composite is { } composite)
        {
            tentative.RollBack(composite);
            order.Void(composite);
            moves.Remove(composite);
            dropped.Add(composite);
        }

        requests.Void(voided, wasInOrder: round.Composite is not null);
        round.Composite = null;
    }

    /// <summary>Closes a round if all votes have arrived. An operation that no group has voided gets its final timestamp.</summary>
    private void Close(VoteRound round, RequestId id)
    {
        if (!round.IsClosed)
        {
            return;
        }

        _rounds.Remove((id, round.Content));
        if (round.Composite is { } composite)
        {
            var final = round.Final;
            clock.AdvanceTo(final);
            composite.Round = null;
            composite.IsOverdue = false;
            composite.Unpromised = round.FindUnpromised(final);
            round.TakeCleared(composite.Cleared, final);
            tentative.Settle(round, composite, final);
            order.Finalize(composite, final);
        }
        else if (requests.Level >= Replay.ExecutesTentatively)
        {
            // M7: a later try of the operation gets a larger clock in every group, so its tentative answers do not match those of this try.
            clock.AdvanceTo(round.LargestClock);
        }

        TakeEarlyVotes(round);
    }

    private void TakeEarlyVotes(VoteRound round)
    {
        while (round.Early.TryDequeue(out var early))
        {
            TakeVote(early.From, early.Vote);
        }
    }
}
