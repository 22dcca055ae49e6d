using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <content>
/// Tentative execution (M7). If nothing conflicts with an operation, the group executes its steps when it proposes a timestamp, and sends the results with the proposal. If all groups
/// propose the same clock, that clock is final, so the steps were executed in their place in the order. Else each group takes its steps back and executes them in their turn.
/// </content>
internal sealed partial class AtomicMulticast
{
    /// <summary>Whether a group's proposal, and the results in it, are in their final place.</summary>
    private static bool IsInPlace(Proposed proposal, Timestamp final) => proposal.IsFree && proposal.Clock == final.Clock;

    /// <summary>Whether this group has executed steps of an operation before its timestamp is final.</summary>
    private static bool IsTentative(Composite composite) => !composite.IsFinal && composite.Results.Keys.Any(step => composite.Run.GetGroup(step) == composite.Self);

    /// <summary>Executes the steps of this group whose arguments are known, as far as they can be taken back.</summary>
    private void ExecuteTentatively(Composite composite)
    {
        while (composite.Run.TryNext(composite.Self, out var step))
        {
            if (step.Decided is not { } result)
            {
                if (!_executor.CanBeTentative(step.Invocation))
                {
                    return;
                }

                var image = Save(composite, step);
                if (IsTooLarge(composite, image))
                {
                    return;
                }

                result = composite.Run.Judge(step.Index, StepResult.Of(ExecuteSaved(composite, step, image)));
            }

            composite.Results.Add(step.Index, new SettledStep(step.Index, result, _slot));
            composite.Run.Settle(step.Index, result);
        }

        if (composite.Run.IsUndoable && HasFirstPhase(composite.Run, composite.Self))
        {
            composite.Votes[composite.Self] = composite.Run.FindVote(composite.Self);
        }
    }

    /// <summary>The proposal of this group, with the results that other groups need.</summary>
    private Proposed MakeProposal(Composite composite, bool isFree)
    {
        var results = new List<(int Step, StepResult Result)>();
        foreach (var (step, result, _) in composite.Results.Values)
        {
            for (var group = 0; group < composite.Call.Destinations.Count; group++)
            {
                if (group != composite.Self && composite.Run.IsNeededBy(step, group))
                {
                    results.Add((step, result));
                    break;
                }
            }
        }

        return new Proposed(composite.Command, _clock.Now, Math.Max(0, composite.Command.ExpiresAtMs - _timeMs), isFree)
        {
            Results = results,
            Vote = composite.Run.IsUndoable ? composite.Votes[composite.Self] : null,
        };
    }

    /// <summary>The timestamp is final: keeps the results that are in their place, and takes the other steps of this group back.</summary>
    private void SettleTentative(VoteRound round, Composite composite, Timestamp final)
    {
        if (!IsInPlace(round.GetProposal(composite.Self)!, final))
        {
            // A step that could not be taken back is not executed again.
            TakeBackTentative(composite).ForEach(step => Settle(composite, step, UndoFailed));
        }
        else if (!composite.Run.IsUndoable)
        {
            _executor.Writes.Release(composite.Writes);
            DropImages(composite);
        }

        for (var group = 0; group < composite.Call.Destinations.Count; group++)
        {
            if (group == composite.Self || round.GetProposal(group) is not { } proposal || !IsInPlace(proposal, final))
            {
                continue;
            }

            foreach (var (step, result) in proposal.Results)
            {
                Invariant.Require(step < composite.Run.StepCount && composite.Run.GetGroup(step) == group, "M7");
                if (composite.Run.IsNeededBy(step, composite.Self))
                {
                    composite.Results.Add(step, new SettledStep(step, result, _slot));
                    composite.Run.Settle(step, result);
                }
            }

            if (proposal.Vote is { } vote)
            {
                Invariant.Require(composite.Run.IsUndoable && HasFirstPhase(composite.Run, group), "M7");
                composite.Votes[group] = vote;
            }
        }
    }

    /// <summary>Takes back what this group has executed tentatively. Results of other groups stay.</summary>
    /// <returns>The steps that the state machine could not take back.</returns>
    private List<int> TakeBackTentative(Composite composite)
    {
        var failed = new List<int>();
        if (!IsTentative(composite))
        {
            return failed;
        }

        for (var i = composite.Images.Count - 1; i >= 0; i--)
        {
            var (step, invocation, saved) = composite.Images[i];
            if (!_executor.PutBack(invocation, saved))
            {
                failed.Add(step);
            }
        }

        DropImages(composite);
        foreach (var step in composite.Results.Keys.Where(step => composite.Run.GetGroup(step) == composite.Self).ToArray())
        {
            composite.Results.Remove(step);
        }

        composite.Run = _language!.Start(composite.Call.Program);
        foreach (var (step, result, _) in composite.Results.Values)
        {
            composite.Run.Settle(step, result);
        }

        if (composite.Run.IsUndoable)
        {
            composite.Votes[composite.Self] = null;
        }

        return failed;
    }

    private void DropImages(Composite composite)
    {
        _imageBytes -= composite.Images.Sum(static image => image.Bytes);
        composite.Images.Clear();
        composite.Writes.Clear();
    }

    /// <summary>The answer to a gateway while the operation has no final timestamp.</summary>
    private CommandReply ReplyPending(OrderedOperation operation) =>
        operation is Composite composite && IsTentative(composite) && composite.Run.IsFinished(composite.Self) && (!composite.Run.IsUndoable || composite.Votes[composite.Self] == true)
            ? new CommandReply(CommandReplyKind.Tentative, _slot, PackOwnResults(composite)) { Clock = composite.Timestamp.Clock }
            : new CommandReply(CommandReplyKind.Waiting, Slot.None, null);

    private static Outcome PackOwnResults(Composite composite) =>
        MulticastCall.PackResults(composite.Results.Values.Where(settled => composite.Run.GetGroup(settled.Step) == composite.Self));
}
