using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>
/// Tentative execution (M7). If nothing conflicts with an operation, the group executes its steps when it proposes a timestamp, and sends
/// the results with the proposal. If all groups propose the same clock, that clock is final, so the steps were executed in their place
/// in the order. Else each group rolls its steps back and executes them in their turn.
/// </summary>
internal sealed class TentativeSteps(StepExecutor steps, UndecidedSteps undecided, OwnSteps runner, SharedRuns shared, CurrentEntry entry)
{
    /// <summary>Executes the steps of this group whose arguments are known, as far as they can be rolled back.</summary>
    /// <returns>The group's offer to run the operation's method; null for none.</returns>
    public RunOffer? Execute(Composite composite)
    {
        while (composite.Run.TryNext(composite.Self, out var step))
        {
            var known = step.Decided ?? (undecided.CanBeTentative(step) ? undecided.TryExecute(composite, step) : null);
            if (known is not { } result)
            {
                return null;
            }

            composite.Settle(step.Index, result, entry.Slot);
        }

        if (composite.Run.IsUndoable)
        {
            composite.Votes[composite.Self] = composite.FindOwnVote();
        }

        return shared.MakeOffer(composite);
    }

    /// <summary>The proposal of this group, with the results that other groups need.</summary>
    public Proposed MakeProposal(Composite composite, bool isFree, RunOffer? offer)
    {
        var results = new List<(int Step, StepResult Result)>();
        foreach (var (step, result, _) in composite.Results.Values)
        {
            for (var group = 0; group < composite.Call.Destinations.Count; group++)
            {
                if (group != composite.Self && (offer is not null || composite.Run.IsNeededBy(step, group)))
                {
                    results.Add((step, result));
                    break;
                }
            }
        }

        return new Proposed(composite.Command, composite.Timestamp.Clock, Math.Max(0, composite.Command.ExpiresAtMs - entry.TimeMs), isFree)
        {
            IsFirm = composite.Command.GiveUp == GiveUpRule.UntilPromised && composite.HasPromised(composite.Self),
            Results = results,
            Offer = offer,
            Vote = composite.Run.IsUndoable ? composite.Votes[composite.Self] : null,
        };
    }

    /// <summary>The timestamp is final: keeps the results that are in their place, and rolls back the other steps of this group.</summary>
    public void Settle(VoteRound round, Composite composite, Timestamp final)
    {
        var own = round.GetProposal(composite.Self)!;
        if (!IsInPlace(own, final))
        {
            // A step that could not be rolled back is not executed again.
            RollBack(composite).ForEach(step => runner.Settle(composite, step, OwnSteps.UndoFailed));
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
                    composite.Settle(step, result, entry.Slot);
                }
            }

            if (proposal.Vote is { } vote)
            {
                Invariant.Require(composite.Run.IsUndoable && composite.HasFirstPhase(group), "M7");
                composite.Votes[group] = vote;
            }

            if (IsInPlace(own, final))
            {
                shared.TryRun(composite, own, proposal);
            }
        }
    }

    /// <summary>Rolls back this group's tentative steps, and returns those that failed. Results of other groups stay.</summary>
    public List<int> RollBack(Composite composite)
    {
        if (!composite.IsTentative)
        {
            return [];
        }

        var failed = undecided.RollBack(composite);
        foreach (var settled in composite.OwnResults.ToArray())
        {
            composite.Results.Remove(settled.Step);
        }

        steps.Restart(composite);
        if (composite.Run.IsUndoable)
        {
            composite.Votes[composite.Self] = null;
        }

        return failed;
    }

    /// <summary>Whether a group's proposal, and the results in it, are in their final place.</summary>
    private static bool IsInPlace(Proposed proposal, Timestamp final) => proposal.IsFree && proposal.Clock == final.Clock;
}
